package vault

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"
)

// conn sends requests with one token. It replaces api.Client, which cannot be created without reading the VAULT_* variables
// of the environment. The library still parses the answers.
type conn struct {
	client           *Client
	token, namespace string
}

// anonymousConn returns a conn without a token.
func (c *Client) anonymousConn() conn { return c.connWithToken("") }

func (c *Client) connWithToken(token string) conn { return conn{c, token, c.cfg.Namespace} }

// read returns nil if Vault has nothing at path.
func (v conn) read(ctx context.Context, path string) (*api.Secret, error) {
	return v.send(ctx, http.MethodGet, path, "", nil)
}

// list returns nil if Vault has nothing below path.
func (v conn) list(ctx context.Context, path string) (*api.Secret, error) {
	return v.send(ctx, http.MethodGet, path, "list=true", nil)
}

func (v conn) write(ctx context.Context, path string, fields map[string]any) (*api.Secret, error) {
	body, err := json.Marshal(fields)
	if err != nil {
		return nil, err
	}
	return v.send(ctx, http.MethodPut, path, "", body)
}

// maxAnswer limits the size of a response, in bytes. A longer one is truncated and fails to parse.
const maxAnswer = 8 << 20

func (v conn) send(ctx context.Context, method, path, query string, body []byte) (_ *api.Secret, err error) {
	c, began := v.client, time.Now()
	defer func() { c.metrics.observe(operationOf(path, c.cfg.Transit), time.Since(began), err) }()
	target := url.URL{Path: "/v1/" + path, RawQuery: query}
	r, err := http.NewRequestWithContext(ctx, method, strings.TrimRight(c.cfg.Address, "/")+target.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set(api.RequestHeaderName, "true")
	if v.token != "" {
		r.Header.Set(api.AuthHeaderName, v.token)
	}
	if v.namespace != "" {
		r.Header.Set(api.NamespaceHeaderName, v.namespace)
	}
	for _, state := range c.writes.requiredStates(c.clock.Now()) {
		r.Header.Add(api.HeaderIndex, state)
	}
	answer, err := c.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	if method != http.MethodGet {
		c.writes.record(answer.Header.Get(api.HeaderIndex), c.clock.Now())
	}
	answer.Body = io.NopCloser(io.LimitReader(answer.Body, maxAnswer))
	switch {
	case answer.StatusCode == http.StatusNotFound && method == http.MethodGet:
		_, _ = io.Copy(io.Discard, answer.Body) // keeps the connection usable
		return nil, nil
	case answer.StatusCode/100 == 3:
		return nil, &api.ResponseError{StatusCode: answer.StatusCode, Errors: []string{"redirect to " + answer.Header.Get("Location")}}
	}
	if err := (&api.Response{Response: answer}).Error(); err != nil {
		return nil, err
	}
	return api.ParseSecret(answer.Body)
}

// requireWritesFor is how long requests require the server to have seen the last write. It is short because a Vault
// that was restored from a snapshot never reaches that state again.
const requireWritesFor = 30 * time.Second

// recentWrites holds the replication states that Vault Enterprise reported for this controller's writes. A performance standby
// that lacks them answers 412 instead of stale data (Vault documentation, "Eventual consistency").
type recentWrites struct {
	mu     sync.Mutex
	states []string
	until  time.Time
}

func (w *recentWrites) record(state string, now time.Time) {
	if state == "" {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.After(w.until) {
		w.states = nil
	}
	w.states, w.until = api.MergeReplicationStates(w.states, state), now.Add(requireWritesFor)
}

func (w *recentWrites) requiredStates(now time.Time) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.After(w.until) {
		return nil
	}
	return w.states
}
