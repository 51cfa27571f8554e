package oidc

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// maxResponse limits a response of the provider, in bytes. Two tokens with 2,000 groups each take about 300 kB.
	maxResponse    = 4 << 20
	maxConnections = 32
)

// newClient returns a client that speaks only HTTPS, follows no redirect, and bounds each response.
func newClient(c directory.Common) (*http.Client, error) {
	tlsConfig, err := c.TLSConfig()
	if err != nil {
		return nil, err
	}
	return &http.Client{Timeout: c.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: boundedTransport{&http.Transport{TLSClientConfig: tlsConfig, Proxy: http.ProxyFromEnvironment,
			TLSHandshakeTimeout: c.Timeout, MaxConnsPerHost: maxConnections, IdleConnTimeout: 30 * time.Second}}}, nil
}

type boundedTransport struct{ *http.Transport }

func (t boundedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, errors.New("the endpoint is not HTTPS")
	}
	resp, err := t.Transport.RoundTrip(r)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxResponse)
	}
	return resp, err
}

// unreachable wraps an error of the HTTP client, whose text may hold a whole error page.
func unreachable(err error, what string) error {
	text := fmt.Sprintf("%.300s", strings.Join(strings.Fields(err.Error()), " "))
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fault.New(fault.Unavailable, "directory-untrusted", "the provider's certificate is not trusted: %s", text).
			Do("put its root CA into the file ca")
	}
	if os.IsTimeout(err) {
		text = "no answer in time"
	}
	return fault.New(fault.Unavailable, "provider-failed", "cannot get %s: %s", what, text).
		Do("check issuer, the firewall and HTTPS_PROXY, and that the provider runs")
}

func (p *Provider) secret() (string, error) {
	if p.config.ClientSecret == "" {
		return "", nil
	}
	secret, err := p.config.ClientSecret.Resolve()
	if err != nil {
		f := fault.From(err) // its code may be Vault's, which must not look like a verdict on the user
		return "", fault.New(fault.Unavailable, f.Reason, "client_secret: %s", f.Message).Do("%s", f.Remedy)
	}
	return strings.TrimSpace(string(secret)), nil
}

// oauthError is an error response (RFC 6749, 5.2).
type oauthError struct {
	Code        string `json:"error"`
	Description string `json:"error_description"`
}

func (e *oauthError) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("%.60s: %.200s", e.Code, strings.Join(strings.Fields(e.Description), " ")), ": ")
}

// hasCode reports whether err is an error response with one of the codes.
func hasCode(err error, codes ...string) bool {
	e, ok := errors.AsType[*oauthError](err)
	return ok && slices.Contains(codes, e.Code)
}

// post sends a form with the client's credentials, and decodes the response into out.
//
// Package oauth2 is not used for this. Its device flow sends no client secret and blocks until the user has finished,
// and it finds the authentication method by sending a one-time code twice.
func (p *Provider) post(ctx context.Context, e *endpoints, endpoint string, form url.Values, out any) error {
	secret, err := p.secret()
	if err != nil {
		return err
	}

	// Some providers enforce the client's registered method, whose default is Basic (RFC 7591, 2). A client that is refused has used up no code.
	takesForm := secret != "" && slices.Contains(e.AuthMethods, "client_secret_post")
	if !takesForm || slices.Contains(e.AuthMethods, "client_secret_basic") {
		if err := p.postWith(ctx, e, endpoint, form, secret, false, out); !takesForm || !hasCode(err, "invalid_client") {
			return err
		}
	}
	return p.postWith(ctx, e, endpoint, form, secret, true, out)
}

func (p *Provider) postWith(ctx context.Context, e *endpoints, endpoint string, form url.Values, secret string, inForm bool, out any) error {
	form.Set("client_id", p.config.ClientID)
	if inForm {
		form.Set("client_secret", secret)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, strings.NewReader(form.Encode()))
	if err != nil {
		return unreachable(err, "a token")
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Accept", "application/json")
	if secret != "" && !inForm {
		req.SetBasicAuth(url.QueryEscape(p.config.ClientID), url.QueryEscape(secret))
	}
	resp, err := e.client.Do(req)
	if err != nil {
		return unreachable(err, "a token")
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusOK {
		if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
			return unreachable(err, "a token")
		}
		return nil
	}
	var refusal oauthError
	if json.NewDecoder(resp.Body).Decode(&refusal) != nil || refusal.Code == "" {
		return unreachable(fmt.Errorf("%s answered %s", endpoint, resp.Status), "a token")
	}
	return fault.Wrap(&refusal, fault.Unavailable, "provider-refused", "the provider refused the client %s",
		p.config.ClientID).
		Do("check client_id, client_secret and scopes, and the client's settings at the provider")
}

// tokens is a response of the token endpoint.
type tokens struct {
	ID      string `json:"id_token"`
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
}
