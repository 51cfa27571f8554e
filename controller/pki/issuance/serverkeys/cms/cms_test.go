package cms_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys/cms"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// recipient writes a private key into a file and gives its public key and a certificate, in PEM.
func recipient(t *testing.T, key crypto.Signer, ends time.Time) (file string, public, cert []byte) {
	t.Helper()
	text, err := certificate.EncodeKeyPEM(key)
	if err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(t.TempDir(), "key.pem")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	spki, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(7), Subject: pkix.Name{CommonName: "bob"},
		NotBefore: ends.Add(-time.Hour), NotAfter: ends}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return file, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}), certificate.EncodeDER(der)
}

func TestWhoCannotReceiveIsNamed(t *testing.T) {
	weak, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	_, weakKey, weakCert := recipient(t, weak, time.Now().Add(time.Hour))
	good, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	private, _, old := recipient(t, good, time.Now().Add(-time.Hour))
	text, err := os.ReadFile(private)
	if err != nil {
		t.Fatal(err)
	}
	for what, c := range map[string]struct {
		data   []byte
		reason string
	}{
		"a weak key": {weakKey, "weak-recipient"}, "a certificate of a weak key": {weakCert, "weak-recipient"},
		"an expired certificate": {old, "recipient-expired"},
		"a private key":          {text, "private-key"}, "no key": {[]byte("hello"), "bad-recipient"}, "nothing": {nil, "bad-recipient"},
		"a broken key": {pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: []byte{1}}), "bad-recipient"},
	} {
		if _, err := cms.ParseRecipient(c.data, time.Now()); !fault.HasReason(err, c.reason) {
			t.Errorf("%s: %v", what, err)
		}
	}
}
