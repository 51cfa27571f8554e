package reconcilers

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// controllerIdentity returns a self-signed certificate of a controller, and its pin.
func controllerIdentity(t *testing.T) (tls.Certificate, string) {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), URIs: []*url.URL{{Scheme: "spiffe", Host: "test", Path: "/controller/a"}}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, fmt.Sprintf("sha256:%x", sha256.Sum256(der))
}

func TestTheLoginAndAWriteGoOnToTheNextController(t *testing.T) {
	identity, pin := controllerIdentity(t)
	login := Login{Pin: pin, Tenant: "default", TrustRule: "operator", TokenFile: filepath.Join(t.TempDir(), "token")}
	if err := os.WriteFile(login.TokenFile, []byte("id token"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, status := range []int{http.StatusServiceUnavailable, http.StatusGatewayTimeout, http.StatusOK} {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"accessToken":"access","expiresIn":600,"authorization":%q}`, r.Header.Get("Authorization"))
		}))
		server.TLS = &tls.Config{Certificates: []tls.Certificate{identity}}
		server.StartTLS()
		defer server.Close()
		login.Servers = append(login.Servers, server.URL)
	}
	api, err := NewAPI(login)
	if err != nil {
		t.Fatal(err)
	}

	var got struct{ Authorization string }
	if err := api.post(t.Context(), api.name("applications"), nil, &got); err != nil {
		t.Fatal(err)
	}
	if want := "Bearer access"; got.Authorization != want {
		t.Errorf("authorization: got %q, want %q", got.Authorization, want)
	}
}
