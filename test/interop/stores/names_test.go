//go:build linux && components

package stores

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// uris are what package certificate takes as names of a certificate.
var uris = []string{"spiffe://abc.csm/node/default/prod/n1", "https://a.example/x", "https://a:99/x", "https://a_b/x",
	"https://1a.b.3c/x", "https://a.123/x", "https://1/x", "https://10.0.0.1/x",
	"https://10.0.0.300/x", "https://[::1]/x", "https://u@a/x", "https://a-/x", "https://-a/x", "https://a~b/x",
	"https://a!b/x", "https://a;b/x", "https://a:/x", "https://a./x", "https://a/?x=|", "https://a/?x=^y",
	"https://a/?x={y}", "https://a/?x=\"y", "https://a/?x=`", "https://a/?x=\\y", "https://a/?x=<y>", "https://a/[b]",
	"https://a/?a=[b]", "https://a/#[b]", "https://a?x=[b]", "https://a/%7Cx", "urn:cassandra:x", "urn:a:b?x",
	"urn:x:[a]", "urn:x:a|b", "urn:x:", "cassandra://prod/role:1;2", "https://a/#b"}

func TestJavaHidesTheNamesOfACertificateForTheURIsThatWeKnow(t *testing.T) {
	tools, err := ring.Setup(t.Context(), false, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var all [][]byte
	for _, s := range uris {
		if _, err := (certificate.Names{URIs: []string{s}}).Normalise(); err != nil {
			t.Fatalf("no certificate carries %s: %v", s, err)
		}
		u, err := url.Parse(s)
		if err != nil {
			t.Fatal(err)
		}
		c := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "n1"},
			NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"localhost"}, URIs: []*url.URL{u}}
		der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, der)
	}
	file := filepath.Join(t.TempDir(), "all.pem")
	if err := os.WriteFile(file, certificate.EncodeDER(all...), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), tools.Java, "-XX:TieredStopAtLevel=1", "-Xmx128m", "loader/Names.java",
		file).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	seen := strings.Fields(string(out))
	if len(seen) != len(uris) {
		t.Fatalf("Java read %d of %d certificates", len(seen), len(uris))
	}
	for i, s := range uris {
		if why := certificate.HiddenFromJava(s); (why != "") != (seen[i] == "0") {
			t.Errorf("%s: Java reads %s names; we say %q", s, seen[i], why)
		}
	}
}
