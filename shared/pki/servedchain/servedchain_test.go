package servedchain_test

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
)

type certs = []*x509.Certificate

func TestAChainEndsWithTheFirstCertificateThatClientsNeed(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	lasting := func(days int) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.NotAfter = now.AddDate(0, 0, days) }
	}

	root, old := signertest.NewRoot(t, "Root", now), signertest.NewRoot(t, "Old", now)
	issuing := root.Below("Issuing", lasting(10))
	leaf := issuing.Sign(&x509.CertificateRequest{PublicKey: signertest.NewKey(t).Public()}, now, lasting(90))
	short, renewed := issuing.Certificate, root.Certify(issuing, nil).Certificate
	endingRoot, cross := root.Certify(root, lasting(5)).Certificate, old.Certify(root, lasting(1)).Certificate
	namesake := root.Below("Issuing", nil).Certificate

	for name, c := range map[string]struct {
		chain, anchors certs
		days           int
	}{
		"only the leaf":                 {certs{leaf}, nil, 90},
		"an intermediate ends":          {certs{leaf, short}, nil, 10},
		"it is renewed":                 {certs{leaf, short, renewed}, certs{root.Certificate}, 90},
		"only the anchors have it":      {certs{leaf}, certs{short}, 10},
		"only they have the renewed":    {certs{leaf, short}, certs{renewed, root.Certificate}, 10},
		"another key has its name":      {certs{leaf, namesake, short}, nil, 10},
		"the root ends":                 {certs{leaf, renewed}, certs{endingRoot}, 5},
		"the root is renewed":           {certs{leaf, renewed, endingRoot}, certs{endingRoot, root.Certificate}, 90},
		"an unneeded cross-certificate": {certs{leaf, renewed, cross}, certs{root.Certificate}, 90},
		"a needed one":                  {certs{leaf, renewed, cross}, certs{old.Certificate}, 1},
	} {
		if got, want := servedchain.End(c.chain, c.anchors), now.AddDate(0, 0, c.days); !got.Equal(want) {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
