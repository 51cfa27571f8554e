package oidc

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// faultyProvider gives the wrong answers that a real provider cannot be made to give. test/e2e/access runs real ones.
type faultyProvider struct {
	*Provider
	t      *testing.T
	server *httptest.Server
	clock  *clockwork.FakeClock
	key    ed25519.PrivateKey
	// claims override those of a correct ID token. A nil value removes one.
	claims, userInfo claims
	// answers replace the responses of some paths.
	answers      map[string]http.HandlerFunc
	refreshToken string
	nonce        string
}

// memorySealer keeps values in memory.
type memorySealer map[string][]byte

func (m memorySealer) Seal(_ context.Context, purpose string, v any, _ time.Duration) (token string, err error) {
	token = rand.Text()
	m[purpose+token], err = json.Marshal(v)
	return token, err
}

func (m memorySealer) Open(_ context.Context, purpose, token string, v any) error {
	if m[purpose+token] == nil {
		return fault.New(fault.Invalid, "bad-ticket", "unknown token")
	}
	return json.Unmarshal(m[purpose+token], v)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func reply(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write([]byte(body))
	}
}

func newFaultyProvider(t *testing.T) *faultyProvider {
	public, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	f := &faultyProvider{t: t, clock: clockwork.NewFakeClock(), key: key, claims: claims{}, userInfo: claims{"sub": "u1"},
		answers: map[string]http.HandlerFunc{}, refreshToken: "r1"}
	f.server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answer := f.answers[r.URL.Path]; answer != nil {
			answer(w, r)
			return
		}
		base := f.server.URL
		_ = json.NewEncoder(w).Encode(map[string]any{
			"/.well-known/openid-configuration": claims{"issuer": base, "authorization_endpoint": base + "/auth",
				"token_endpoint": base + "/token", "jwks_uri": base + "/keys", "userinfo_endpoint": base + "/me",
				"device_authorization_endpoint":         base + "/device",
				"id_token_signing_alg_values_supported": []string{"EdDSA"}},
			"/keys":   jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: public}}},
			"/token":  tokens{ID: f.idToken(), Access: "a", Refresh: f.refreshToken},
			"/me":     f.userInfo,
			"/device": claims{"device_code": "d", "user_code": "ABCD", "verification_url": base, "expires_in": "600"},
		}[r.URL.Path])
	}))
	f.server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	f.server.StartTLS()
	t.Cleanup(f.server.Close)
	c := Config{Common: directory.Common{Name: "sso", CA: filepath.Join(t.TempDir(), "ca.pem"), Timeout: 20 * time.Second},
		Issuer: f.server.URL, ClientID: "csm"}
	must(t, os.WriteFile(c.CA, certificate.EncodePEM(f.server.Certificate()), 0o600))
	var p config.Problems
	c.Check(&p, "oidc[0]", map[string]bool{})
	must(t, p.Err())
	f.Provider = New(c, memorySealer{}, f.clock, slog.New(slog.DiscardHandler))
	return f
}

func (f *faultyProvider) idToken() string {
	c := claims{"iss": f.server.URL, "aud": "csm", "sub": "u1", "exp": f.clock.Now().Add(time.Hour).Unix(),
		"nonce":              f.nonce,
		"preferred_username": "alice", "groups": []string{"dbas"}}
	maps.Copy(c, f.claims)
	maps.DeleteFunc(c, func(_ string, v any) bool { return v == nil })
	payload, _ := json.Marshal(c)
	signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: f.key}, nil)
	signed, _ := signer.Sign(payload)
	token, _ := signed.CompactSerialize()
	return token
}

// login runs the browser flow. extra overrides parameters of the callback.
func (f *faultyProvider) login(browser string, extra url.Values) (login.Identity, error) {
	target, err := f.Start(f.t.Context(), "csm.example", "cookie", "/next")
	if err != nil {
		return login.Identity{}, err
	}
	u, err := url.Parse(target)
	must(f.t, err)
	f.nonce = u.Query().Get("nonce")
	query := url.Values{"state": {u.Query().Get("state")}, "code": {"c"}}
	maps.Copy(query, extra)
	who, _, err := f.Finish(f.t.Context(), query, browser)
	return who, err
}

func wantError(t *testing.T, err error, reason, text string) {
	t.Helper()
	if !fault.HasReason(err, reason) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want the reason %s and %q", err, reason, text)
	}
}

func TestAWrongIDTokenLogsNoUserIn(t *testing.T) {
	f := newFaultyProvider(t)
	for text, c := range map[string]claims{
		"different provider": {"iss": "https://other.example"},
		"expected audience":  {"aud": "other"},
		"another client":     {"aud": []string{"csm", "other"}, "azp": "other"},
		"expired":            {"exp": f.clock.Now().Add(-3 * time.Minute).Unix()},
		"another login":      {"nonce": nil},
		"no subject":         {"sub": nil},
	} {
		f.claims = c
		_, err := f.login("cookie", nil)
		wantError(t, err, "bad-id-token", text)
	}
	f.claims = claims{"exp": f.clock.Now().Add(-time.Minute).Unix()}
	_, err := f.login("cookie", nil)
	must(t, err)
	_, f.key, _ = ed25519.GenerateKey(nil)
	_, err = f.login("cookie", nil)
	wantError(t, err, "bad-id-token", "signature")
}

func TestACallbackCountsOnlyInTheBrowserThatStartedIt(t *testing.T) {
	f := newFaultyProvider(t)
	for _, browser := range []string{"", "other"} {
		_, err := f.login(browser, nil)
		wantError(t, err, "wrong-browser", "")
	}
	_, err := f.login("cookie", url.Values{"state": {"made-up"}})
	wantError(t, err, "bad-ticket", "")
	_, err = f.login("cookie", url.Values{"iss": {"https://other.example"}})
	wantError(t, err, "bad-id-token", "another issuer")
	_, err = f.login("cookie", url.Values{"error": {"access_denied"}, "error_description": {"not\nassigned"}})
	wantError(t, err, "login-denied", "access_denied: not assigned")
}

func TestClaimsBecomeAnIdentity(t *testing.T) {
	f := newFaultyProvider(t)
	want := func(mfa bool, groups ...string) {
		t.Helper()
		if who, err := f.login("cookie", nil); err != nil || who.Username != "alice" || who.MFA != mfa ||
			!slices.Equal(who.Groups, groups) {
			t.Errorf("%v: got %+v and %v, want MFA %t and %q", f.claims, who, err, mfa, groups)
		}
	}
	refuse := func(reason, text string) {
		t.Helper()
		_, err := f.login("cookie", nil)
		wantError(t, err, reason, text)
	}
	want(false, "dbas")
	f.claims = claims{"groups": "O'Brien, Jürgen", "amr": []string{"pwd", "mfa"}}
	want(true, "O'Brien, Jürgen")
	f.claims = claims{"groups": nil}
	want(false)
	f.userInfo = claims{"sub": "u1", "groups": []string{"ops"}, "preferred_username": "other"}
	want(false, "ops")
	f.userInfo["sub"] = "u2"
	refuse("bad-id-token", "another user")
	f.userInfo = claims{"sub": "u1"}
	f.claims = claims{"groups": []int{1}}
	refuse("unusable-claims", "not a list of names")
	f.claims = claims{"preferred_username": nil, "upn": "alice"}
	refuse("unusable-claims", "upn")
	f.claims = claims{"groups": nil, "_claim_names": claims{"groups": "s"}, "_claim_sources": claims{"s": claims{}}}
	refuse("unusable-claims", "too many")
	f.config.GroupsClaim, f.claims = "realm_access.roles", claims{"realm_access": claims{"roles": []string{"a"}}}
	want(false, "a")
	f.config.GroupsClaim, f.claims = "https://example.net/groups", claims{"https://example.net/groups": []string{"b"}}
	want(false, "b")
	f.config.UsernameClaim, f.claims = "email", claims{"email": "a@example.net", "email_verified": false}
	refuse("unusable-claims", "not verified")
}

func TestOnlyTheProvidersRefusalEndsASession(t *testing.T) {
	f := newFaultyProvider(t)
	who, err := f.login("cookie", nil)
	must(t, err)
	f.answers["/token"], f.userInfo = reply(200, `{"access_token":"a"}`), claims{"sub": "u1", "preferred_username": "alice"}
	if now, err := f.Refresh(t.Context(), who); err != nil || !slices.Equal(now.Groups, who.Groups) ||
		string(now.State) != string(who.State) {
		t.Errorf("a refresh without an ID token gave %+v and %v", now, err)
	}
	for _, outage := range []http.HandlerFunc{reply(502, "<html>"), reply(200, "<html>"),
		reply(401, `{"error":"invalid_client"}`),
		reply(200, `{"id_token":"`+strings.Repeat("a", maxResponse)+`"}`)} {
		f.answers["/token"] = outage
		_, err = f.Refresh(t.Context(), who)
		wantError(t, err, "directory-unavailable", "")
	}
	f.answers = map[string]http.HandlerFunc{"/keys": reply(503, "")}
	must(t, f.Test(t.Context())[0].Err) // forgets the keys
	_, err = f.Refresh(t.Context(), who)
	wantError(t, err, "directory-unavailable", "")
	f.answers = map[string]http.HandlerFunc{"/token": reply(400, `{"error":"invalid_grant"}`)}
	_, err = f.Refresh(t.Context(), who)
	wantError(t, err, "login-denied", "")
	f.answers, f.claims = nil, claims{"sub": "u2"}
	_, err = f.Refresh(t.Context(), who)
	wantError(t, err, "bad-id-token", "another user")
}

func TestASessionWithoutARefreshTokenEndsWithTheIDToken(t *testing.T) {
	f := newFaultyProvider(t)
	f.refreshToken = ""
	who, err := f.login("cookie", nil)
	must(t, err)
	_, err = f.Refresh(t.Context(), who)
	must(t, err)
	f.clock.Advance(time.Hour)
	_, err = f.Refresh(t.Context(), who)
	wantError(t, err, "login-expired", "")
}

func TestADeviceLoginWaitsForTheUser(t *testing.T) {
	f := newFaultyProvider(t)
	d, err := f.StartDevice(t.Context())
	if err != nil || d.URL != f.server.URL || d.Interval != 5*time.Second || d.ExpiresIn != 10*time.Minute {
		t.Fatalf("got %+v and %v", d, err)
	}
	for code, want := range map[string]error{"authorization_pending": ErrPending, "slow_down": ErrSlowDown} {
		f.answers["/token"] = reply(400, `{"error":"`+code+`"}`)
		if _, err := f.Poll(t.Context(), d.Token); !errors.Is(err, want) {
			t.Errorf("%s: got %v", code, err)
		}
	}
	f.answers["/token"] = reply(400, `{"error":"expired_token"}`)
	_, err = f.Poll(t.Context(), d.Token)
	wantError(t, err, "login-denied", "expired_token")
	f.answers["/device"] = reply(400, `{"error":"unauthorized_client"}`)
	_, err = f.StartDevice(t.Context())
	wantError(t, err, "no-device-flow", "")
}

func TestAProviderThatDoesNotWorkIsExplainedToAdministratorsOnly(t *testing.T) {
	const discovery = "/.well-known/openid-configuration"
	for text, change := range map[string]func(*faultyProvider){
		"not trusted":  func(f *faultyProvider) { f.config.CA = "" },
		"calls itself": func(f *faultyProvider) { f.config.Issuer += "/" },
		"404":          func(f *faultyProvider) { f.answers[discovery] = reply(404, "") },
		"refused":      func(f *faultyProvider) { f.server.Close() },
		"is not HTTPS": func(f *faultyProvider) {
			f.answers[discovery] = reply(200, `{"issuer":"`+f.server.URL+`","authorization_endpoint":"http://sso.example"}`)
		},
		"no answer in time": func(f *faultyProvider) {
			f.config.Timeout = 100 * time.Millisecond
			f.answers[discovery] = func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
		},
	} {
		f := newFaultyProvider(t)
		change(f)
		_, err := f.login("cookie", nil)
		wantError(t, err, "directory-unavailable", "")
		if err := f.Status()[0].Err; err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("the status is %v, want %q", err, text)
		}
	}
}

func TestMistakesInTheConfigurationAreNamed(t *testing.T) {
	for _, c := range []struct {
		key    string
		change func(*Config)
	}{
		{"issuer", func(c *Config) { c.Issuer = "http://sso.example" }},
		{"issuer", func(c *Config) { c.Issuer += "/.well-known/openid-configuration" }},
		{"parameters.state", func(c *Config) { c.Parameters = map[string]string{"state": "x"} }},
		{"allowed_groups", func(c *Config) { c.AllowedGroups = []string{"group:sso/dbas"} }},
		{"client_id", func(c *Config) { c.ClientID = "" }},
		{"redirect_url", func(c *Config) { c.RedirectURL = "https://csm.example/callback" }},
		{"scopes", func(c *Config) { c.Scopes = []string{"openid profile"} }},
	} {
		section := Config{Common: directory.Common{Name: "sso"}, Issuer: "https://sso.example", ClientID: "csm"}
		c.change(&section)
		var p config.Problems
		section.Check(&p, "oidc[0]", map[string]bool{})
		if got := p.List(); len(got) != 1 || got[0].Key != "oidc[0]."+c.key {
			t.Errorf("got %v, want one problem with %s", got, c.key)
		}
	}
}
