// Package servedchain judges the chain that a port serves, as a client that trusts some roots would.
//
// End is the one source of the date at which a port stops working. Renewals, alerts, metrics and screens all use it.
package servedchain

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// End returns when the first certificate between the leaf, chain[0], and its root expires. It ignores certificates that this
// path does not need. If anchors lack the root, the path ends with the last issuer that is known. End verifies nothing.
func End(chain, anchors []*x509.Certificate) time.Time {
	roots := slices.DeleteFunc(slices.Clone(anchors), func(c *x509.Certificate) bool { return !certificate.SelfIssued(c) })

	c, end := chain[0], chain[0].NotAfter
	for range certificate.MaxChain {
		if isIssuedBy(c, c) {
			break
		}

		// A served intermediate precedes one among the anchors, which other clients may lack.
		var above *x509.Certificate
		for _, pool := range [][]*x509.Certificate{roots, chain[1:], anchors} {
			if above == nil {
				above = lastingIssuer(c, pool)
			}
		}
		if above == nil {
			break
		}
		if c = above; c.NotAfter.Before(end) {
			end = c.NotAfter
		}
	}
	return end
}

func lastingIssuer(c *x509.Certificate, pool []*x509.Certificate) (best *x509.Certificate) {
	for _, above := range pool {
		if isIssuedBy(c, above) && (best == nil || above.NotAfter.After(best.NotAfter)) {
			best = above
		}
	}
	return best
}

// isIssuedBy checks the signature only without key IDs, because that costs a thousand times more.
func isIssuedBy(c, above *x509.Certificate) bool {
	if len(c.AuthorityKeyId) == 0 || len(above.SubjectKeyId) == 0 {
		return certificate.SignedBy(c, above)
	}
	return bytes.Equal(c.RawIssuer, above.RawSubject) && bytes.Equal(c.AuthorityKeyId, above.SubjectKeyId)
}
