// Package idtokentest runs an issuer of ID tokens on loopback, for tests.
package idtokentest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Issuer serves a discovery document and its current key over HTTPS.
type Issuer struct {
	// URL is the claim iss, CA the server's certificate in PEM, and JWKS the first key as a key set.
	URL, CA, JWKS string
	// Now is the clock of its tokens.
	Now func() time.Time
	// Down makes it answer 503. Requests counts what it was asked.
	Down     atomic.Bool
	Requests atomic.Int64

	key atomic.Pointer[jose.JSONWebKey]
}

// New starts an Issuer, which stops with the test.
func New(t testing.TB) *Issuer {
	i := &Issuer{Now: time.Now}
	i.Rotate(t)
	server := httptest.NewTLSServer(http.HandlerFunc(i.serve))
	t.Cleanup(server.Close)
	keys, err := json.Marshal(i.keySet())
	if err != nil {
		t.Fatal(err)
	}
	i.URL, i.JWKS = server.URL, string(keys)
	i.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	return i
}

func (i *Issuer) keySet() jose.JSONWebKeySet {
	return jose.JSONWebKeySet{Keys: []jose.JSONWebKey{i.key.Load().Public()}}
}

func (i *Issuer) serve(w http.ResponseWriter, r *http.Request) {
	i.Requests.Add(1)
	switch {
	case i.Down.Load():
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.URL.Path == "/keys":
		_ = json.NewEncoder(w).Encode(i.keySet())
	default:
		_ = json.NewEncoder(w).Encode(map[string]string{"issuer": i.URL, "jwks_uri": i.URL + "/keys",
			"authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token"})
	}
}

// Rotate replaces the signing key.
func (i *Issuer) Rotate(t testing.TB) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	i.key.Store(&jose.JSONWebKey{Key: key, KeyID: rand.Text()})
}

// Token signs the claims. It adds iss and an exp in five minutes, unless the claims have them.
func (i *Issuer) Token(t testing.TB, claims map[string]any) string {
	all := map[string]any{"iss": i.URL, "exp": i.Now().Add(5 * time.Minute).Unix()}
	maps.Copy(all, claims)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: i.key.Load()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(all).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}
