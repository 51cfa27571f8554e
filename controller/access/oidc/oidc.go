// Package oidc is the login source for OpenID Connect providers.
//
// Browsers use the authorization code flow with PKCE, state and nonce, and csm uses the device flow (RFC 8628). The
// controller keeps nothing between two steps of a flow. It seals what it needs and gives that to the client, so any
// controller can take the next step and a flood of started logins uses no memory.
//
// The provider's tokens never leave the controller in clear. An identity comes only from an ID token or a userinfo
// response that the controller fetched itself over TLS.
package oidc

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Sealer protects values that a client carries between two steps. *login.Service implements it.
type Sealer interface {
	Seal(ctx context.Context, purpose string, v any, ttl time.Duration) (string, error)
	Open(ctx context.Context, purpose, token string, v any) error
}

// Provider is one configured provider. It implements directory.Source.
type Provider struct {
	config Config
	sealer Sealer
	clock  clockwork.Clock
	logger *slog.Logger

	discovered atomic.Pointer[endpoints]
	latest     atomic.Pointer[directory.Status]
	// These describe the latest login of each flow. A provider may issue refresh tokens in only one.
	browserLogin, deviceLogin atomic.Pointer[directory.Status]
}

// New returns the provider of a checked configuration. It opens no connection.
func New(c Config, sealer Sealer, clock clockwork.Clock, logger *slog.Logger) *Provider {
	return &Provider{config: c, sealer: sealer, clock: clock, logger: logger}
}

// Info describes the provider to the login form.
func (p *Provider) Info() login.SourceInfo {
	base := BasePath + p.config.Name
	return login.SourceInfo{Name: p.config.Name, Kind: "oidc", Title: p.config.Title, BrowserURL: base + ":start",
		DeviceURL: base + ":device"}
}

// endpoints is the provider's discovery document, with the client that fetched it.
type endpoints struct {
	provider *gooidc.Provider
	client   *http.Client
	metadata
}

type metadata struct {
	Authorization string   `json:"authorization_endpoint"`
	Token         string   `json:"token_endpoint"`
	Keys          string   `json:"jwks_uri"`
	Device        string   `json:"device_authorization_endpoint"`
	UserInfo      string   `json:"userinfo_endpoint"`
	Scopes        []string `json:"scopes_supported"`
	AuthMethods   []string `json:"token_endpoint_auth_methods_supported"`
}

// endpoints returns the latest discovery document. Test replaces it.
func (p *Provider) endpoints(ctx context.Context) (*endpoints, error) {
	if e := p.discovered.Load(); e != nil {
		return e, nil
	}
	return p.discover(ctx)
}

func (p *Provider) discover(ctx context.Context) (*endpoints, error) {
	client, err := newClient(p.config.Common)
	if err != nil {
		return nil, err
	}
	e := &endpoints{client: client}
	e.provider, err = gooidc.NewProvider(gooidc.ClientContext(ctx, client), p.config.Issuer)
	if mismatch, ok := errors.AsType[*gooidc.IssuerMismatchError](err); ok {
		return nil, fault.New(fault.Unavailable, "wrong-issuer", "the provider calls itself %.200q", mismatch.Discovered).
			Do("write exactly this as issuer")
	}
	if err == nil {
		err = e.provider.Claims(&e.metadata)
	}
	if err != nil {
		return nil, unreachable(err, "the discovery document")
	}
	if _, ok := parseHTTPS(e.Authorization); !ok { // the client checks the other endpoints when it calls them
		return nil, fault.New(fault.Unavailable, "provider-failed", "the authorization endpoint %.200q is not HTTPS",
			e.Authorization).
			Do("correct the provider's public URL")
	}
	if previous := p.discovered.Swap(e); previous != nil {
		previous.client.CloseIdleConnections()
	}
	return e, nil
}

// scopes returns the scopes to request.
func (p *Provider) scopes(e *endpoints) []string {
	scopes := slices.Clone(p.config.Scopes)
	if scopes == nil && len(e.Scopes) == 0 {
		scopes = []string{"profile", "email"}
	} else if scopes == nil {
		scopes = slices.DeleteFunc([]string{"profile", "email", "groups", "offline_access"},
			func(s string) bool { return !slices.Contains(e.Scopes, s) })
	}
	if !slices.Contains(scopes, gooidc.ScopeOpenID) {
		scopes = slices.Insert(scopes, 0, gooidc.ScopeOpenID)
	}
	return scopes
}

// Test reads the discovery document again, and the client secret.
func (p *Provider) Test(ctx context.Context) []directory.Status {
	_, err := p.discover(ctx)
	if err == nil {
		_, err = p.secret()
	}
	p.record(ctx, err)
	return []directory.Status{{Server: p.config.Issuer, Time: p.clock.Now(), Err: err}}
}

// Status returns the result of the latest contact with the provider.
func (p *Provider) Status() []directory.Status {
	if st := p.latest.Load(); st != nil {
		return []directory.Status{*st}
	}
	return []directory.Status{{Server: p.config.Issuer}}
}

// record stores the provider's status, and logs a change.
func (p *Provider) record(ctx context.Context, err error) {
	if ctx.Err() != nil { // the caller gave up, which says nothing about the provider
		return
	}
	switch previous := p.latest.Swap(&directory.Status{Server: p.config.Issuer, Time: p.clock.Now(), Err: err}); {
	case err != nil && (previous == nil || previous.Err == nil):
		p.logger.Warn("an identity provider failed", "source", p.config.Name, "error", err)
	case err == nil && previous != nil && previous.Err != nil:
		p.logger.Info("an identity provider works again", "source", p.config.Name)
	}
}

// call runs one step of a flow. An Unauthenticated fault is a verdict on the user and reaches the caller. Any other
// error is a failure of the provider or its settings, whose details only administrators see.
func (p *Provider) call(ctx context.Context, step func(*endpoints) error) error {
	e, err := p.endpoints(ctx)
	if err == nil {
		err = step(e)
	}
	if err == nil || fault.Is(err, fault.Unauthenticated) {
		return err
	}
	p.record(ctx, err)
	return p.config.Unavailable()
}
