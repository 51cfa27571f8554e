//go:build components

package vault_test

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"math/big"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// remote is a crypto.Signer whose key is in Vault.
type remote struct {
	ctx    context.Context
	client *vault.Client
	key    vault.Key
}

func (r remote) Public() crypto.PublicKey { return r.key.Public }

func (r remote) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return r.client.Sign(r.ctx, r.key.ID, digest, opts)
}

func TestKeysInVaultSignCertificates(t *testing.T) {
	w := start(t)
	maker, other := w.connect(w.approle()), w.connect(w.approle())
	for _, c := range []struct {
		key algorithm.Key
		sig x509.SignatureAlgorithm
	}{{algorithm.P384, x509.ECDSAWithSHA384}, {algorithm.P521, x509.ECDSAWithSHA512}, {algorithm.RSA4096, x509.SHA384WithRSA},
		{algorithm.RSA4096, x509.SHA384WithRSAPSS}} {
		t.Run(c.sig.String(), func(t *testing.T) {
			name := "tenants/default/cas/root/keys/" + c.sig.String()
			k, err := maker.CreateKey(t.Context(), name, c.key)
			if err != nil {
				t.Fatal(err)
			}
			if k.Algorithm != c.key || k.Version != 1 {
				t.Errorf("made %+v", k)
			}
			_, err = other.CreateKey(t.Context(), name, c.key)
			refused(t, err, "key-exists")
			template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"},
				NotAfter: time.Now().Add(time.Hour),
				IsCA:     true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, SignatureAlgorithm: c.sig}
			der, err := x509.CreateCertificate(rand.Reader, template, template, k.Public, remote{t.Context(), other, k}) // verifies the signature
			if err != nil {
				t.Fatal(err)
			}
			made, err := x509.ParseCertificate(der)
			if err != nil || made.SignatureAlgorithm != c.sig || sha256.Sum256(made.RawSubjectPublicKeyInfo) != k.ID {
				t.Fatalf("%v, %v", made.SignatureAlgorithm, err)
			}
			if _, err := w.Root().Logical().Read("transit/export/signing-key/" + k.Name); err == nil {
				t.Error("the key can be exported")
			}
		})
	}
	_, err := other.Sign(t.Context(), [32]byte{1}, make([]byte, 48), crypto.SHA384)
	refused(t, err, "no-key")
	_, err = other.Sign(t.Context(), [32]byte{1}, make([]byte, 20), &rsa.PSSOptions{Hash: crypto.SHA1})
	refused(t, err, "bad-digest")
}
