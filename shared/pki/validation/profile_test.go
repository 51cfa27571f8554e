package validation_test

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

func extension(last int, critical bool, value []byte) change {
	return func(c *x509.Certificate) {
		c.ExtraExtensions = append(c.ExtraExtensions,
			pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, last}, Critical: critical, Value: value})
	}
}

// A certificate that breaks a rule for CAs is valid with a warning, and invalid with Strict.
func TestRulesForCAsAreWarningsUnlessStrict(t *testing.T) {
	root := newRoot(t, "root")
	ca := []byte{0x30, 3, 1, 1, 0xff}
	for section, certs := range map[string][][]byte{
		"":                  {root.rawLeaf()},
		"RFC 5280, 4.1.2.2": {root.rawLeaf(func(c *x509.Certificate) { c.SerialNumber = new(big.Int).Lsh(big.NewInt(1), 160) })},
		"RFC 5280, 4.2.1.1": {root.rawLeaf(extension(35, true, sequence([]byte{0x80, 1, 7})))},
		"RFC 5280, 4.2.1.2": {root.rawLeaf(extension(14, true, []byte{4, 1, 7}))},
		"RFC 5280, 4.2.1.3": {root.rawLeaf(func(c *x509.Certificate) { c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, 0 })},
		"RFC 5280, 4.2.1.6": {root.rawLeaf(extension(17, false, sequence([]byte{0x82, 2, 'a', '.'})))},
		"RFC 5280, 4.2.1.9": {root.rawLeaf(extension(19, false, ca)),
			root.rawLeaf(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageCertSign })},
		"RFC 5280, 4.2.1.10": {root.rawLeaf(func(c *x509.Certificate) {
			c.PermittedDNSDomains, c.PermittedDNSDomainsCritical = []string{"example"}, true
		})},
		"RFC 5280, 4.2.1.11": {root.rawLeaf(extension(36, false, sequence([]byte{0x80, 1, 5})))},
		"RFC 5280, 4.2.1.14": {root.rawLeaf(extension(54, false, []byte{2, 1, 5}))},
	} {
		for _, c := range certs {
			q := query(t, root.cert, nil, root.cert)
			q.Target = read(t, c)
			r := mustPass(t, section, q)
			warned := false
			for _, check := range r.Checks {
				warned = warned || check.Outcome == validation.Warning && check.Section == section
				if section == "" && check.Outcome == validation.Warning {
					t.Errorf("a good certificate: %+v", check)
				}
			}
			q.Strict = true
			if section == "" {
				mustPass(t, "a good certificate", q)
				continue
			}
			if !warned {
				t.Errorf("%s: no warning", section)
			}
			if r := validation.Verify(context.Background(), q); r.Valid || r.Failed()[0].Name != "profile" {
				t.Errorf("%s: %+v", section, r.Failed())
			}
		}
	}
}

func TestDamagedCertificatesAreNeverValid(t *testing.T) {
	root := newRoot(t, "root")
	for what, x := range map[string]struct {
		change  change
		section string
	}{
		"a constraint that is a URL": {extension(30, true,
			sequence(tagged(1, sequence(sequence([]byte{0x86, 11}, []byte("https://a.b")))))), "RFC 5280, 4.2.1.10"},
		"a wildcard in a constraint": {extension(30, true, sequence(tagged(1, sequence(sequence([]byte{0x82, 5}, []byte("*.a.b")))))),
			"RFC 5280, 4.2.1.10"},
		"constraints without any": {extension(30, true, sequence()), "RFC 5280, 4.2.1.10"},
		"a constraint with a minimum": {extension(30, true, sequence(tagged(1, sequence(sequence([]byte{0x82, 1, 'a', 0x80, 1, 1}))))),
			"RFC 5280, 4.2.1.10"},
		"no name in subjectAltName": {extension(17, false, sequence()), "RFC 5280, 4.2.1.6"},
		"an address of three bytes": {extension(17, false, sequence([]byte{0x87, 3, 1, 2, 3})), "RFC 5280, 4.2.1.6"},
		"a policy that is there twice": {extension(32, false, sequence(sequence([]byte{6, 1, 42}), sequence([]byte{6, 1, 42}))),
			"RFC 5280, 4.2.1.4"},
		"a negative path length": {extension(19, true, sequence([]byte{1, 1, 0xff, 2, 1, 0x80})), "RFC 5280, 4.2.1.9"},
		"an empty extKeyUsage":   {extension(37, false, sequence()), "RFC 5280, 4.2.1.12"},
	} {
		q := query(t, root.cert, nil, root.cert)
		q.Target = read(t, root.rawLeaf(x.change))
		if r := mustFail(t, what, q, "extensions", "cannot be processed"); r.Failed()[0].Section != x.section {
			t.Errorf("%s: %s", what, r.Failed()[0].Section)
		}
	}
}

func TestACertificateIsValidThroughItsLastSecond(t *testing.T) {
	root := newRoot(t, "Root")
	leaf := root.leaf()
	q := query(t, leaf, nil, root.cert)
	q.At = leaf.NotAfter.Add(time.Second - 1)
	mustPass(t, "within the last second", q)
	q.At = leaf.NotAfter.Add(time.Second)
	mustFail(t, "after it", q, "validity", "expired")
	q.At = leaf.NotBefore.Add(-1)
	mustFail(t, "before the first second", q, "validity", "valid only from")
}

func TestAnAddressWithTwoAtSignsBreaksTheProfile(t *testing.T) {
	root := newRoot(t, "Root")
	q := query(t, root.leaf(func(c *x509.Certificate) { c.EmailAddresses = []string{"bob@a.example@b.example"} }), nil, root.cert)
	mustPass(t, "without constraints", q)
	q.Strict = true
	mustFail(t, "strictly", q, "profile", "e-mail address")
}
