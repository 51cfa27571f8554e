package sender

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// exchangeScope is the scope that Exchange Online requires of an application that logs in to SMTP.
const exchangeScope = "https://outlook.office365.com/.default"

// OAuth is a client that gets access tokens with its own credentials (RFC 6749, section 4.4).
type OAuth struct {
	// URL is the token endpoint. The default of Scope is that of Microsoft 365.
	URL, ClientID, Scope string
}

// tokenSource fetches an access token, and keeps it for half of its lifetime.
type tokenSource struct {
	config clientcredentials.Config
	client *http.Client

	token   string
	renewAt time.Time
}

// newTokenSource applies the destination's allowlist and CAs to the token endpoint too.
func newTokenSource(d Destination, secret string, o Options) (*tokenSource, error) {
	u, err := url.Parse(d.OAuth.URL)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil || u.Fragment != "" {
		return nil, invalid("the token URL is not a plain HTTPS address").
			Do("write it like https://login.microsoftonline.com/DIRECTORY-ID/oauth2/v2.0/token")
	}
	t, err := newTransport(u.Hostname(), Destination{CACertificates: d.CACertificates}, Secrets{}, o.Allowed)
	if err != nil {
		return nil, err
	}
	t.http.DisableKeepAlives = true
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &tokenSource{client: &http.Client{Transport: t.http, CheckRedirect: stay}, config: clientcredentials.Config{
		TokenURL: d.OAuth.URL, ClientID: d.OAuth.ClientID, ClientSecret: secret, AuthStyle: oauth2.AuthStyleInParams,
		Scopes: strings.Fields(cmp.Or(d.OAuth.Scope, exchangeScope)),
	}}, nil
}

func (t *tokenSource) get(ctx context.Context, now time.Time) (string, error) {
	if now.Before(t.renewAt) {
		return t.token, nil
	}
	token, err := t.config.Token(context.WithValue(ctx, oauth2.HTTPClient, t.client))
	if err != nil {
		return "", &Error{Problem: fmt.Sprintf("failed to get an OAuth token: %v", err)}
	}
	t.token, t.renewAt = token.AccessToken, now.Add(time.Until(token.Expiry)/2)
	return t.token, nil
}
