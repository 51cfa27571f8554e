//go:build components

package vault_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// proxy starts a server before the real Vault, and makes it the address of later clients.
func (w *world) proxy(clientAuth tls.ClientAuthType, handle func(rw http.ResponseWriter, r *http.Request, real http.Handler)) {
	w.t.Helper()
	to, err := url.Parse(w.Address)
	if err != nil {
		w.t.Fatal(err)
	}
	real := httputil.NewSingleHostReverseProxy(to)
	real.Transport = w.Root().CloneConfig().HttpClient.Transport
	pair, err := tls.LoadX509KeyPair(w.CA.Files("server"))
	if err != nil {
		w.t.Fatal(err)
	}
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) { handle(rw, r, real) }))
	s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: clientAuth, ClientCAs: x509.NewCertPool()}
	s.TLS.ClientCAs.AppendCertsFromPEM([]byte(w.contents(w.CA.Path())))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	w.t.Cleanup(s.Close)
	w.Address = s.URL
}

func (w *world) contents(path string) string {
	w.t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		w.t.Fatal(err)
	}
	return string(b)
}

func TestTheEnvironmentIsIgnored(t *testing.T) {
	w := start(t)
	l := w.approle()
	id, err := l.Secret.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	l.Secret = "env:VAULT_SECRET_ID" // unless the configuration names a variable
	for name, value := range map[string]string{"SECRET_ID": string(id), "WRAP_TTL": "5m", "CACERT": "/gone.pem", "CLIENT_CERT": "/gone.pem",
		"ADDR": "::", "TOKEN": "wrong", "HEADERS": "{", "MAX_RETRIES": "many", "NAMESPACE": "other"} {
		t.Setenv("VAULT_"+name, value)
	}
	reads(t, w.connect(l), password, "s3cret")
}

// Only Vault Enterprise has performance standbys. The proxy answers as its documentation says that they do.
func TestAStandbyThatIsBehindIsAskedAgain(t *testing.T) {
	w := start(t)
	w.Write("transit/keys/csm-seal", nil)
	l := w.approle()
	state := base64.StdEncoding.EncodeToString([]byte("v1:cluster:7:0:00"))
	var mu sync.Mutex
	asked, created := map[string]int{}, false
	w.proxy(tls.NoClientCert, func(rw http.ResponseWriter, r *http.Request, real http.Handler) {
		mu.Lock()
		defer mu.Unlock()
		isKey := strings.Contains(r.URL.Path, "/keys/")
		asked[r.Method+r.URL.Path]++
		switch {
		case asked[r.Method+r.URL.Path] == 1, strings.Contains(r.URL.Path, "/decrypt/") && asked[r.Method+r.URL.Path] < 5:
			http.Error(rw, `{"errors":["required index state not present"]}`, http.StatusPreconditionFailed)
		case isKey && created && r.Header.Get("X-Vault-Index") != state:
			http.Error(rw, `{"errors":[]}`, http.StatusNotFound)
		case isKey && r.Method == http.MethodPut:
			created = true
			rw.Header().Set("X-Vault-Index", state)
			fallthrough
		default:
			real.ServeHTTP(rw, r)
		}
	})
	c := w.connect(l, func(c *vault.Config) { c.Timeout = time.Minute })
	if _, err := keyring.CreateKEK(t.TempDir(), c.Sealer("csm-seal")); err != nil {
		t.Error(err)
	}
	if _, err := c.CreateKey(t.Context(), "root", algorithm.P384); err != nil {
		t.Error(err)
	}
}

func TestARedirectToTheActiveServerIsFollowed(t *testing.T) {
	w := start(t)
	l, active := w.approle(), w.Address
	w.proxy(tls.NoClientCert, func(rw http.ResponseWriter, r *http.Request, _ http.Handler) {
		http.Redirect(rw, r, active+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	})
	reads(t, w.connect(l), password, "s3cret")
}

func TestAClientCertificateBesideAnotherLoginMethod(t *testing.T) {
	w := start(t)
	l := w.approle()
	w.proxy(tls.RequireAndVerifyClientCert, func(rw http.ResponseWriter, r *http.Request, real http.Handler) { real.ServeHTTP(rw, r) })
	if _, err := w.connect(l).Read(t.Context(), password); err == nil {
		t.Fatal("the server took a client without a certificate")
	}
	w.CA.Issue("csm1")
	cert, key := w.CA.Files("csm1")
	l.Certificate, l.Key = cert, config.Reference("file:"+key)
	reads(t, w.connect(l), password, "s3cret")
	l.Certificate, l.Key = strings.TrimPrefix(string(w.file(w.contents(cert)+w.contents(key))), "file:"), ""
	reads(t, w.connect(l), password, "s3cret")
}
