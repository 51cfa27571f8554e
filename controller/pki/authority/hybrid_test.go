package authority_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestANewAuthoritySignsTwiceAndOneCanAskForOneSignature(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.root(t)
	i := w.issuer(t, a, "eu-west")
	for _, pair := range [][2]*x509.Certificate{{a.Issuers[0].Certificate, a.Issuers[0].Certificate},
		{i.Certificate, a.Issuers[0].Certificate}} {
		must(t, certificate.CheckAlternative(pair[0].RawTBSCertificate, pair[1]))
	}
	l, err := w.other(t, true).CRL(ctx, i.PublicID, 0) // another controller has the second key too
	must(t, err)
	list, err := x509.ParseRevocationList(l.DER)
	must(t, err)
	must(t, list.CheckSignatureFrom(i.Certificate))
	must(t, certificate.CheckAlternative(list.RawTBSRevocationList, i.Certificate))

	plain, err := w.CreateRoot(ctx, "default", "plain", authority.CreateOptions{Actor: "test", Signatures: authority.ClassicalSignatures})
	must(t, err)
	if c := w.issuer(t, plain, "eu-west").Certificate; certificate.Hybrid(c.Extensions) ||
		plain.Signatures() != authority.ClassicalSignatures || a.Signatures() != authority.HybridSignatures {
		t.Errorf("the authorities sign %s and %s", a.Signatures(), plain.Signatures())
	}
}

// hybridCompany is the root of another company that has two keys.
type hybridCompany struct {
	root *x509.Certificate
	certificate.Signing
}

func newHybridCompany(t *testing.T, now time.Time) *hybridCompany {
	t.Helper()
	c := &hybridCompany{}
	var err error
	c.Key, err = algorithm.Generate(algorithm.P384, rand.Reader)
	must(t, err)
	c.Alternative, err = algorithm.Generate(algorithm.MLDSA87, rand.Reader)
	must(t, err)
	second, err := certificate.AlternativeKeyExtension(c.Alternative.Public())
	must(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "company"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(9000 * time.Hour), IsCA: true,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, SubjectKeyId: []byte("company"),
		ExtraExtensions: []pkix.Extension{second}}
	der, err := certificate.Create(template, template, c.Key.Public(), c.Signing)
	must(t, err)
	c.root, err = certificate.Parse(der)
	must(t, err)
	return c
}

// answer signs a request, and copies the extension that names the second key.
func (c *hybridCompany) answer(t *testing.T, csr []byte, serial int64) []*x509.Certificate {
	t.Helper()
	r, err := certificate.ParseRequest(csr)
	must(t, err)
	named := slices.DeleteFunc(slices.Clone(r.Extensions), func(e pkix.Extension) bool {
		return !e.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 72})
	})
	template := &x509.Certificate{SerialNumber: big.NewInt(serial), Subject: r.Subject, NotBefore: c.root.NotBefore,
		NotAfter: c.root.NotAfter, IsCA: true, BasicConstraintsValid: true,
		MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, SubjectKeyId: []byte("issuing"),
		ExtraExtensions: named}
	der, err := certificate.Create(template, c.root, r.PublicKey, c.Signing)
	must(t, err)
	issuing, err := certificate.Parse(der)
	must(t, err)
	return []*x509.Certificate{issuing, c.root}
}

func TestAnIssuerUnderAHybridRootOfAnotherCompanySignsTwice(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := newHybridCompany(t, w.log.Clock.Now())
	csr, err := w.Request(ctx, external, authority.RequestOptions{Region: "eu-west", Signatures: authority.HybridSignatures, Actor: "test"})
	must(t, err)
	for serial := range int64(2) { // the second certificate is renewed for the same keys
		i, err := w.Install(ctx, external, c.answer(t, csr, 2+serial), "test")
		must(t, err)
		l, err := w.CRL(ctx, i.PublicID, 0)
		must(t, err)
		list, err := x509.ParseRevocationList(l.DER)
		must(t, err)
		must(t, certificate.CheckAlternative(list.RawTBSRevocationList, i.Certificate))
	}
	next, err := w.Request(ctx, external, authority.RequestOptions{Region: "us-east", Actor: "test"})
	must(t, err)
	foreign := c.answer(t, next, 9)
	if !certificate.Hybrid(foreign[0].Extensions) {
		t.Fatal("the authority asks for one key although its root has two")
	}
	other, err := algorithm.Generate(algorithm.MLDSA65, rand.Reader)
	must(t, err)
	second, err := certificate.AlternativeKeyExtension(other.Public())
	must(t, err)
	foreign[0].ExtraExtensions = []pkix.Extension{second}
	foreign[0].Extensions = nil
	der, err := certificate.Create(foreign[0], c.root, foreign[0].PublicKey, c.Signing)
	must(t, err)
	foreign[0], err = certificate.Parse(der)
	must(t, err)
	_, err = w.Install(ctx, external, foreign, "test")
	wantReason(t, err, "second-key")
}

func TestARootCanUseMLDSA87WhereTheChainFits(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := authority.CreateOptions{Actor: "test", SecondKey: algorithm.MLDSA87, Algorithm: algorithm.P521}
	a, err := w.CreateRoot(ctx, "default", "strong", o)
	must(t, err)
	root, issuing := a.Issuers[0].Certificate, w.issuer(t, a, "eu-west").Certificate
	must(t, certificate.CheckAlternative(issuing.RawTBSCertificate, root))
	for c, want := range map[*x509.Certificate]algorithm.Key{root: algorithm.MLDSA87, issuing: algorithm.MLDSA65} {
		if key, _ := certificate.AlternativeKey(c); algorithm.Name(key) != string(want) {
			t.Errorf("%s has the second key %s", c.Subject, algorithm.Name(key))
		}
	}
	const leaf = 3309 + 1200 // a signature of ML-DSA-65, and the rest of a node's certificate
	if size := len(issuing.Raw) + leaf; size > keystore.MaxSentChain {
		t.Errorf("a node would send %d bytes", size)
	}
	o.Algorithm = algorithm.RSA4096
	if _, err := w.CreateRoot(ctx, "default", "large", o); !fault.HasReason(err, "chain-too-large") {
		t.Errorf("with RSA: %v", err)
	}
}
