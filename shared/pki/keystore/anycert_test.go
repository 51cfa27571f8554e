//go:build components

package keystore_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// odd is a self-signed CA certificate by openssl.
func odd(t *testing.T, args ...string) []byte {
	t.Helper()
	dir := t.TempDir()
	out := filepath.Join(dir, "c.der")
	c := exec.Command("openssl",
		append([]string{"req", "-x509", "-nodes", "-outform", "DER", "-keyout", filepath.Join(dir, "k"), "-out", out, "-subj", "/CN=odd"},
			args...)...)
	if text, err := c.CombinedOutput(); err != nil {
		t.Fatalf("openssl: %v\n%s", err, text)
	}
	der, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func TestACertificateThatGoRefusesIsReadWithItsOwnBytes(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	mail := pkix.Name{ExtraNames: []pkix.AttributeTypeAndValue{{Type: asn1.ObjectIdentifier{2, 5, 4, 3},
		Value: asn1.RawValue{Tag: asn1.TagPrintableString, Bytes: []byte("pki@corp")}}}}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(7), Subject: mail, NotBefore: now, NotAfter: now.AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true}
	printable, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		what, subject string
		der           []byte
		serial        int64
		keyless       bool
	}{
		{"a negative serial", "CN=odd", odd(t, "-newkey", "rsa:2048", "-set_serial", "-5"), -5, false},
		{"an @ in a PrintableString", "CN=pki@corp", printable, 7, false},
		{"a curve that Go does not know", "CN=odd",
			odd(t, "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:secp256k1", "-set_serial", "-9"), -9, true},
	} {
		if _, err := x509.ParseCertificate(c.der); err == nil {
			t.Errorf("%s: Go reads it, so it tries nothing here", c.what)
		}
		got, err := keystore.ParseCertificate(append(c.der[:len(c.der):len(c.der)], "behind it"...))
		if err != nil {
			t.Errorf("%s: %v", c.what, err)
			continue
		}
		if string(got.Raw) != string(c.der) || got.Subject.String() != c.subject || got.SerialNumber.Int64() != c.serial ||
			!got.IsCA || (got.PublicKey == nil) != c.keyless {
			t.Errorf("%s: subject %s, serial %s, CA %v, key %T", c.what, got.Subject, got.SerialNumber, got.IsCA, got.PublicKey)
		}
		if !c.keyless && got.CheckSignatureFrom(got) != nil {
			t.Errorf("%s: its signature does not verify: %v", c.what, got.CheckSignatureFrom(got))
		}
		problems := keystore.Check(nil, []*x509.Certificate{got}, keystore.Expect{Now: now})
		if has(problems, "anchor-not-ca") || has(problems, "empty-truststore") {
			t.Errorf("%s: %v", c.what, problems)
		}
		text := strings.Replace(string(certificate.EncodePEM(got)), "-----BEGIN", "\ufeff-----BEGIN", 1)
		if cs, err := keystore.DecodeTrustStore(keystore.PEM, []byte(text), nil); err != nil || len(cs) != 1 || !cs[0].Equal(got) {
			t.Errorf("%s in PEM: %v %v", c.what, cs, err)
		}
	}
	if _, err := keystore.ParseCertificate([]byte("\x30\x03\x02\x01\x01")); err == nil {
		t.Error("what is no certificate is read")
	}
}
