package vault

import (
	"context"
	"crypto/sha256"
	"math/rand/v2"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// lookupSelf is where a token reads its own properties.
const lookupSelf = "auth/token/lookup-self"

// logIn logs in and stores the session. The caller must hold the gate.
func (c *Client) logIn(ctx context.Context) (_ *session, err error) {
	defer func() { c.noteLogin(err) }()
	if err := c.checkNamespace(ctx); err != nil {
		return nil, err
	}
	l := c.cfg.Login
	if l.Method == "token" {
		return c.useConfiguredToken(ctx)
	}
	body, err := c.loginBody(ctx)
	if err != nil {
		return nil, err
	}
	s, err := c.sendLogin(ctx, body)
	if err != nil {
		return nil, err
	}
	if s == nil || s.Auth == nil || s.Auth.ClientToken == "" {
		return nil, fault.New(fault.Unauthenticated, LoginRefused, "Vault gave no token for the login by %s", l.Method).
			Do("check that auth/%s is a login method in Vault, and that it requires no second factor", l.Mount)
	}
	ttl := seconds(s.Auth.LeaseDuration)
	return c.setSession(newSession(c.connWithToken(s.Auth.ClientToken), c.clock.Now(), ttl, ttl, s.Auth.Renewable, rand.Float64())), nil
}

// sendLogin sends the login request. Of the supported methods Vault locks only AppRole after failures.
func (c *Client) sendLogin(ctx context.Context, body map[string]any) (*api.Secret, error) {
	l := c.cfg.Login
	path := "auth/" + l.Mount + "/login"
	if l.Method != "approle" {
		s, err := c.anonymousConn().write(ctx, path, body)
		if err != nil {
			return nil, errLoginRefused(toFault(err, "log in by "+l.Method), l)
		}
		return s, nil
	}
	id := credentialID(c.cfg, body["secret_id"])
	if err := c.lockout.allow(id, l, c.clock.Now()); err != nil {
		return nil, err
	}
	s, err := c.anonymousConn().write(ctx, path, body)
	if err != nil {
		return nil, c.recordLoginFailure(id, err)
	}
	_ = c.lockout.reset() // a leftover record names another credential, so it blocks nothing
	return s, nil
}

// errLoginRefused explains a refused login and what the operator can correct.
func errLoginRefused(f *fault.Error, l Login) *fault.Error {
	if isDown(f) || f.Reason == badCertificate {
		return f
	}
	return fault.New(fault.Unauthenticated, LoginRefused, "failed to log in to Vault: %s", f.Message).
		Do("check vault.login.role, what vault.login.secret names, and the role at auth/%s in Vault", l.Mount)
}

// loginBody returns the body of the login request.
func (c *Client) loginBody(ctx context.Context) (map[string]any, error) {
	l := c.cfg.Login
	if l.Method == "cert" { // the certificate belongs to the connection, and only a new connection rereads the files
		c.http.CloseIdleConnections()
		if l.Role == "" {
			return nil, nil
		}
		return map[string]any{"name": l.Role}, nil
	}
	b, err := l.Secret.Resolve()
	if err != nil {
		return nil, err
	}
	secret := strings.TrimSpace(string(b))
	clear(b)
	if l.Method != "approle" {
		return map[string]any{"role": l.Role, "jwt": secret}, nil
	}
	if l.Wrapped {
		if secret, err = c.unwrapSecretID(ctx, secret); err != nil {
			return nil, err
		}
	}
	return map[string]any{"role_id": l.Role, "secret_id": secret}, nil
}

// unwrappedSecretID is a secret ID and the hash of its wrapping token. It is guarded by the gate.
type unwrappedSecretID struct {
	from     [sha256.Size]byte
	secretID string
}

// unwrapSecretID unwraps a secret ID once and caches it. It refuses one that another endpoint has wrapped, because an
// attacker could have read the original and wrapped a copy.
func (c *Client) unwrapSecretID(ctx context.Context, token string) (string, error) {
	from := sha256.Sum256([]byte(token))
	if c.unwrapped.from == from && c.unwrapped.secretID != "" {
		return c.unwrapped.secretID, nil
	}
	info, err := c.anonymousConn().write(ctx, "sys/wrapping/lookup", map[string]any{"token": token})
	if err != nil {
		return "", errWrapUsed(toFault(err, "unwrap the secret ID"))
	}
	made := stringField(info, "creation_path")
	if !strings.Contains(made, "auth/"+c.cfg.Login.Mount+"/role/") || !strings.HasSuffix(made, "/secret-id") {
		return "", fault.New(fault.Refused, "vault-wrap-origin",
			"the wrapped secret ID was wrapped by %.100q and not by a role of auth/%s", made, c.cfg.Login.Mount).
			Do("destroy the secret ID in Vault, because a stranger may know it, and deliver a new one")
	}
	s, err := c.connWithToken(token).write(ctx, "sys/wrapping/unwrap", nil)
	if err != nil {
		return "", errWrapUsed(toFault(err, "unwrap the secret ID"))
	}
	id := stringField(s, "secret_id")
	if id == "" {
		return "", fault.New(fault.Invalid, "vault-wrap-origin", "the wrapped answer holds no secret ID").
			Do("wrap the answer of auth/%s/role/NAME/secret-id", c.cfg.Login.Mount)
	}
	c.unwrapped = unwrappedSecretID{from, id}
	return id, nil
}

func errWrapUsed(f *fault.Error) *fault.Error {
	if isDown(f) || f.Reason == badCertificate {
		return f
	}
	return fault.New(fault.Unauthenticated, "vault-wrap-used", "the wrapped secret ID expired or was unwrapped before").
		Do("deliver a new one; if no start of this controller used it, destroy the old secret ID in Vault, because a stranger may know it")
}

// useConfiguredToken looks up the token in login.secret and starts a session with it.
func (c *Client) useConfiguredToken(ctx context.Context) (*session, error) {
	b, err := c.cfg.Login.Secret.Resolve()
	if err != nil {
		return nil, err
	}
	token := strings.TrimSpace(string(b))
	clear(b)
	if token == "" || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, fault.New(fault.Invalid, LoginRefused, "vault.login.secret does not name a Vault token").
			Do("write the token alone to that place, on one line")
	}
	v := c.connWithToken(token)
	s, err := v.read(ctx, lookupSelf)
	if err != nil {
		f := toFault(err, "look up its own token")
		if f.Reason == Denied { // OpenBao gives one answer for both causes
			f = fault.New(fault.Unauthenticated, TokenExpired, "the Vault token expired, was revoked, or may not read %s", lookupSelf).
				Do("add this path to the token's policy, or write a new token to what vault.login.secret names")
		}
		return nil, f
	}
	if s == nil {
		return nil, errNotFound(lookupSelf)
	}
	ttl, err := s.TokenTTL()
	if err != nil {
		return nil, toFault(err, "look up its own token")
	}
	renewable, _ := s.TokenIsRenewable()
	return c.setSession(newSession(v, c.clock.Now(), ttl, ttl, renewable, rand.Float64())), nil
}
