package csm

import (
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
)

func TestOnlyTemporaryFailuresAreRetried(t *testing.T) {
	status := func(code int64, after time.Duration) error { return &Error{api.Problem{Status: code}, after} }
	for _, c := range []struct {
		err     error
		attempt int
		retry   bool
		atLeast time.Duration
	}{
		{io.ErrUnexpectedEOF, 1, true, firstDelay},
		{io.ErrUnexpectedEOF, maxAttempts, false, 0},
		{status(504, 0), 3, true, 4 * firstDelay},
		{status(429, 5*time.Second), 1, true, 5 * time.Second},
		{status(429, time.Hour), 1, false, 0},
		{status(409, 0), 1, false, 0},
		{status(500, 0), 1, false, 0},
	} {
		if delay, retry := retryDelay(c.err, c.attempt); retry != c.retry || delay < c.atLeast {
			t.Errorf("attempt %d with %v: retry %t after %s", c.attempt, c.err, retry, delay)
		}
	}
}

func TestOnlyAMissingResourceIsNotFound(t *testing.T) {
	responses := map[string]string{"a%3AcheckHealth%2Fb": `{"reason":"no-cluster"}`, "older": `{"reason":"no-such-path"}`, "proxy": "<html>"}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, responses[strings.TrimPrefix(r.RequestURI, "/v1/tenants/default/clusters/")], http.StatusNotFound)
	}))
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	client, err := New(Config{Servers: []string{server.URL}, RootCAs: roots})
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]bool{"a:checkHealth/b": true, "older": false, "proxy": false} {
		_, err := client.GetCluster(t.Context(), "default", id)
		if _, refused := errors.AsType[*Error](err); !refused || IsNotFound(err) != want {
			t.Errorf("%s: %v; want not found = %t", id, err, want)
		}
	}
}

func TestABadConfigurationIsRefused(t *testing.T) {
	servers := []string{"https://csm1.example:9640"}
	for want, config := range map[string]Config{
		"no server":         {},
		"https://host:port": {Servers: []string{"http://csm1.example:9640"}},
		"64 hex digits":     {Servers: servers, Pin: "sha256:12"},
		"either a pin":      {Servers: servers, Pin: "sha256:" + strings.Repeat("0", 64), RootCAs: x509.NewCertPool()},
		"only one of":       {Servers: servers, APIKey: "key", Username: "ada"},
	} {
		if _, err := New(config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
