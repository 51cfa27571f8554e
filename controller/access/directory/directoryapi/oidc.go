package directoryapi

import (
	"context"
	"crypto/rand"
	"errors"
	"html/template"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/loginapi"
	"github.com/cassandra-security-manager/csm/controller/access/oidc"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// browserCookie ties a callback to the browser that started the login. Logins in several tabs share its value.
const browserCookie = "__Host-csm-oidc"

// maxNext limits the path to return to, which travels through the provider.
const maxNext = 1024

// DeviceLogin is the answer to a step of a login from a terminal.
type DeviceLogin struct {
	loginapi.LoginResult
	State string `json:"state" enum:"pending,slowDown,loggedIn,mfaRequired" doc:"slowDown: poll 5 s slower"`

	UserCode                string `json:"userCode,omitempty" doc:"to enter at verificationUri" example:"WDJB-MJHT"`
	VerificationURI         string `json:"verificationUri,omitempty" example:"https://sso.example.net/device"`
	VerificationURIComplete string `json:"verificationUriComplete,omitempty" doc:"verificationUri with the code filled in"`
	Interval                int    `json:"interval,omitempty" doc:"seconds between two polls" example:"5"`
	DeviceToken             string `json:"deviceToken,omitempty" doc:"send it with each poll, for expiresIn seconds"`
}

type deviceInput struct {
	ProviderPath
	Body struct {
		DeviceToken string `json:"deviceToken,omitempty" maxLength:"8192" doc:"leave out to start a login"`
	}
	client login.Client
}

// Resolve implements huma.Resolver.
func (in *deviceInput) Resolve(ctx huma.Context) []error {
	r, _ := humachi.Unwrap(ctx)
	in.client = loginapi.ClientOf(r, false)
	return nil
}

func (a *api) oidcRoutes(s *rest.API) {
	tags := []string{"logins"}
	const base = oidc.BasePath + "{provider}"
	rest.Handle(s, huma.Operation{OperationID: "startOidcLogin", Method: http.MethodGet, Path: base + ":start", Tags: tags,
		DefaultStatus: http.StatusSeeOther, Summary: "Send a browser to an identity provider"}, rest.Public,
		func(_ context.Context, in *struct {
			ProviderPath
			Next string `query:"next" doc:"path on this host to open after the login" example:"/certificates"`
		}) (*huma.StreamResponse, error) {
			return a.forBrowser(in.Provider, a.start), nil
		})
	// Providers add parameters of their own to the callback, which must not be refused as unknown.
	rest.Handle(s, huma.Operation{OperationID: "finishOidcLogin", Method: http.MethodGet, Path: base + "/callback",
		Tags: tags, DefaultStatus: http.StatusSeeOther, SkipValidateParams: true,
		Summary: "Finish a browser's login; register this address at the identity provider"}, rest.Public,
		func(_ context.Context, in *struct{ ProviderPath }) (*huma.StreamResponse, error) {
			return a.forBrowser(in.Provider, a.finish), nil
		})
	rest.Handle(s, huma.Operation{OperationID: "deviceLogin", Method: http.MethodPost, Path: base + ":device", Tags: tags,
		Errors:  []int{http.StatusUnauthorized, http.StatusForbidden},
		Summary: "Start or poll a login at an identity provider from a terminal"}, rest.Public,
		func(ctx context.Context, in *deviceInput) (*rest.Body[DeviceLogin], error) {
			out, err := a.device(ctx, in)
			return &rest.Body[DeviceLogin]{Body: out}, err
		})
}

func (a *api) provider(name string) (*oidc.Provider, error) {
	s, _ := a.source(name)
	if p, ok := s.(*oidc.Provider); ok {
		return p, nil
	}
	return nil, fault.New(fault.NotFound, "no-login-source", "there is no identity provider %.63q", name).
		Do("GET /v1/auth lists the ways to log in")
}

var failurePage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
<title>Login failed</title>
<main style="font: 1rem/1.5 system-ui; max-width: 36rem; margin: 4rem auto; padding: 0 1rem">
<h1>Login failed</h1><p>Cause: {{.Message}}.</p>{{with .Remedy}}<p>What to do: {{.}}.</p>{{end}}
<p><a href="/login">Back to the login page</a></p></main></html>
`))

// browserStep is a part of the login to which a browser navigates.
type browserStep func(*oidc.Provider, http.ResponseWriter, *http.Request) error

// forBrowser runs a step. Its error becomes a page, because no script is there to show a problem document.
func (a *api) forBrowser(name string, step browserStep) *huma.StreamResponse {
	return &huma.StreamResponse{Body: func(ctx huma.Context) {
		r, w := humachi.Unwrap(ctx)
		p, err := a.provider(name)
		if err == nil {
			err = step(p, w, r)
		}
		if err == nil {
			return
		}
		f := fault.From(err)
		if f.Code == fault.Internal {
			a.env.Logger.ErrorContext(r.Context(), "an OIDC login failed", "source", name, "error", err)
			f = fault.New(fault.Internal, "internal", "internal controller error").
				Do("ask an administrator to read the controller's log")
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(f.Code.HTTPStatus())
		_ = failurePage.Execute(w, f) // it fails only if the browser has left
	}}
}

func browserSecret(r *http.Request) string {
	if c, err := r.Cookie(browserCookie); err == nil {
		return c.Value
	}
	return ""
}

func (a *api) start(p *oidc.Provider, w http.ResponseWriter, r *http.Request) error {
	secret, next := browserSecret(r), r.URL.Query().Get("next")
	if secret == "" {
		secret = rand.Text()
	}
	if len(next) > maxNext {
		next = "/"
	}
	target, err := p.Start(r.Context(), r.Host, secret, next)
	if err != nil {
		return err
	}
	// The callback is a navigation from another site, on which browsers leave out cookies with SameSite=Strict.
	http.SetCookie(w, &http.Cookie{Name: browserCookie, Value: secret, Path: "/", MaxAge: int(oidc.LoginWithin.Seconds()),
		Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, target, http.StatusSeeOther)
	return nil
}

func (a *api) finish(p *oidc.Provider, w http.ResponseWriter, r *http.Request) error {
	who, next, err := p.Finish(r.Context(), r.URL.Query(), browserSecret(r))
	if again, ok := errors.AsType[*oidc.ConsentNeeded](err); ok {
		http.Redirect(w, r, again.URL, http.StatusSeeOther)
		return nil
	}
	res, err := a.accept(r.Context(), p, who, err, loginapi.ClientOf(r, true))
	if err == nil {
		loginapi.Redirect(w, r, res, next)
	}
	return err
}

// accept starts the session of a verified user, or audits the failure of the flow.
func (a *api) accept(ctx context.Context, p *oidc.Provider, who login.Identity, failure error,
	c login.Client) (login.Result, error) {
	if failure != nil {
		a.logins.RecordFailure(ctx, p.Info().Name, who.Username, c, failure)
		return login.Result{}, failure
	}
	return a.logins.Accept(ctx, who, c)
}

func (a *api) device(ctx context.Context, in *deviceInput) (DeviceLogin, error) {
	p, err := a.provider(in.Provider)
	if err != nil {
		return DeviceLogin{}, err
	}
	if in.Body.DeviceToken == "" {
		d, err := p.StartDevice(ctx)
		return DeviceLogin{State: "pending", UserCode: d.UserCode, VerificationURI: d.URL,
			VerificationURIComplete: d.CompleteURL, Interval: int(d.Interval.Seconds()), DeviceToken: d.Token,
			LoginResult: loginapi.LoginResult{ExpiresIn: int(d.ExpiresIn.Seconds())}}, err
	}
	who, err := p.Poll(ctx, in.Body.DeviceToken)
	switch {
	case errors.Is(err, oidc.ErrPending):
		return DeviceLogin{State: "pending"}, nil
	case errors.Is(err, oidc.ErrSlowDown):
		return DeviceLogin{State: "slowDown"}, nil
	}
	res, err := a.accept(ctx, p, who, err, in.client)
	result := loginapi.ResultOf(res)
	return DeviceLogin{LoginResult: result, State: result.State}, err
}
