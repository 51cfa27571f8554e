package certificate_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func key(t testing.TB, k algorithm.Key) crypto.Signer {
	t.Helper()
	s, err := algorithm.Generate(k, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// ca makes a CA with a second key, signed by parent with both of its keys; a nil parent makes a root.
func ca(t testing.TB, name string, parent *x509.Certificate, above certificate.Signing) (*x509.Certificate, certificate.Signing) {
	t.Helper()
	s := certificate.Signing{Key: key(t, algorithm.P384), Alternative: key(t, algorithm.MLDSA65)}
	second, err := certificate.AlternativeKeyExtension(s.Alternative.Public())
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(7), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		SubjectKeyId: []byte(name), ExtraExtensions: []pkix.Extension{second}}
	if parent == nil {
		parent, above = template, s
	}
	return create(t, template, parent, s.Key.Public(), above), s
}

func create(t testing.TB, template, parent *x509.Certificate, pub crypto.PublicKey, s certificate.Signing) *x509.Certificate {
	t.Helper()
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

func leafTemplate() *x509.Certificate {
	return &x509.Certificate{SerialNumber: big.NewInt(9), NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"n1.example"}, KeyUsage: x509.KeyUsageDigitalSignature}
}

func TestBothSignaturesOfAHybridChainVerify(t *testing.T) {
	root, rootKeys := ca(t, "root", nil, certificate.Signing{})
	issuer, issuerKeys := ca(t, "issuer", root, rootKeys)
	leaf := create(t, leafTemplate(), issuer, key(t, algorithm.P384).Public(), issuerKeys)
	if err := certificate.VerifyChain(leaf, []*x509.Certificate{issuer}, []*x509.Certificate{root}, time.Now()); err != nil {
		t.Error("software that knows one signature:", err)
	}
	for _, pair := range [][2]*x509.Certificate{{leaf, issuer}, {issuer, root}, {root, root}} {
		if err := certificate.CheckAlternative(pair[0].RawTBSCertificate, pair[1]); err != nil {
			t.Errorf("%s: %v", certificate.Subject(pair[0]), err)
		}
	}
	if size := len(leaf.Raw) + len(issuer.Raw); size > 12<<10 {
		t.Errorf("a node would send %d bytes", size)
	}
}

func TestACertificateForgedWithTheClassicalKeyIsFound(t *testing.T) {
	issuer, keys := ca(t, "issuer", nil, certificate.Signing{})
	plain := create(t, leafTemplate(), issuer, key(t, algorithm.P384).Public(), certificate.Signing{Key: keys.Key})
	if err := certificate.CheckAlternative(plain.RawTBSCertificate, issuer); !fault.HasReason(err, "no-alternative") {
		t.Error("without a second signature:", err)
	}
	other := create(t, leafTemplate(), issuer, key(t, algorithm.P384).Public(),
		certificate.Signing{Key: keys.Key, Alternative: key(t, algorithm.MLDSA65)})
	if err := certificate.CheckAlternative(other.RawTBSCertificate, issuer); !fault.HasReason(err, "bad-alternative") {
		t.Error("with that of another key:", err)
	}
}

func TestHybridRevocationListsVerify(t *testing.T) {
	issuer, keys := ca(t, "issuer", nil, certificate.Signing{})
	der, err := certificate.CreateList(&x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(),
		NextUpdate:                time.Now().Add(time.Hour),
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: big.NewInt(9), RevocationTime: time.Now()}}}, issuer, keys)
	if err != nil {
		t.Fatal(err)
	}
	list, err := x509.ParseRevocationList(der)
	if err != nil {
		t.Fatal(err)
	}
	if err := list.CheckSignatureFrom(issuer); err != nil {
		t.Error(err)
	}
	if err := certificate.CheckAlternative(list.RawTBSRevocationList, issuer); err != nil {
		t.Error(err)
	}
}

func TestPostQuantumKeysSurviveBeingWritten(t *testing.T) {
	for _, k := range []algorithm.Key{algorithm.MLDSA44, algorithm.MLDSA65, algorithm.MLDSA87, algorithm.SLHDSASHA2128f,
		algorithm.MLKEM768, algorithm.MLKEM1024} {
		made := key(t, k)
		der, err := certificate.EncodeKey(made)
		if err != nil {
			t.Fatal(err)
		}
		read, err := certificate.ParseKey(der)
		if err != nil || !certificate.SameKey(read.Public(), made.Public()) {
			t.Errorf("%s came back as another key: %v", k, err)
		}
		spki, err := certificate.EncodePublicKey(made.Public())
		if err != nil {
			t.Fatal(err)
		}
		if pub, err := certificate.ParsePublicKey(spki); err != nil || !certificate.SameKey(pub, made.Public()) {
			t.Errorf("the public key of %s came back as another one: %v", k, err)
		}
	}
}
