package keystore_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAStoreOfAHybridCANeedsBothSignaturesUnlessTheIssuerSaysOtherwise(t *testing.T) {
	second, err := algorithm.Generate(algorithm.MLDSA65, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	named, err := certificate.AlternativeKeyExtension(second.Public())
	if err != nil {
		t.Fatal(err)
	}
	create := func(template, parent *x509.Certificate, pub crypto.PublicKey, s certificate.Signing) *x509.Certificate {
		der, err := certificate.Create(template, parent, pub, s)
		if err != nil {
			t.Fatal(err)
		}
		c, err := certificate.Parse(der)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	both := certificate.Signing{Key: newKey(t), Alternative: second}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "hybrid"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(9000 * time.Hour), IsCA: true,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, SubjectKeyId: []byte("hybrid"),
		ExtraExtensions: []pkix.Extension{named}}
	root := create(template, template, both.Key.Public(), both)
	key := newKey(t)
	leaf := &x509.Certificate{SerialNumber: big.NewInt(2), NotBefore: template.NotBefore, NotAfter: template.NotAfter,
		DNSNames: []string{"n1.example"}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	other, err := algorithm.Generate(algorithm.MLDSA65, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		what      string
		signing   certificate.Signing
		classical bool
		fits      bool
	}{
		{"both keys", both, false, true},
		{"both keys, where one was announced", both, true, true},
		{"the classical key alone", certificate.Signing{Key: both.Key}, false, false},
		{"the classical key alone, as announced", certificate.Signing{Key: both.Key}, true, true},
		{"another second key, where none was announced", certificate.Signing{Key: both.Key, Alternative: other}, true, false},
	} {
		ks := &keystore.KeyStore{Key: key, Chain: []*x509.Certificate{create(leaf, root, key.Public(), x.signing)}}
		ps := keystore.Check(ks, []*x509.Certificate{root}, keystore.Expect{Now: now, Floor: true, ClassicalLeaf: x.classical})
		if x.fits != (len(ps) == 0) || !x.fits && !has(ps, "second-signature") {
			t.Errorf("signed by %s: %v", x.what, ps)
		}
	}
}
