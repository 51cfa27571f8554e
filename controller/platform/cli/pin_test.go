package cli

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"slices"
	"testing"
	"time"
)

func TestAPinLeadsOnlyToRootsThatItsRootHasCertified(t *testing.T) {
	year := func(n int) time.Time { return time.Date(n, 1, 1, 0, 0, 0, 0, time.UTC) }
	keys := map[string]ed25519.PrivateKey{}
	sign := func(subject, issuer string, until int) *x509.Certificate {
		if keys[subject] == nil {
			_, keys[subject], _ = ed25519.GenerateKey(rand.Reader)
		}
		template := func(name string) *x509.Certificate {
			return &x509.Certificate{Subject: pkix.Name{CommonName: name}, SubjectKeyId: []byte(name), NotAfter: year(until),
				IsCA: name != "leaf", BasicConstraintsValid: true}
		}
		der, err := x509.CreateCertificate(rand.Reader, template(subject), template(issuer), keys[subject].Public(), keys[issuer])
		if err != nil {
			t.Fatal(err)
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	a, b, c := sign("a", "a", 2040), sign("b", "b", 2055), sign("c", "c", 2070)
	type chain = []*x509.Certificate
	for name, test := range map[string]struct {
		pinned, signer *x509.Certificate
		others         chain
		now            int
		trusted        bool
	}{
		"a successor":                     {a, b, chain{sign("b", "a", 2040)}, 2039, true},
		"two successors of expired roots": {a, c, chain{sign("c", "b", 2055), b, sign("b", "a", 2040)}, 2060, true},
		"a rollback":                      {b, a, chain{sign("a", "b", 2040)}, 2039, true},
		"an expired predecessor":          {b, sign("a", "a", 2099), chain{sign("a", "b", 2040)}, 2041, false},
		"a missing link":                  {a, c, chain{b, sign("b", "a", 2040)}, 2039, false},
		"a link in the other direction":   {a, b, chain{sign("a", "b", 2040)}, 2039, false},
		"the key of a leaf":               {a, sign("leaf", "leaf", 2099), chain{sign("leaf", "a", 2040)}, 2039, false},
	} {
		pin := sha256.Sum256(test.pinned.Raw)
		sent := append(chain{sign("leaf", test.signer.Subject.CommonName, 2099), test.signer, test.pinned}, test.others...)
		if roots, err := pinnedRoots(sent, pin[:], year(test.now)); err != nil || slices.Contains(roots, test.signer) != test.trusted {
			t.Errorf("%s: want trusted=%t: %v", name, test.trusted, err)
		}
	}
}
