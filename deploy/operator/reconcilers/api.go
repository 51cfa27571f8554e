package reconcilers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	csm "github.com/cassandra-security-manager/csm/deploy/sdk/go"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

// Login says where the controllers are and how the operator logs in.
type Login struct {
	Servers           []string
	Pin               string
	Tenant, TrustRule string
	// TokenFile holds the operator's service account token.
	TokenFile string
}

// API calls the routes of one tenant.
type API struct {
	login             Login
	client, anonymous *csm.Client

	mu          sync.Mutex
	accessToken string
	exchangeAt  time.Time
}

// NewAPI checks the settings. It makes no request.
func NewAPI(login Login) (a *API, err error) {
	a = &API{login: login}
	config := csm.Config{Servers: login.Servers, Pin: login.Pin}
	if a.anonymous, err = csm.New(config); err != nil {
		return nil, err
	}
	config.Token = a.token
	a.client, err = csm.New(config)
	return a, err
}

// token exchanges the service account token for an access token, unless the previous one is still fresh.
func (a *API) token(ctx context.Context) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Now().Before(a.exchangeAt) {
		return a.accessToken, nil
	}
	idToken, err := os.ReadFile(a.login.TokenFile) // the kubelet replaces it
	if err != nil {
		return "", err
	}
	var result struct {
		AccessToken string
		ExpiresIn   int
	}
	body := map[string]string{"rule": a.name("trustRules/" + a.login.TrustRule), "idToken": strings.TrimSpace(string(idToken))}
	if err := a.anonymous.Call(ctx, http.MethodPost, "/v1/auth:exchange", body, &result); err != nil {
		// Not wrapped: callers must not take this for an answer about their own resource.
		return "", refuse("LoginFailed", "cannot log in by the trust rule %s: %v", a.login.TrustRule, err)
	}
	a.accessToken, a.exchangeAt = result.AccessToken, time.Now().Add(time.Duration(result.ExpiresIn)*time.Second/2)
	return a.accessToken, nil
}

// name returns the full name of a resource of the tenant.
func (a *API) name(path string) string { return fmt.Sprintf("tenants/%s/%s", a.login.Tenant, path) }

func (a *API) call(ctx context.Context, method, name string, body, result any, opts ...option.Option) error {
	err := a.client.Call(ctx, method, "/v1/"+name, body, result, opts...)
	if e, ok := errors.AsType[*csm.Error](err); ok && e.Status == http.StatusUnauthorized {
		a.mu.Lock()
		a.exchangeAt = time.Time{}
		a.mu.Unlock()
	}
	return err
}

// get sees every earlier write, whichever controller answers.
func (a *API) get(ctx context.Context, name string, result any) error {
	return a.call(ctx, http.MethodGet, name, nil, result, option.Linearizable())
}

func (a *API) post(ctx context.Context, name string, body, result any, opts ...option.Option) error {
	return a.call(ctx, http.MethodPost, name, body, result, opts...)
}

// anchors returns the roots of an authority as PEM.
func (a *API) anchors(ctx context.Context, authority string) (pem []byte, err error) {
	err = a.get(ctx, a.name("authorities/"+authority+":anchors"), &pem)
	return pem, err
}

func ignoreNotFound(err error) error {
	if csm.IsNotFound(err) {
		return nil
	}
	return err
}
