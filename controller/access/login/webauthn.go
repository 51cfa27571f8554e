package login

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// challenge is a WebAuthn ceremony in progress. The client carries it sealed.
type challenge struct {
	Origin  string
	Session webauthn.SessionData
	// Time orders the challenges of a key, so that none is answered twice.
	Time time.Time
}

// securityKey is the data of a WebAuthn factor.
type securityKey struct {
	// Domain is the relying party ID that the key was enrolled for.
	Domain     string
	Credential webauthn.Credential
}

// keyOwner implements webauthn.User.
type keyOwner struct {
	User
	credentials []webauthn.Credential
}

func (o keyOwner) WebAuthnID() []byte                         { return []byte(o.UID) }
func (o keyOwner) WebAuthnName() string                       { return o.Username }
func (o keyOwner) WebAuthnDisplayName() string                { return cmp.Or(o.DisplayName, o.Username) }
func (o keyOwner) WebAuthnCredentials() []webauthn.Credential { return o.credentials }

// relyingParty returns the verifier for a browser at origin, and the user with the keys that work there.
func (s *Service) relyingParty(ctx context.Context, origin, user string) (*webauthn.WebAuthn, keyOwner, error) {
	domain, err := s.config.webAuthnDomain(origin)
	if err != nil {
		return nil, keyOwner{}, err
	}
	var owner keyOwner
	if owner.User, err = s.User(ctx, user); err != nil {
		return nil, keyOwner{}, err
	}
	factors, err := s.Factors(ctx, user)
	if err != nil {
		return nil, keyOwner{}, err
	}
	for _, f := range factors {
		var key securityKey
		if f.Kind != WebAuthn {
			continue
		}
		if err := json.Unmarshal(f.data, &key); err != nil {
			return nil, keyOwner{}, err
		}
		if key.Domain == domain {
			key.Credential.Authenticator.SignCount = max(key.Credential.Authenticator.SignCount, f.signCount)
			owner.credentials = append(owner.credentials, key.Credential)
		}
	}
	party, err := webauthn.New(&webauthn.Config{RPID: domain, RPDisplayName: "CSM", RPOrigins: []string{origin}})
	if err != nil {
		return nil, keyOwner{}, fault.Wrap(err, fault.Invalid, "bad-origin", "security keys do not work at %.200s", origin).
			Do("open CSM by its full domain name")
	}
	return party, owner, nil
}

func (c Config) webAuthnDomain(origin string) (string, error) {
	if len(c.URLs) > 0 && !slices.Contains(c.URLs, origin) {
		return "", fault.New(fault.Invalid, "bad-origin", "%.200s is not in login.urls", origin).
			Do("open CSM at %s", strings.Join(c.URLs, " or "))
	}
	u, err := url.Parse(origin)
	if err != nil {
		return "", fault.Wrap(err, fault.Invalid, "bad-origin", "the address of the request cannot be read")
	}
	if _, err := netip.ParseAddr(u.Hostname()); err == nil {
		return "", fault.New(fault.Invalid, "bad-origin", "browsers do not use security keys at an IP address").
			Do("open CSM by its host name, or as localhost")
	}
	return cmp.Or(c.WebAuthnDomain, u.Hostname()), nil
}

func securityKeyID(c *webauthn.Credential) string {
	return hex.EncodeToString(digest(string(c.ID))[:8])
}

// BeginSecurityKey returns the options for navigator.credentials.create, and a token for ConfirmSecurityKey.
func (s *Service) BeginSecurityKey(ctx context.Context, sessionID, origin string) (token string, options any, err error) {
	u, err := s.RecentUser(ctx, sessionID)
	if err != nil {
		return "", nil, err
	}
	party, owner, err := s.relyingParty(ctx, origin, u.ID)
	if err != nil {
		return "", nil, err
	}
	enrolled := webauthn.Credentials(owner.credentials).CredentialDescriptors()
	creation, session, err := party.BeginRegistration(owner, webauthn.WithExclusions(enrolled))
	if err != nil {
		return "", nil, err
	}
	token, err = s.Seal(ctx, WebAuthn+" "+sessionID, challenge{Origin: origin, Session: *session}, mfaWithin)
	return token, creation.Response, err
}

// ConfirmSecurityKey enrols a key, given the browser's credential as JSON. It returns recovery codes if this is the
// user's first second factor.
func (s *Service) ConfirmSecurityKey(ctx context.Context, sessionID, token, label string,
	response []byte) ([]string, error) {
	var c challenge
	if err := s.Open(ctx, WebAuthn+" "+sessionID, token, &c); err != nil {
		return nil, err
	}
	_, u, err := s.sessionAndUser(ctx, sessionID)
	if err != nil {
		return nil, err
	}
	party, owner, err := s.relyingParty(ctx, c.Origin, u.ID)
	if err != nil {
		return nil, err
	}
	var credential *webauthn.Credential
	parsed, err := protocol.ParseCredentialCreationResponseBytes(response)
	if err == nil {
		credential, err = party.CreateCredential(owner, c.Session, parsed)
	}
	if err != nil {
		return nil, fault.New(fault.Invalid, wrongKey, "the security key's response was refused: %.200s", err).Do("start again")
	}
	credential.Attestation = webauthn.CredentialAttestation{} // large, and not needed again
	data, err := json.Marshal(securityKey{party.Config.RPID, *credential})
	if err != nil {
		return nil, err
	}
	if len(data) > 16<<10 {
		return nil, fault.New(fault.Invalid, wrongKey, "the security key's credential is larger than 16 KiB").
			Do("use another key")
	}
	return s.addFactor(ctx, u, &clusterv1.AddUserFactor{Session: sessionID, Id: securityKeyID(credential), Kind: WebAuthn,
		Label: cmp.Or(oneLine(label), "security key"), Data: data})
}

// ChallengeSecurityKey returns the options for navigator.credentials.get, and the MFA token for VerifySecurityKey.
func (s *Service) ChallengeSecurityKey(ctx context.Context, mfaToken,
	origin string) (token string, options any, err error) {
	var p pendingLogin
	if err := s.Open(ctx, purposeMFA, mfaToken, &p); err != nil {
		return "", nil, err
	}
	party, owner, err := s.relyingParty(ctx, origin, p.User)
	if err != nil {
		return "", nil, err
	}
	if len(owner.credentials) == 0 {
		return "", nil, fault.New(fault.Refused, "no-factor", "you have no security key for %s", party.Config.RPID).
			Do("open CSM at the address where you enrolled the key, or use a code")
	}
	assertion, session, err := party.BeginLogin(owner)
	if err != nil {
		return "", nil, err
	}
	p.Challenge = &challenge{origin, *session, s.env.Clock.Now()}
	token, err = s.Seal(ctx, purposeMFA, p, p.Expires.Sub(s.env.Clock.Now()))
	return token, assertion.Response, err
}

// VerifySecurityKey finishes a login with the browser's credential as JSON.
func (s *Service) VerifySecurityKey(ctx context.Context, mfaToken string, response []byte, client Client) (Result, error) {
	return s.verify(ctx, mfaToken, client, func(u User, p pendingLogin, _ []Factor) (*clusterv1.FactorProof, error) {
		if p.Challenge == nil {
			return nil, fault.New(fault.Invalid, "no-challenge", "the MFA token holds no challenge").
				Do("use the token of /v1/auth:beginWebauthn")
		}
		party, owner, err := s.relyingParty(ctx, p.Challenge.Origin, u.ID)
		if err != nil {
			return nil, err
		}
		var credential *webauthn.Credential
		parsed, err := protocol.ParseCredentialRequestResponseBytes(response)
		if err == nil {
			credential, err = party.ValidateLogin(owner, p.Challenge.Session, parsed)
		}
		if err != nil {
			return nil, fault.New(fault.Unauthenticated, wrongKey, "the security key's response was refused: %.200s", err).
				Do("try again")
		}
		if credential.Authenticator.CloneWarning {
			return nil, fault.New(fault.Unauthenticated, wrongKey,
				"the security key's counter did not advance, so the key may be a copy").
				Do("log in with another factor, and remove this key")
		}
		return &clusterv1.FactorProof{Id: securityKeyID(credential), Step: p.Challenge.Time.UnixMilli(),
			SignCount: credential.Authenticator.SignCount}, nil
	})
}
