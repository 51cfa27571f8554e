package hsmapi

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Token is one token of an HSM, as its controller sees it now.
type Token struct {
	Name         string    `json:"name"`
	Controller   string    `json:"controller" doc:"that uses it"`
	State        string    `json:"state" enum:"opening,ready,failing,locked,unreachable" doc:"locked: it refused its PIN; unreachable: the controller does not answer"`
	StateTime    time.Time `json:"stateTime,omitzero" doc:"since when"`
	Problem      string    `json:"problem,omitempty"`
	Profile      string    `json:"profile,omitempty"`
	Label        string    `json:"label,omitempty"`
	Serial       string    `json:"serial,omitempty"`
	Manufacturer string    `json:"manufacturer,omitempty"`
	Model        string    `json:"model,omitempty"`
	Firmware     string    `json:"firmware,omitempty"`
	Sessions     int       `json:"sessions" doc:"calls that it gets at once"`
	Load         int       `json:"load" doc:"calls that run or wait now"`
	Operations   uint64    `json:"operations" doc:"since the start of the controller"`
	Failed       uint64    `json:"failed" doc:"operations that failed; another token may have done them"`
	Opened       uint64    `json:"opened" doc:"how often the token was opened; more than once means that it had failed"`
	Mechanisms   []string  `json:"mechanisms,omitempty" doc:"those that matter to CSM"`
}

func tokenOf(controller string, t *clusterv1.HSMToken) Token {
	return Token{Name: tokenName(controller, t.GetName()), Controller: controller, State: t.GetState(),
		StateTime: t.GetSince().AsTime(), Problem: t.GetProblem(), Profile: t.GetProfile(),
		Label: t.GetLabel(), Serial: t.GetSerial(), Manufacturer: t.GetManufacturer(), Model: t.GetModel(),
		Firmware: t.GetFirmware(), Sessions: int(t.GetSessions()), Load: int(t.GetLoad()),
		Operations: t.GetOperations(), Failed: t.GetFailed(), Opened: t.GetOpened(), Mechanisms: t.GetMechanisms()}
}

func tokenName(controller, token string) string { return "system/tokens/" + controller + "." + token }

// TokenKey is a private key in a token, or an AES key with which CSM encrypts other keys.
type TokenKey struct {
	ID          string `json:"id" doc:"CKA_ID in hex"`
	Label       string `json:"label"`
	Algorithm   string `json:"algorithm,omitempty" doc:"AES-256: CSM encrypts with it what the token does not hold itself"`
	SHA256      string `json:"sha256,omitempty" doc:"of the public key; the same key in another token has the same"`
	Extractable bool   `json:"extractable" doc:"true: it can leave the token; CSM makes no such key"`
}

// TokenOperation is one use of a CA key in a token or in Vault.
type TokenOperation struct {
	Time      time.Time `json:"time"`
	Operation string    `json:"operation" doc:"sign, generate, find, test, rewrap, or share N: a custodian handed in a share of the PIN"`
	Actor     string    `json:"actor,omitempty" doc:"the person or agent that asked; system: CSM by itself"`
	Authority string    `json:"authority,omitempty" doc:"name of the authority that the key belongs to"`
	Issuer    string    `json:"issuer,omitempty" doc:"name of the CA that the key belongs to"`
	Object    string    `json:"object,omitempty" doc:"what was signed: certificate, crl, ocsp-signer, request or test-text"`
	Serial    string    `json:"serial,omitempty" doc:"serial number of the certificate, in hex"`
	Key       string    `json:"key,omitempty" doc:"SHA-256 of the public key"`
	Mechanism string    `json:"mechanism,omitempty" doc:"software: the token holds only the key by which this one is encrypted"`
	Took      float64   `json:"tookMs"`
	Problem   string    `json:"problem,omitempty" doc:"empty when it succeeded"`
}

func operationOf(u hsmlog.Use) TokenOperation {
	o := TokenOperation{Time: u.Time, Operation: u.Operation, Actor: u.Actor, Object: string(u.Object), Serial: u.Serial,
		Key: u.KeySHA256, Mechanism: u.Mechanism, Took: float64(u.Took.Microseconds()) / 1000, Problem: u.Problem}
	if authority := resource.Segment(u.Key, "authorities"); authority != "" {
		o.Authority = resource.Authority(resource.Segment(u.Key, "tenants"), authority)
	}
	if issuer := resource.Segment(u.Key, "issuers"); issuer != "" {
		o.Issuer = resource.Issuer(o.Authority, issuer)
	}
	return o
}

// Activation says how many of the required shares a token has received.
type Activation struct {
	Have int `json:"have,omitempty" doc:"shares that were handed in"`
	Need int `json:"need,omitempty" doc:"shares that open the token"`
}

type operationList struct {
	Body struct {
		Items []TokenOperation `json:"items"`
	}
}

// TokenTest is the result of a test.
type TokenTest struct {
	Algorithm  string  `json:"algorithm"`
	Signatures uint64  `json:"signatures"`
	Failed     uint64  `json:"failed"`
	Rate       float64 `json:"rate" doc:"signatures a second"`
	P50        float64 `json:"p50Ms"`
	P99        float64 `json:"p99Ms"`
}

// TokenPath is the path of a token.
type TokenPath struct {
	Token string `path:"token" maxLength:"127" doc:"controller and token, with a dot between them"`
}

func (s *api) registerTokens() {
	tags := []string{"hsm"}
	const base = "/v1/system/tokens"
	rest.Handle(s.API, huma.Operation{OperationID: "listTokens", Method: http.MethodGet, Path: base, Tags: tags,
		Summary: "List the HSM tokens of all controllers, as they are now"}, "token:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Token], error) {
			if err := rest.PlainList(in.List, "tokens"); err != nil {
				return nil, err
			}
			all, err := s.Peers.Tokens(ctx, s.Tokens)
			if err != nil {
				return nil, err
			}
			name := func(t Token) string { return t.Name }
			same := func(t Token) Token { return t }
			return rest.Paged(ctx, s.API, in.List, same, func(token string) ([]Token, string, error) {
				page, next := rest.SlicePage(rest.ByName(all, name), name, in.Size(), token)
				return page, next, nil
			})
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getToken", Method: http.MethodGet, Path: base + "/{token}", Tags: tags,
		Summary: "Get an HSM token"}, "token:get",
		func(ctx context.Context, in *struct {
			TokenPath
			rest.Read
		}) (*rest.One[Token], error) {
			all, err := s.Peers.Tokens(ctx, s.Tokens)
			for _, t := range all {
				if t.Name == "system/tokens/"+in.Token {
					return &rest.One[Token]{Body: t}, nil
				}
			}
			if err == nil {
				err = fault.New(fault.NotFound, "no-token", "there is no token %.127q", in.Token).Do("list them with `csm key hsm list`")
			}
			return nil, err
		})
	s.registerTokenLists(base, tags)
	s.registerTokenActions(base, tags)
}

// registerTokenLists serves a token's keys and operations.
func (s *api) registerTokenLists(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "listTokenOperations", Method: http.MethodGet,
		Path: base + "/{token}/operations", Tags: tags,
		Summary: "List the operations of the last 90 days, the newest first: of a token, or of Vault under the name vault"}, "token:get",
		func(ctx context.Context, in *struct {
			TokenPath
			rest.Read
			Limit int `query:"limit" minimum:"1" maximum:"10000" default:"100"`
		}) (*operationList, error) {
			out := &operationList{}
			out.Body.Items = []TokenOperation{}
			return out, s.Env.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
				all, err := hsmlog.List(ctx, q, in.Token, in.Limit)
				for _, u := range all {
					out.Body.Items = append(out.Body.Items, operationOf(u))
				}
				return err
			})
		})
	type keyList struct {
		Body struct {
			Items []TokenKey `json:"items"`
			More  bool       `json:"more" doc:"the token holds more keys than are listed"`
		}
	}
	rest.Handle(s.API, huma.Operation{OperationID: "listTokenKeys", Method: http.MethodGet, Path: base + "/{token}/keys",
		Tags: tags, Summary: "List the private keys of a token, those of other programs too, and the AES keys of CSM"}, "token:get",
		func(ctx context.Context, in *struct{ TokenPath }) (*keyList, error) {
			c, token, err := s.Peers.resolveToken(ctx, in.Token, s.Tokens)
			if err != nil {
				return nil, err
			}
			r, err := c.HSMKeys(ctx, &clusterv1.HSMKeysRequest{Token: token})
			if err != nil {
				return nil, fault.FromGRPC(err)
			}
			out := &keyList{}
			out.Body.Items, out.Body.More = []TokenKey{}, r.GetMore()
			for _, k := range r.GetKeys() {
				v := TokenKey{ID: hex.EncodeToString(k.GetId()), Label: k.GetLabel(), Extractable: k.GetExtractable()}
				if k.GetSecret() {
					v.Algorithm = "AES-256"
				}
				if pub, err := certificate.ParsePublicKey(k.GetPublic()); err == nil {
					sum := sha256.Sum256(k.GetPublic())
					v.Algorithm, v.SHA256 = algorithm.Name(pub), hex.EncodeToString(sum[:])
				}
				out.Body.Items = append(out.Body.Items, v)
			}
			return out, nil
		})
}

// registerTokenActions serves the routes that test and activate a token.
func (s *api) registerTokenActions(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "testToken", Method: http.MethodPost, Path: base + "/{token}:test", Tags: tags,
		Summary: "Have a token sign a test text with a key of CSM, once or for some time, and verify it"}, "token:test",
		func(ctx context.Context, in *struct {
			TokenPath
			Body struct {
				Workers int    `json:"workers,omitempty" minimum:"0" maximum:"256" doc:"signatures at once; default 1"`
				For     string `json:"for,omitempty" maxLength:"16" doc:"time span, at most 30s; default one signature" example:"5s"`
			}
		}) (*rest.One[TokenTest], error) {
			last, err := rest.Span("for", in.Body.For)
			if err != nil {
				return nil, err
			}
			c, token, err := s.Peers.resolveToken(ctx, in.Token, s.Tokens)
			if err != nil {
				return nil, err
			}
			r, err := c.HSMTest(ctx,
				&clusterv1.HSMTestRequest{Token: token, Workers: uint32(in.Body.Workers), DurationMs: last.Milliseconds(),
					Purpose: &clusterv1.KeyPurpose{Actor: rest.Actor(ctx)}})
			if err != nil {
				return nil, fault.FromGRPC(err)
			}
			return &rest.One[TokenTest]{Body: TokenTest{Algorithm: r.GetAlgorithm(), Signatures: r.GetSignatures(),
				Failed: r.GetFailed(), P50: float64(r.GetP50Us()) / 1000, P99: float64(r.GetP99Us()) / 1000,
				Rate: float64(r.GetSignatures()) / max(float64(r.GetTookUs())/1e6, 1e-6)}}, nil
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "activateToken", Method: http.MethodPost,
		Path: base + "/{token}:activate", Tags: tags,
		Summary: "Open a locked token: by the share of a custodian, or by its PIN as it is configured now"}), "token:activate",
		func(ctx context.Context, in *struct {
			TokenPath
			rest.Created
			Body struct {
				Share string `json:"share,omitempty" maxLength:"65536" doc:"share of the PIN, one line; each custodian hands in his own"`
			}
		}) (*rest.One[Activation], error) {
			c, token, err := s.Peers.resolveToken(ctx, in.Token, s.Tokens)
			if err != nil || in.ValidateOnly {
				return &rest.One[Activation]{}, err
			}
			r, err := c.HSMActivate(ctx, &clusterv1.HSMActivateRequest{Token: token, Share: in.Body.Share, Actor: rest.Actor(ctx)})
			return &rest.One[Activation]{Body: Activation{Have: int(r.GetHave()), Need: int(r.GetNeed())}}, fault.FromGRPC(err)
		})
}
