package trustruleapi

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// tokenMark begins every access token, so that secret scanners can find leaked ones.
	tokenMark = "csmt_"
	purpose   = "trust rule"
)

// auditedClaims identify a run of GitHub Actions, GitLab or Jenkins, or a pod.
var auditedClaims = map[string]string{"jti": "tokenId", "run_id": "run", "job_id": "job", "build_number": "build", "sha": "commit",
	"kubernetes.io/pod/name": "pod"}

// TokenExchange is a request to log in with an ID token.
type TokenExchange struct {
	Rule    string `json:"rule" maxLength:"256" example:"tenants/default/trustRules/deploy" doc:"full name of the trust rule"`
	IDToken string `json:"idToken" example:"eyJhbGciOi…" doc:"the JWT that the pipeline or pod got from its issuer; at most 16 KiB"`
}

// ExchangedToken is the result of a login with an ID token.
type ExchangedToken struct {
	AccessToken string    `json:"accessToken" doc:"send it as a bearer token; it cannot be refreshed"`
	ExpiresIn   int       `json:"expiresIn" example:"900" doc:"seconds"`
	ExpireTime  time.Time `json:"expireTime"`
	Subject     string    `json:"subject" example:"trustrule:default/deploy"`
}

// grant is the sealed content of an access token. It is valid while its rule has this revision.
type grant struct {
	Rule, Actor string
	Revision    uint64
	Expires     time.Time
}

func (s *api) exchangeRoute() {
	op := huma.Operation{OperationID: "exchangeIDToken", Method: http.MethodPost, Path: "/v1/auth:exchange", Tags: []string{"trustRules"},
		Summary: "Log in with the ID token of a pipeline or pod"}
	rest.Handle(s.API, op, rest.Public, func(ctx context.Context, in *struct{ Body TokenExchange }) (*rest.Body[ExchangedToken], error) {
		token, err := s.exchange(ctx, in.Body)
		if err != nil {
			s.failed.Add(1)
			return nil, err
		}
		s.succeeded.Add(1)
		return &rest.Body[ExchangedToken]{Body: token}, nil
	})
}

func (s *api) exchange(ctx context.Context, in TokenExchange) (ExchangedToken, error) {
	if err := s.env.Quorum.Linearize(ctx); err != nil { // the rule may have just been created or narrowed
		return ExchangedToken{}, err
	}
	rule, claims, err := s.rules.Verify(ctx, in.Rule, in.IDToken)
	event := trustrule.Login.On(rule.Name)
	event.Actor = actorOf(rule, claims)
	for claim, detail := range auditedClaims {
		event = event.With(detail, strings.Join(claims.Values(claim), " "))
	}
	if err != nil {
		s.env.Events.Record(ctx, event.Failed(err))
		return ExchangedToken{}, err
	}
	if !rule.Expires.IsZero() {
		rule.TTL = min(rule.TTL, s.Clock.Until(rule.Expires))
	}
	g := grant{Rule: rule.Name, Actor: event.Actor, Revision: rule.Revision, Expires: s.Clock.Now().Add(rule.TTL).UTC().Truncate(time.Second)}
	sealed, err := s.logins.Seal(ctx, purpose, g, rule.TTL)
	if err != nil {
		return ExchangedToken{}, err
	}
	if err := s.env.Events.RecordNow(ctx, event); err != nil {
		return ExchangedToken{}, err
	}
	return ExchangedToken{tokenMark + sealed, int(rule.TTL.Seconds()), g.Expires, trustrule.Subject(rule.Name)}, nil
}

// actorOf names the rule and the token's subject. It is empty for a token that was not verified.
func actorOf(rule trustrule.Rule, claims idtoken.Claims) string {
	if claims == nil {
		return ""
	}
	printable := strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '_'
		}
		return r
	}, claims.Subject())
	return fmt.Sprintf("%.250s", trustrule.Subject(rule.Name)+"#"+printable)
}

// Authenticate implements rest.Authenticator for the tokens of exchange.
func (s *api) Authenticate(r *http.Request) (*rest.Principal, error) {
	scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	sealed, ours := strings.CutPrefix(strings.TrimSpace(credential), tokenMark)
	if !ours || !strings.EqualFold(scheme, "Bearer") {
		return nil, nil
	}
	var g grant
	var rule trustrule.Rule
	err := s.logins.Open(r.Context(), purpose, sealed, &g)
	if err == nil {
		rule, err = trustrule.Kind.Get(r.Context(), s.env.Store, g.Rule)
	}
	if fault.Is(err, fault.Invalid) || fault.Is(err, fault.NotFound) || err == nil && rule.Revision != g.Revision {
		return nil, fault.New(fault.Unauthenticated, rest.UnknownCredential, "the access token has expired, or its trust rule has changed").
			Do("log in again with a new ID token")
	} else if err != nil {
		return nil, err
	}
	return &rest.Principal{Actor: g.Actor, Subject: trustrule.Subject(g.Rule), Name: g.Rule, Method: rest.ByTrustRule,
		Expires: g.Expires, DependsOn: []string{g.Rule}}, nil
}
