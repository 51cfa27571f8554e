package validation_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net"
	"net/url"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// some takes each text with a probability.
func some(r *rand.Rand, p float64, from ...string) (out []string) {
	for _, s := range from {
		if r.Float64() < p {
			out = append(out, s)
		}
	}
	return out
}

// limit gives a CA limits at random.
func limit(r *rand.Rand, c *x509.Certificate) {
	networks := func(p float64) (out []*net.IPNet) {
		for _, s := range some(r, p, "10.0.0.0/8", "10.1.0.0/16", "0.0.0.0/0", "fd00::/8", "10.1.1.1/32") {
			_, n, _ := net.ParseCIDR(s)
			out = append(out, n)
		}
		return out
	}
	hosts, mail, uris := []string{"a.example", "example", "b.a.example", ".example", ".a.example"}, []string{"ada@a.example",
		".example", "bob@example"}, []string{".a.example", ".example"}
	c.PermittedDNSDomainsCritical = true
	c.PermittedDNSDomains, c.ExcludedDNSDomains = some(r, .15, hosts...), some(r, .05, hosts...)
	c.PermittedEmailAddresses, c.ExcludedEmailAddresses = some(r, .15, mail...), some(r, .05, mail...)
	c.PermittedURIDomains, c.ExcludedURIDomains = some(r, .15, uris...), some(r, .05, uris...)
	c.PermittedIPRanges, c.ExcludedIPRanges = networks(.15), networks(.05)
	if r.Float64() < .3 {
		c.MaxPathLen = r.IntN(3)
		c.MaxPathLenZero = c.MaxPathLen == 0
	}
	c.ExtKeyUsage = [][]x509.ExtKeyUsage{nil, nil, nil, {x509.ExtKeyUsageServerAuth}, {x509.ExtKeyUsageAny},
		{x509.ExtKeyUsageClientAuth}, {x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}}[r.IntN(7)]
}

// crypto/x509 is an independent implementation. The test avoids the cases in which it departs from the RFC: it counts
// self-issued CAs in path lengths, and treats a host in an e-mail or URI constraint as a domain.
func TestGoAgreesAboutChainsAtRandom(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	valid := 0
	const chains = 400
	for n := range chains {
		root := newRoot(t, "root", func(c *x509.Certificate) {
			if r.Float64() < .2 {
				limit(r, c)
			}
		})
		above, between := root, []*x509.Certificate(nil)
		for i := range r.IntN(4) {
			above = above.ca(fmt.Sprint("ca ", i), func(c *x509.Certificate) {
				if r.Float64() < .4 {
					limit(r, c)
				}
			})
			between = append(between, above.cert)
		}
		leaf := above.leaf(func(c *x509.Certificate) {
			c.DNSNames = some(r, .25, "a.example", "x.a.example", "*.a.example", "*.example", "example", "other.org")
			c.EmailAddresses = some(r, .15, "ada@a.example", "Ada@a.example", "bob@example", "eve@x.a.example")
			for _, s := range some(r, .15, "https://a.example/x", "spiffe://example/y", "https://x.a.example:99/") {
				u, _ := url.Parse(s)
				c.URIs = append(c.URIs, u)
			}
			for _, s := range some(r, .15, "10.1.1.1", "10.2.2.2", "fd00::1", "192.168.1.1") {
				c.IPAddresses = append(c.IPAddresses, net.ParseIP(s))
			}
		})
		err := certificate.VerifyChain(leaf, between, []*x509.Certificate{root.cert}, now, x509.ExtKeyUsageServerAuth)
		q := query(t, leaf, between, root.cert)
		q.Purpose = validation.Server
		ours := validation.Verify(context.Background(), q)
		if ours.Valid != (err == nil) {
			t.Errorf("chain %d: Go says %v, we say %v", n, err, ours.Failed())
		}
		if ours.Valid {
			valid++
		}
	}
	if valid < chains/4 || valid > chains*3/4 {
		t.Errorf("%d of %d chains are valid: the test says little", valid, chains)
	}
}
