package servedchain

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/asn1"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// Validate looks for a valid path from the leaf, chain[0], to one of the roots (RFC 5280, 6). It returns that path, or else
// the one that explains most, with its failed checks. It checks neither revocation nor second signatures.
func Validate(chain, roots []*x509.Certificate, at time.Time, purpose validation.Purpose) (path []*x509.Certificate, failed []validation.Check) {
	target, err := validation.Parse(chain[0].Raw)
	if err != nil {
		return chain[:1], []validation.Check{{Outcome: validation.Failed, Message: err.Error(),
			Remedy: "ask the CA for a certificate that follows RFC 5280"}}
	}

	// Counters bound the work, so it needs no deadline.
	r := validation.Verify(context.Background(), validation.Query{Target: target, Chain: parseAll(chain[1:]), Anchors: parseAll(roots),
		At: at, Purpose: purpose, Revocation: validation.NoRevocation, Alternative: validation.IgnoreAlternative})

	given := slices.Concat(chain, roots)
	for _, c := range r.Path {
		path = append(path, given[slices.IndexFunc(given, func(g *x509.Certificate) bool { return bytes.Equal(g.Raw, c.Raw) })])
	}
	return path, r.Failed()
}

// parseAll leaves out what it cannot read. Validate then reports a missing issuer if the path needs it.
func parseAll(certs []*x509.Certificate) (out []*validation.Certificate) {
	for _, c := range certs {
		if parsed, err := validation.Parse(c.Raw); err == nil {
			out = append(out, parsed)
		}
	}
	return out
}

var oidNameConstraints = asn1.ObjectIdentifier{2, 5, 29, 30}

func hasUnhandledConstraints(c *x509.Certificate) bool {
	return slices.ContainsFunc(c.UnhandledCriticalExtensions, oidNameConstraints.Equal)
}

// ApplyConstraints prepares a chain and its roots for crypto/x509, which refuses any critical constraint on directory names.
// If the chain meets such constraints, the result marks them as handled. Otherwise it is the input.
func ApplyConstraints(chain, roots []*x509.Certificate, at time.Time) (newChain, newRoots []*x509.Certificate) {
	if len(chain) == 0 || !slices.ContainsFunc(slices.Concat(chain, roots), hasUnhandledConstraints) {
		return chain, roots
	}
	path, failed := Validate(chain, roots, at, validation.AnyPurpose)
	if len(failed) > 0 {
		return chain, roots
	}

	mark := func(certs []*x509.Certificate) []*x509.Certificate {
		certs = slices.Clone(certs)
		for i, c := range certs {
			if slices.ContainsFunc(path, c.Equal) {
				handled := *c
				handled.UnhandledCriticalExtensions = slices.DeleteFunc(slices.Clone(c.UnhandledCriticalExtensions), oidNameConstraints.Equal)
				certs[i] = &handled
			}
		}
		return certs
	}
	return mark(chain), mark(roots)
}
