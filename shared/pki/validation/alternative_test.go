package validation_test

import (
	"crypto/rand"
	"crypto/x509"
	"math/big"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// signing generates the keys of a CA. With a second key it is hybrid.
func signing(t *testing.T, first, second algorithm.Key) (s certificate.Signing) {
	t.Helper()
	var err error
	if s.Key, err = algorithm.Generate(first, rand.Reader); err != nil {
		t.Fatal(err)
	}
	if second != "" {
		if s.Alternative, err = algorithm.Generate(second, rand.Reader); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func issue(t *testing.T, template *x509.Certificate, own certificate.Signing, parent *x509.Certificate,
	by certificate.Signing) *x509.Certificate {
	t.Helper()
	serial++
	template.SerialNumber, template.NotBefore, template.NotAfter = big.NewInt(serial), now.Add(-time.Hour), now.Add(time.Hour)
	if own.Alternative != nil {
		second, err := certificate.AlternativeKeyExtension(own.Alternative.Public())
		if err != nil {
			t.Fatal(err)
		}
		template.ExtraExtensions = append(template.ExtraExtensions, second)
	}
	if parent == nil {
		parent, by = template, own
	}
	der, err := certificate.Create(template, parent, own.Key.Public(), by)
	if err != nil {
		t.Fatal(err)
	}
	c, err := certificate.Parse(der)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSecondSignaturesAreDemandedWhereTheIssuerHasSuchAKey(t *testing.T) {
	hybrid := signing(t, algorithm.P384, algorithm.MLDSA65)
	root := issue(t, caTemplate("root"), hybrid, nil, hybrid)
	leafKeys := signing(t, algorithm.P384, "")
	leaf := func(by certificate.Signing) *x509.Certificate {
		return issue(t, &x509.Certificate{DNSNames: []string{"n1.example"}}, leafKeys, root, by)
	}
	forged := leaf(certificate.Signing{Key: hybrid.Key})
	wrong := leaf(certificate.Signing{Key: hybrid.Key, Alternative: signing(t, algorithm.P384, algorithm.MLDSA65).Alternative})
	classical := newRoot(t, "classical")
	for _, x := range []struct {
		what    string
		leaf    *x509.Certificate
		root    *x509.Certificate
		mode    validation.Alternative
		failure string
	}{
		{"both signatures", leaf(hybrid), root, validation.CheckAlternative, ""},
		{"both signatures, required", leaf(hybrid), root, validation.RequireAlternative, ""},
		{"the classical key alone", forged, root, validation.CheckAlternative, "missing"},
		{"the classical key alone, by default", forged, root, "", "missing"},
		{"the classical key alone, as its template says", forged, root, validation.AlternativeOfCAs, ""},
		{"another second key, where only CAs need one", wrong, root, validation.AlternativeOfCAs, "wrong"},
		{"another second key", wrong, root, validation.CheckAlternative, "wrong"},
		{"another second key, ignored", wrong, root, validation.IgnoreAlternative, ""},
		{"a classical CA", classical.leaf(), classical.cert, validation.CheckAlternative, ""},
		{"a classical CA, required", classical.leaf(), classical.cert, validation.RequireAlternative, "no second key"},
	} {
		q := query(t, x.leaf, nil, x.root)
		q.Alternative = x.mode
		if x.failure == "" {
			mustPass(t, x.what, q)
		} else {
			mustFail(t, x.what, q, "alternative-signature", x.failure)
		}
	}
}

func TestPostQuantumCertificatesAreVerified(t *testing.T) {
	for _, k := range []algorithm.Key{algorithm.MLDSA44, algorithm.MLDSA87, algorithm.SLHDSASHA2128f, algorithm.CompositeMLDSA65P384} {
		keys := signing(t, k, "")
		root := issue(t, caTemplate("root"), keys, nil, keys)
		leaf := issue(t, &x509.Certificate{DNSNames: []string{"n1.example"}}, signing(t, algorithm.MLDSA65, ""), root, keys)
		q := query(t, leaf, nil, root)
		mustPass(t, string(k), q)
		broken := *leaf
		broken.Raw = append([]byte{}, leaf.Raw...)
		broken.Raw[len(broken.Raw)-9] ^= 1
		mustFail(t, string(k), query(t, &broken, nil, root), "signature", "does not fit")
	}
}
