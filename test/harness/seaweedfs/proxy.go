//go:build linux

package seaweedfs

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/s3"
)

// Fault answers a request in place of the store, to which it may pass the request.
type Fault func(w http.ResponseWriter, r *http.Request, store http.Handler)

// Proxy stands in front of a Server, with TLS from a private CA.
type Proxy struct {
	// Config reaches the server through the proxy, with a credentials file.
	Config s3.Config

	fault atomic.Pointer[Fault]
}

// Proxy starts a proxy until the test ends.
func (s *Server) Proxy(t testing.TB) *Proxy {
	t.Helper()
	p, quiet := &Proxy{}, log.New(io.Discard, "", 0)
	store := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.Address})
	store.ErrorLog = quiet
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f := p.fault.Load(); f != nil && *f != nil {
			(*f)(w, r, store)
		} else {
			store.ServeHTTP(w, r)
		}
	}))
	front.Config.ErrorLog = quiet
	front.StartTLS()
	t.Cleanup(front.Close)
	dir := t.TempDir()
	p.Config = s3.Config{Endpoint: front.URL, CA: filepath.Join(dir, "ca.pem"), CredentialsFile: filepath.Join(dir, "credentials")}
	must(t, os.WriteFile(p.Config.CA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}), 0o600))
	p.SetKeys(t, AccessKey, SecretKey)
	return p
}

// SetKeys replaces the credentials file.
func (p *Proxy) SetKeys(t testing.TB, access, secret string) {
	t.Helper()
	next := p.Config.CredentialsFile + ".next"
	must(t, os.WriteFile(next, fmt.Appendf(nil, "[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n", access, secret), 0o600))
	must(t, os.Rename(next, p.Config.CredentialsFile))
}

// Inject applies a fault to all later requests. nil ends it.
func (p *Proxy) Inject(f Fault) { p.fault.Store(&f) }

// Only limits a fault to the first n requests with a method, and a path that ends in suffix.
func (f Fault) Only(n int64, method, suffix string) Fault {
	var seen atomic.Int64
	return func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Method == method && strings.HasSuffix(r.URL.Path, suffix) && seen.Add(1) <= n {
			f(w, r, store)
		} else {
			store.ServeHTTP(w, r)
		}
	}
}

// Answer answers with an error of S3.
func Answer(status int, code string) Fault {
	return func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		io.Copy(io.Discard, r.Body)
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
	}
}

// CutUpload passes half of a request's body to the store, and then drops both connections.
func CutUpload() Fault {
	return func(_ http.ResponseWriter, r *http.Request, store http.Handler) {
		r.Body = io.NopCloser(io.LimitReader(r.Body, r.ContentLength/2))
		store.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}
}

// CutDownload drops the connection after at most n bytes of the answer's body.
func CutDownload(n int) Fault {
	return Rewrite(func(_ http.Header, body []byte) []byte { return body[:min(n, len(body))] })
}

// WrongClock makes the store's clock seem ahead of ours.
func WrongClock(ahead time.Duration) Fault {
	return Rewrite(func(h http.Header, body []byte) []byte {
		h.Set("Date", time.Now().Add(ahead).UTC().Format(http.TimeFormat))
		return body
	})
}

// Rewrite changes the store's answer.
func Rewrite(change func(h http.Header, body []byte) []byte) Fault {
	return func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		answer := httptest.NewRecorder()
		store.ServeHTTP(answer, r)
		for key, values := range answer.Header() {
			w.Header()[key] = values
		}
		body := change(w.Header(), answer.Body.Bytes())
		w.WriteHeader(answer.Code)
		w.Write(body)
	}
}
