package connection

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"testing"
	"time"
)

func TestAnExpiredRootVouchesOnlyForTheRootThatItCrossCertified(t *testing.T) {
	now := time.Now()
	key := func(name string) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32s", name)) }
	sign := func(subject, issuer string, isCA bool, left time.Duration) *x509.Certificate {
		der, err := x509.CreateCertificate(rand.Reader,
			&x509.Certificate{Subject: pkix.Name{CommonName: subject}, NotAfter: now.Add(left), IsCA: isCA, BasicConstraintsValid: true},
			&x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, key(subject).Public(), key(issuer))
		if err != nil {
			t.Fatal(err)
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	type list = []*x509.Certificate
	old, cross := sign("old", "old", true, -time.Hour), sign("new", "old", true, -time.Hour)
	next, other := sign("new", "new", true, time.Hour), sign("other", "other", true, time.Hour)
	if got := successorOfExpired(list{old}, list{other, cross, old, next}, now); got != next {
		t.Errorf("the successor is %v", got)
	}
	for name, c := range map[string]struct{ known, chain list }{
		"a known root is valid":      {list{old, other}, list{cross, next}},
		"no cross-certificate":       {list{old}, list{old, next}},
		"certified by another root":  {list{old}, list{sign("new", "other", true, time.Hour), next}},
		"certified as a leaf":        {list{old}, list{sign("new", "old", false, -time.Hour), next}},
		"the old root, with new end": {list{old}, list{old, sign("old", "old", true, time.Hour)}},
	} {
		if got := successorOfExpired(c.known, c.chain, now); got != nil {
			t.Errorf("%s: trusts %s", name, got.Subject)
		}
	}
}
