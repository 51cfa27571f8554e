package cli

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// maxChain bounds the signatures that an unverified peer can make csm check.
const maxChain = 16

// pinnedRoots returns the pinned root of a controller's chain, followed by the roots that have succeeded it.
func pinnedRoots(chain []*x509.Certificate, pin []byte, now time.Time) ([]*x509.Certificate, error) {
	chain = chain[:min(len(chain), maxChain)]
	pinned, err := identity.PinnedRoot(chain, pin)
	if err != nil {
		return nil, err
	}
	roots := []*x509.Certificate{pinned}
	for i := 0; i < len(roots) && !namesIssuer(chain[0], roots[i]); i++ {
		for _, next := range chain {
			links := func(cross *x509.Certificate) bool { return certifies(cross, roots[i], next, now) }
			if !slices.ContainsFunc(roots, next.Equal) && slices.ContainsFunc(chain, links) && next.CheckSignatureFrom(next) == nil {
				roots = append(roots, next)
			}
		}
	}
	return roots, nil
}

// certifies reports whether root has signed cross for the key of next (RFC 4210, 4.4). A cross-certificate that lasted as
// long as its signer names a successor, and counts even after both have expired. One for a predecessor expires as usual.
func certifies(cross, root, next *x509.Certificate, now time.Time) bool {
	return cross.IsCA && certificate.SameKey(cross.PublicKey, next.PublicKey) &&
		(now.Before(cross.NotAfter) || cross.NotAfter.Equal(root.NotAfter)) && cross.CheckSignatureFrom(root) == nil
}

func namesIssuer(leaf, root *x509.Certificate) bool {
	return bytes.Equal(leaf.AuthorityKeyId, root.SubjectKeyId)
}

// followChain moves the pin to the root that has signed a controller's identity. The handshake must be complete.
func (l *login) followChain(chain []*x509.Certificate, now time.Time) error {
	if l.trust.pin == nil {
		return nil
	}
	roots, err := pinnedRoots(chain, *l.trust.pin.Load(), now)
	if err != nil {
		return nil // the connection is older than the pin
	}
	// During a rotation, some controllers still have the older root. After a rollback, it no longer certifies the pinned one.
	superseded := func(root *x509.Certificate) bool {
		return root.NotAfter.Before(roots[0].NotAfter) &&
			slices.ContainsFunc(chain, func(cross *x509.Certificate) bool { return certifies(cross, root, roots[0], now) })
	}
	return l.movePin(chain[0], slices.DeleteFunc(roots[1:], superseded))
}

// movePin pins the one of the trusted roots that has signed leaf. It updates the stored context if that has the previous pin.
func (l *login) movePin(leaf *x509.Certificate, roots []*x509.Certificate) error {
	signer := slices.IndexFunc(roots, func(r *x509.Certificate) bool { return leaf.CheckSignatureFrom(r) == nil })
	if signer < 0 || l.trust.pin == nil {
		return nil
	}
	sum := sha256.Sum256(roots[signer].Raw)
	pin := sum[:]
	previous := *l.trust.pin.Swap(&pin)
	if bytes.Equal(previous, pin) {
		return nil
	}
	all, err := loadContexts(l.config)
	if i, ok := all.find(l.context.Name); err == nil && ok && strings.EqualFold(all.Contexts[i].CAPin, fmt.Sprintf("sha256:%x", previous)) {
		all.Contexts[i].CAPin = identity.Pin(roots[signer])
		return all.save(l.config)
	}
	return err
}
