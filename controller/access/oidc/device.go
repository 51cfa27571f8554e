package oidc

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DeviceLogin is a started device flow. The user enters UserCode at URL, in a browser on any machine.
type DeviceLogin struct {
	UserCode, URL string
	// CompleteURL includes the code. It may be empty.
	CompleteURL string
	// Interval is the pause between two calls of Poll, and ExpiresIn the time that the user has.
	Interval, ExpiresIn time.Duration
	// Token is the argument of Poll.
	Token string
}

// deviceFlow travels sealed in DeviceLogin.Token.
type deviceFlow struct{ Code, Verifier string }

// Poll returns these while the user has not finished. After ErrSlowDown, the pause grows by 5 s.
var (
	ErrPending  = errors.New("the user has not finished")
	ErrSlowDown = errors.New("polling too fast")
)

// deviceResponse is a response of the device authorization endpoint (RFC 8628, 3.2).
type deviceResponse struct {
	DeviceCode  string      `json:"device_code"`
	UserCode    string      `json:"user_code"`
	URI         string      `json:"verification_uri"`
	URL         string      `json:"verification_url"` // Google's name for it
	CompleteURI string      `json:"verification_uri_complete"`
	ExpiresIn   json.Number `json:"expires_in"`
	Interval    json.Number `json:"interval"`
}

func seconds(n json.Number, fallback time.Duration) time.Duration {
	if s, err := n.Int64(); err == nil && s > 0 {
		return time.Duration(min(s, int64(LoginWithin.Seconds()))) * time.Second
	}
	return fallback
}

// requestDeviceCode starts a device flow at the provider. Keycloak needs PKCE for it if the client enforces PKCE, and
// other providers ignore the parameters.
func (p *Provider) requestDeviceCode(ctx context.Context, e *endpoints, verifier string) (r deviceResponse, err error) {
	if e.Device == "" {
		err = errors.New("the provider has no device authorization endpoint")
	} else {
		form := url.Values{"scope": {strings.Join(p.scopes(e), " ")},
			"code_challenge": {oauth2.S256ChallengeFromVerifier(verifier)}, "code_challenge_method": {"S256"}}
		for name, value := range p.config.Parameters {
			form.Set(name, value)
		}
		err = p.post(ctx, e, e.Device, form, &r)
	}
	if e.Device == "" || hasCode(err, "unauthorized_client", "invalid_request") {
		return r, fault.Wrap(cause(err), fault.Unauthenticated, "no-device-flow", "%s allows no login from a terminal",
			p.config.Name).
			Do("ask an administrator to enable the device authorization grant for CSM's client, or use an API key")
	}
	if _, ok := parseHTTPS(cmp.Or(r.URI, r.URL)); err == nil && (!ok || r.DeviceCode == "" || r.UserCode == "") {
		err = unreachable(errors.New("the response has no code or no HTTPS address"), "a device code")
	}
	return r, err
}

// StartDevice starts a login for a client without a browser.
func (p *Provider) StartDevice(ctx context.Context) (DeviceLogin, error) {
	var r deviceResponse
	verifier := oauth2.GenerateVerifier()
	err := p.call(ctx, func(e *endpoints) (err error) {
		r, err = p.requestDeviceCode(ctx, e, verifier)
		return err
	})
	if err != nil {
		return DeviceLogin{}, err
	}
	d := DeviceLogin{UserCode: r.UserCode, URL: cmp.Or(r.URI, r.URL), CompleteURL: r.CompleteURI,
		Interval: seconds(r.Interval, 5*time.Second), ExpiresIn: seconds(r.ExpiresIn, LoginWithin)}
	d.Token, err = p.sealer.Seal(ctx, p.purpose("device"), deviceFlow{r.DeviceCode, verifier}, d.ExpiresIn)
	return d, err
}

// Poll asks once whether the user has finished, and returns the user if so.
func (p *Provider) Poll(ctx context.Context, token string) (who login.Identity, err error) {
	var flow deviceFlow
	if err := p.sealer.Open(ctx, p.purpose("device"), token, &flow); err != nil {
		return who, err
	}
	var waiting error
	err = p.call(ctx, func(e *endpoints) error {
		var t tokens
		err := p.post(ctx, e, e.Token, url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:device_code"},
			"device_code": {flow.Code}, "code_verifier": {flow.Verifier}}, &t)
		switch {
		case err == nil:
			who, err = p.identify(ctx, e, t, "")
		case hasCode(err, "authorization_pending"):
			waiting, err = ErrPending, nil
		case hasCode(err, "slow_down"):
			waiting, err = ErrSlowDown, nil
		case hasCode(err, "access_denied", "authorization_declined", "expired_token", "invalid_grant"):
			err = denied(err)
		}
		return err
	})
	return who, cmp.Or(err, waiting)
}

// TestClient checks the client's ID and secret with a made-up refresh token, and then whether it may start a device
// flow. The provider logs a failed request for it, so only an administrator's command calls it.
func (p *Provider) TestClient(ctx context.Context) (credentials, deviceFlow error) {
	e, err := p.endpoints(ctx)
	if err != nil {
		return err, err
	}
	err = p.post(ctx, e, e.Token, refreshGrant("csm-directory-test"), &tokens{})
	if err != nil && !hasCode(err, "invalid_grant", "invalid_request", "unsupported_grant_type") {
		return err, err
	}
	_, err = p.requestDeviceCode(ctx, e, oauth2.GenerateVerifier())
	return nil, err
}
