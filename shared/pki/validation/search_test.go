package validation_test

import (
	"context"
	"crypto/rsa"
	"crypto/x509"
	"fmt"
	"math/big"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// mesh is a number of CAs that all have signed each other.
func mesh(t testing.TB, first *authority, size int) (cas []*authority, crosses []*x509.Certificate) {
	cas = []*authority{first}
	for i := 1; i < size; i++ {
		cas = append(cas, newRoot(t, fmt.Sprint("bridge ", i)))
	}
	for _, a := range cas {
		for _, b := range cas {
			if a != b {
				crosses = append(crosses, a.cross(b))
			}
		}
	}
	return cas, crosses
}

func TestAPathThroughTwoHundredCrossCertificatesNeedsFewSignatures(t *testing.T) {
	root := newRoot(t, "root")
	cas, crosses := mesh(t, root.ca("entry"), 15)
	crosses = append(crosses, cas[0].cert)
	if len(crosses) < 200 {
		t.Fatal(len(crosses))
	}
	r := mustPass(t, "mesh", query(t, cas[14].leaf(), crosses, root.cert))
	if len(r.Path) != 4 || r.Work.Signatures > 10 || r.Work.Steps > 5000 {
		t.Errorf("a path of %d certificates took %+v", len(r.Path), r.Work)
	}
}

func TestAGraphThatLeadsNowhereIsLeftSoon(t *testing.T) {
	root, other := newRoot(t, "root"), newRoot(t, "root")
	// The only certificate that seems to lead out of the mesh was signed by another CA of the same name.
	cas, crosses := mesh(t, other.ca("entry"), 15)
	crosses = append(crosses, cas[0].cert)
	r := mustFail(t, "mesh", query(t, cas[14].leaf(), crosses, root.cert), "signature", "CN=entry is not signed by CN=root")
	if r.Work.Signatures > 150 || r.Work.Steps > 30_000 {
		t.Errorf("%+v", r.Work)
	}
}

func TestTheWorkOnAHostileGraphIsBounded(t *testing.T) {
	root := newRoot(t, "root")
	// Each way out of the mesh is too long for the root, which only the whole path shows.
	entry := root.ca("entry", func(c *x509.Certificate) { c.MaxPathLen, c.MaxPathLenZero = 0, true })
	cas, crosses := mesh(t, entry, 15)
	crosses = append(crosses, entry.cert)
	q := query(t, cas[14].leaf(), crosses, root.cert)
	q.Limits = validation.Work{Steps: 50_000}
	r := mustFail(t, "mesh", q, "work", "too many steps")
	if r.Work.Steps > 50_000 || r.Work.Signatures > 300 || r.Work.Paths > 500 {
		t.Errorf("%+v", r.Work)
	}
}

func TestALongerPathIsFoundWhereShorterOnesAreRevoked(t *testing.T) {
	one, two := newRoot(t, "one"), newRoot(t, "two")
	cas, crosses := mesh(t, one.ca("entry"), 15)
	far := two.ca("far")
	crosses = append(crosses, cas[0].cert, far.cert, far.cross(cas[7]))
	q := query(t, cas[14].leaf(), crosses, one.cert, two.cert)
	q.Revocation, q.CRLs = validation.KnownRevocation, []*validation.CRL{one.list([]*x509.Certificate{cas[0].cert})}
	if r := mustPass(t, "mesh", q); len(r.Path) != 5 || r.Path[4].String() != "CN=two" || r.Work.Paths > 50 {
		t.Errorf("%v took %+v", r.Path, r.Work)
	}
}

func TestAContextEndsTheSearch(t *testing.T) {
	root := newRoot(t, "root")
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r := validation.Verify(ctx, query(t, root.leaf(), nil, root.cert))
	if f := r.Failed(); r.Valid || f[len(f)-1].Name != "work" {
		t.Errorf("%+v", f)
	}
}

func TestAnotherPathIsTakenWhenOneIsInvalid(t *testing.T) {
	good, bad := newRoot(t, "good"), newRoot(t, "bad")
	expired := func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Minute) }
	for what, broken := range map[string]change{
		"expired":     expired,
		"no CA":       func(c *x509.Certificate) { c.IsCA = false },
		"no keyUsage": func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageDigitalSignature },
		"names": func(c *x509.Certificate) {
			c.PermittedDNSDomains, c.PermittedDNSDomainsCritical = []string{"other.example"}, true
		},
		"usage": func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageEmailProtection} },
	} {
		issuing := good.ca("issuing")
		wrong := bad.cross(issuing, broken)
		q := query(t, issuing.leaf(), []*x509.Certificate{wrong, issuing.cert}, bad.cert, good.cert)
		q.Purpose = validation.Server
		if r := mustPass(t, what, q); r.Path[2].String() != "CN=good" {
			t.Errorf("%s: %v", what, r.Path)
		}
		q.Chain = q.Chain[:1]
		if r := validation.Verify(context.Background(), q); r.Valid || len(r.Path) != 3 {
			t.Errorf("%s: valid = %t by %v", what, r.Valid, r.Path)
		}
	}
}

func TestAnAnchorMayBeAnyCertificate(t *testing.T) {
	root := newRoot(t, "root")
	issuing := root.ca("issuing")
	leaf := issuing.leaf()
	mustPass(t, "an issuing CA", query(t, leaf, nil, issuing.cert))
	mustPass(t, "the certificate itself", query(t, leaf, nil, leaf))
	mustFail(t, "another one", query(t, leaf, nil, issuing.leaf()), "issuer", "CN=issuing")
	mustFail(t, "none", query(t, leaf, nil), "issuer", "no trust anchor")
	mustFail(t, "a root that is not trusted", query(t, leaf, []*x509.Certificate{issuing.cert, root.cert}, issuing.leaf()),
		"issuer", "self-signed")
}

func BenchmarkTwoHundredCrossCertificates(b *testing.B) {
	root := newRoot(b, "root")
	cas, crosses := mesh(b, root.ca("entry"), 15)
	q := query(b, cas[14].leaf(), append(crosses, cas[0].cert), root.cert)
	for b.Loop() {
		if r := validation.Verify(context.Background(), q); !r.Valid {
			b.Fatal(r.Failed())
		}
	}
}

// A key of 200,000 bits fits into a certificate, and takes seconds for one signature.
func TestAKeyThatIsTooLongIsNotUsed(t *testing.T) {
	root := newRoot(t, "root")
	modulus := new(big.Int).SetBit(big.NewInt(1), 200_000, 1)
	huge := root.sign(caTemplate("huge"), &rsa.PublicKey{N: modulus, E: 65537})
	parent := *huge
	parent.PublicKey = nil
	leaf := (&authority{t: t, key: newKey(t), cert: &parent}).leaf()
	mustFail(t, "a signature of this key", query(t, leaf, []*x509.Certificate{huge}, root.cert), "signature", "at most 16384 are used")
}
