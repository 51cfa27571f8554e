package sender

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestOnlyThePinnedCertificateMayLackNames(t *testing.T) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ca := &x509.Certificate{Subject: pkix.Name{CommonName: "SplunkCommonCA"}, NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true}
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: "SplunkServerDefaultCert"}, NotAfter: ca.NotAfter}
	sign := func(c *x509.Certificate) []byte {
		der, err := x509.CreateCertificate(rand.Reader, c, ca, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	served := sign(leaf)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"text":"Success","code":0}`)
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{served}, PrivateKey: key}}}
	server.StartTLS()
	defer server.Close()

	for name, c := range map[string]struct {
		trusted [][]byte
		want    string
	}{
		"its certificate":         {[][]byte{served}, "<nil>"},
		"its CA":                  {[][]byte{sign(ca)}, "to pin this certificate"},
		"its CA and another leaf": {[][]byte{sign(ca), sign(leaf)}, "to pin this certificate"},
	} {
		s, err := New(Destination{Type: Splunk, URL: server.URL, CACertificates: string(certificate.EncodeDER(c.trusted...))},
			Secrets{Secret: "token"}, Options{Timeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(s.Send(t.Context(), []Message{{ID: "1"}})); !strings.Contains(got, c.want) {
			t.Errorf("trusting %s: got %s, want %s", name, got, c.want)
		}
	}
}
