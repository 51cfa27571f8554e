package loginapi

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// LoginResult is the answer to a login step or a refresh.
type LoginResult struct {
	State      string   `json:"state" enum:"loggedIn,mfaRequired" example:"loggedIn"`
	MFAToken   string   `json:"mfaToken,omitempty" doc:"pass it to /v1/auth:verify within five minutes"`
	MFAMethods []string `json:"mfaMethods,omitempty" enum:"totp,webauthn,recovery"`

	User              string    `json:"user,omitempty" example:"system/users/ada"`
	Username          string    `json:"username,omitempty" example:"ada"`
	Source            string    `json:"source,omitempty" example:"local"`
	AccessToken       string    `json:"accessToken,omitempty" doc:"a JWT to send as a bearer token; not with cookies"`
	RefreshToken      string    `json:"refreshToken,omitempty" doc:"works once, at /v1/auth:refresh; left out with cookies"`
	ExpiresIn         int       `json:"expiresIn,omitempty" doc:"lifetime of the access token, in seconds" example:"300"`
	SessionExpireTime time.Time `json:"sessionExpireTime,omitzero" doc:"when the session ends, even if it is refreshed"`
	Required          string    `json:"required,omitempty" enum:"changePassword,enrolMfa" doc:"what the user must do first"`
}

// ResultOf returns the response body for a result. It holds no tokens if they belong into cookies.
func ResultOf(res login.Result) LoginResult {
	if res.MFAToken != "" {
		return LoginResult{State: "mfaRequired", MFAToken: res.MFAToken, MFAMethods: res.MFAMethods}
	}
	out := LoginResult{State: "loggedIn", User: res.User.Name(), Username: res.User.Username, Source: res.User.Source,
		ExpiresIn: int(res.ExpiresIn.Seconds()), SessionExpireTime: res.SessionExpires, Required: string(res.Required)}
	if !res.Browser {
		out.AccessToken, out.RefreshToken = res.AccessToken, res.RefreshToken
	}
	return out
}

type loginOutput struct {
	Cookies []http.Cookie `header:"Set-Cookie"`
	Body    LoginResult
}

type logoutOutput struct {
	Cookies []http.Cookie `header:"Set-Cookie"`
}

func answer(res login.Result, err error) (*loginOutput, error) {
	if err != nil {
		return nil, err
	}
	out := &loginOutput{Body: ResultOf(res)}
	if res.Browser && res.MFAToken == "" {
		out.Cookies = cookies(res.AccessToken, res.RefreshToken)
	}
	return out, nil
}

// LoginOptions tells a client how to log in.
type LoginOptions struct {
	Sources           []login.SourceInfo `json:"sources"`
	RequireMFA        bool               `json:"requireMfa"`
	MinPasswordLength int                `json:"minPasswordLength" example:"12"`
}

// WebAuthnOptions starts a WebAuthn ceremony in a browser.
type WebAuthnOptions struct {
	Token   string `json:"token" doc:"send it back with the credential"`
	Options any    `json:"options" doc:"the JSON form of the publicKey options of navigator.credentials"`
}

// JWKS is a JSON Web Key Set (RFC 7517).
type JWKS struct {
	Keys []any `json:"keys"`
}

// client returns the sender of a public request. A login into cookies must come from CSM's own pages, or another site
// could log the victim in to an account of its choice.
func (s *api) client(h HTTP, cookie bool) (login.Client, error) {
	if !cookie {
		return ClientOf(h.request, false), nil
	}
	return ClientOf(h.request, true), checkCSRF(h.request, s.logins.Config().URLs)
}

func (s *api) origin(h HTTP) string { return originOf(h.request, s.logins.Config().URLs) }

func (s *api) auth() {
	op := func(method, path, id, summary string) huma.Operation {
		o := operations("logins")(method, path, id, summary)
		if method == http.MethodPost {
			o.Errors = []int{http.StatusUnauthorized, http.StatusForbidden}
		}
		return o
	}
	rest.Handle(s.API, op(http.MethodGet, "/v1/auth", "getLoginOptions", "List the ways to log in"), rest.Public,
		s.loginOptions)
	rest.Handle(s.API, op(http.MethodGet, "/v1/auth/jwks.json", "getJwks", "Get the keys that verify access tokens"),
		rest.Public, s.jwks)
	rest.Handle(s.API, op(http.MethodPost, "/v1/auth:login", "login", "Log in with a password"), rest.Public, s.login)
	rest.Handle(s.API, op(http.MethodPost, "/v1/auth:redeemLink", "redeemLoginLink", "Log in with a one-time link"),
		rest.Public, s.redeemLink)
	rest.Handle(s.API, op(http.MethodPost, "/v1/auth:beginWebauthn", "beginWebauthnLogin",
		"Get a challenge for a security key"), rest.Public, s.challenge)
	rest.Handle(s.API, op(http.MethodPost, "/v1/auth:verify", "verifyLogin", "Finish a login with a second factor"),
		rest.Public, s.verify)
	rest.Handle(s.API, op(http.MethodPost, "/v1/auth:refresh", "refreshSession", "Exchange a refresh token for new tokens"),
		rest.Public, s.refresh)
	rest.Handle(s.API, op(http.MethodPost, "/v1/auth:logout", "logout", "End this session, or all of its user's"),
		rest.Public, s.logout)
}

func (s *api) loginOptions(ctx context.Context, _ *struct{}) (*rest.Body[LoginOptions], error) {
	c := s.logins.Config()
	out := LoginOptions{Sources: []login.SourceInfo{{Name: login.Local, Kind: login.Local, Title: "CSM"}},
		RequireMFA: c.RequireMFA, MinPasswordLength: c.MinPasswordLength}
	sources, err := s.logins.Sources(ctx)
	for _, source := range sources {
		out.Sources = append(out.Sources, source.Info())
	}
	return &rest.Body[LoginOptions]{Body: out}, err
}

func (s *api) jwks(ctx context.Context, _ *struct{}) (*rest.Body[JWKS], error) {
	set, err := s.logins.JWKS(ctx)
	out := JWKS{Keys: []any{}}
	for _, key := range set.Keys {
		out.Keys = append(out.Keys, key)
	}
	return &rest.Body[JWKS]{Body: out}, err
}

func (s *api) login(ctx context.Context, in *struct {
	HTTP
	Body struct {
		Username string `json:"username" maxLength:"400" doc:"NAME, or SOURCE/NAME" example:"ada"`
		Password string `json:"password" maxLength:"1024" format:"password" example:"tulip gravel moon tax"`
		Source   string `json:"source,omitempty" maxLength:"63" doc:"default: local, then the first directory"`
		Cookie   bool   `json:"cookie,omitempty" doc:"put the tokens into cookies; needs the header CSM-CSRF"`
	}
}) (*loginOutput, error) {
	client, err := s.client(in.HTTP, in.Body.Cookie)
	if err != nil {
		return nil, err
	}
	return answer(s.logins.Login(ctx, in.Body.Source, in.Body.Username, in.Body.Password, client))
}

func (s *api) redeemLink(ctx context.Context, in *struct {
	HTTP
	Body struct {
		Token  string `json:"token" maxLength:"256" doc:"what follows #link= in the link" example:"csml_…"`
		Cookie bool   `json:"cookie,omitempty" doc:"put the tokens into cookies; needs the header CSM-CSRF"`
	}
}) (*loginOutput, error) {
	client, err := s.client(in.HTTP, in.Body.Cookie)
	if err != nil {
		return nil, err
	}
	return answer(s.logins.RedeemLink(ctx, in.Body.Token, client))
}

func (s *api) challenge(ctx context.Context, in *struct {
	HTTP
	Body struct {
		MFAToken string `json:"mfaToken" maxLength:"65536" example:"JGQ0…"`
	}
}) (*rest.Body[WebAuthnOptions], error) {
	token, options, err := s.logins.ChallengeSecurityKey(ctx, in.Body.MFAToken, s.origin(in.HTTP))
	return &rest.Body[WebAuthnOptions]{Body: WebAuthnOptions{token, options}}, err
}

func (s *api) verify(ctx context.Context, in *struct {
	HTTP
	Body struct {
		MFAToken   string          `json:"mfaToken" maxLength:"65536" example:"JGQ0…"`
		Code       string          `json:"code,omitempty" maxLength:"64" doc:"a TOTP code or a recovery code" example:"287082"`
		Credential json.RawMessage `json:"credential,omitempty" doc:"the JSON form of a security key's PublicKeyCredential"`
	}
}) (*loginOutput, error) {
	client, err := s.client(in.HTTP, s.logins.IsBrowserLogin(ctx, in.Body.MFAToken))
	switch b := in.Body; {
	case err != nil:
		return nil, err
	case (b.Code == "") == (len(b.Credential) == 0):
		return nil, fault.New(fault.Invalid, "no-second-factor", "the request needs either a code or a credential").
			Do("send one of them")
	case b.Code != "":
		return answer(s.logins.VerifyCode(ctx, b.MFAToken, b.Code, client))
	default:
		return answer(s.logins.VerifySecurityKey(ctx, b.MFAToken, b.Credential, client))
	}
}

// refreshToken returns the token from a request's body, or else from its cookie.
func (s *api) refreshToken(h HTTP, inBody string) (string, login.Client, error) {
	cookie := cookieValue(h.request, RefreshCookie)
	if inBody != "" || cookie == "" {
		return inBody, ClientOf(h.request, false), nil
	}
	client, err := s.client(h, true)
	return cookie, client, err
}

func (s *api) refresh(ctx context.Context, in *struct {
	HTTP
	RetryKey string `header:"Idempotency-Key" maxLength:"128" doc:"a repeat with the same random key is no reuse of the token"`
	Body     struct {
		RefreshToken string `json:"refreshToken,omitempty" maxLength:"256" doc:"default: the one in the cookie"`
	}
}) (*loginOutput, error) {
	token, client, err := s.refreshToken(in.HTTP, in.Body.RefreshToken)
	if err != nil {
		return nil, err
	}
	return answer(s.logins.Refresh(ctx, token, in.RetryKey, client))
}

func (s *api) logout(ctx context.Context, in *struct {
	HTTP
	Body struct {
		RefreshToken string `json:"refreshToken,omitempty" maxLength:"256" doc:"default: the one in the cookie"`
		Everywhere   bool   `json:"everywhere,omitempty" doc:"end all sessions of the user"`
	}
}) (*logoutOutput, error) {
	token, client, err := s.refreshToken(in.HTTP, in.Body.RefreshToken)
	if err != nil {
		return nil, err
	}
	// A session that has ended needs no logout, but it cannot end the user's other sessions.
	if err := s.logins.Logout(ctx, token, in.Body.Everywhere); err != nil &&
		(in.Body.Everywhere || !fault.HasReason(err, "session-ended")) {
		return nil, err
	}
	if client.Browser {
		return &logoutOutput{cookies("", "")}, nil
	}
	return &logoutOutput{}, nil
}
