package connection

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"
)

// successorOfExpired returns the root in a controller's chain whose name and key one of the known roots has cross-certified.
// It returns nil unless all known roots have expired. An expired root thus vouches for its successor, and for no identity.
func successorOfExpired(known, chain []*x509.Certificate, now time.Time) *x509.Certificate {
	valid := func(c *x509.Certificate) bool { return !now.After(c.NotAfter) }
	if slices.ContainsFunc(known, valid) {
		return nil
	}
	for _, cross := range chain {
		certifies := func(root *x509.Certificate) bool {
			return !sameHolder(root, cross) && cross.CheckSignatureFrom(root) == nil
		}
		if !cross.IsCA || !slices.ContainsFunc(known, certifies) {
			continue
		}
		for _, next := range chain {
			if valid(next) && sameHolder(next, cross) && next.CheckSignatureFrom(next) == nil {
				return next
			}
		}
	}
	return nil
}

func sameHolder(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubject, b.RawSubject) && bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}
