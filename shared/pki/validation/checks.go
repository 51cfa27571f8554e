package validation

import (
	"crypto"
	"fmt"
	"slices"
	"time"
)

// This file holds the checks of a single certificate. at is its index in the path.

// checkOwn runs the checks that need no other certificate. anchor is set for a trust anchor, whose signature proves
// nothing.
func (s *search) checkOwn(r *report, c *Certificate, at int, anchor bool) {
	if !anchor {
		s.checkAlgorithm(r, c, at)
	}
	s.checkKey(r, c, at)
	s.checkValidity(r, c, at)
	s.checkExtensions(r, c, at)
	s.checkPurpose(r, c, at)
}

func (s *search) checkValidity(r *report, c *Certificate, at int) {
	const name, section = "validity", "RFC 5280, 6.1.3 (a)(2)"
	now := s.query.At
	switch {
	case now.Before(c.NotBefore):
		r.fail(at, name, section, fmt.Sprintf("%s is valid only from %s", c, stamp(c.NotBefore)),
			"wait, or check the clock of the machine that asks")
	case now.After(c.NotAfter):
		r.fail(at, name, section, fmt.Sprintf("%s expired on %s", c, stamp(c.NotAfter)),
			"renew it, or replace it in the chain with the renewed one")
	default:
		r.pass(at, name, section, fmt.Sprintf("valid from %s to %s", stamp(c.NotBefore), stamp(c.NotAfter)))
	}
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") }

// checkAlgorithm checks for broken signature algorithms. RFC 5280 leaves this to the user, but TLS forbids them.
func (s *search) checkAlgorithm(r *report, c *Certificate, at int) {
	const name = "algorithm"
	if c.algorithm.id != c.inner.id || c.algorithm.parameters != c.inner.parameters {
		r.fail(at, name, "RFC 5280, 4.1.1.2",
			fmt.Sprintf("%s names the signature algorithm %s outside and %s inside", c, c.algorithm, c.inner),
			"ask the CA for a new certificate")
		return
	}
	if c.algorithm.hash() == crypto.SHA1 {
		outcome, remedy := Warning, ""
		if s.query.Purpose == Server || s.query.Purpose == Client {
			outcome, remedy = Failed, "have it signed again with SHA-256 or better; Java accepts SHA-1 from private CAs, so the ring may still run"
		}
		r.add(outcome, at, name, "RFC 8446, 4.4.2.4", fmt.Sprintf("%s is signed with SHA-1, which can be forged", c), remedy)
	}
}

func (s *search) checkKey(r *report, c *Certificate, at int) {
	const name = "algorithm"
	const least = 1024 // Java, OpenSSL and Go agree on it
	switch key, bits := c.key.strength(); {
	case bits > 0 && bits < least:
		r.fail(at, name, "NIST SP 800-131A, 3", fmt.Sprintf("the key of %s is too short: %s", c, key), "make a key of 2048 bits or more")
	case bits > 0 && bits < 2*least:
		r.add(Warning, at, name, "NIST SP 800-131A, 3", fmt.Sprintf("the key of %s is short: %s", c, key), "")
	}
}

func (s *search) checkExtensions(r *report, c *Certificate, at int) {
	const name = "extensions"
	before := r.failures
	for _, p := range c.problems {
		r.fail(at, name, "RFC 5280, "+p.section, fmt.Sprintf("%s cannot be processed: %s", c, p.text),
			"ask the CA for a certificate that follows the RFC")
	}
	for _, e := range c.extensions {
		if _, ok := readers[e.id]; e.critical && !ok {
			r.fail(at, name, "RFC 5280, 4.2", fmt.Sprintf("%s has the critical extension %s, which is not known", c, e.id),
				"ask the CA to mark this extension as not critical, or to leave it out")
		}
	}
	if r.failures == before && len(c.extensions) > 0 {
		r.pass(at, name, "RFC 5280, 4.2", "each critical extension is known")
	}
}

// checkPurpose requires the purpose in every certificate that has extendedKeyUsage, CAs included. The target also needs
// a matching keyUsage.
func (s *search) checkPurpose(r *report, c *Certificate, at int) {
	const name = "purpose"
	wanted, bits, bitsText := usageServer, digitalSignature|keyEncipherment|keyAgreement, "digitalSignature, keyEncipherment or keyAgreement"
	switch s.query.Purpose {
	case Server:
	case Client:
		wanted, bits, bitsText = usageClient, digitalSignature|keyAgreement, "digitalSignature or keyAgreement"
	default:
		return
	}
	if c.extUsages != nil && !slices.Contains(c.extUsages, wanted) && !slices.Contains(c.extUsages, usageAny) {
		var has []string
		for _, u := range c.extUsages {
			has = append(has, usageName(u))
		}
		remedy := "issue it with " + usageName(wanted)
		if at > 0 {
			remedy = "use a CA that may issue certificates for " + usageName(wanted)
		}
		r.fail(at, name, "RFC 5280, 4.2.1.12",
			fmt.Sprintf("extKeyUsage of %s does not have %s: it has %v", c, usageName(wanted), has), remedy)
		return
	}
	if at == 0 && c.hasUsage && c.usage&bits == 0 {
		r.fail(at, name, "RFC 5280, 4.2.1.12",
			fmt.Sprintf("keyUsage of %s does not fit %s: it needs %s", c, usageName(wanted), bitsText), "issue it with digitalSignature")
		return
	}
	r.pass(at, name, "RFC 5280, 4.2.1.12", "may be used for "+usageName(wanted))
}

// checkCA checks that a certificate that issues others is a CA.
func (s *search) checkCA(r *report, c *Certificate, at int) {
	const name, section = "ca", "RFC 5280, 6.1.4 (k)"
	switch {
	case c.version < 3:
		r.fail(at, name, section, fmt.Sprintf("%s is a certificate of version %d, which cannot say that it is a CA", c, c.version),
			"trust it directly, or replace it with one of version 3")
	case !c.hasBasic:
		r.fail(at, name, section, fmt.Sprintf("%s is not a CA: it has no basicConstraints", c),
			"use the certificate of the CA that issued the one below")
	case !c.ca:
		r.fail(at, name, section, fmt.Sprintf("%s is not a CA: its basicConstraints say so", c),
			"use the certificate of the CA that issued the one below")
	case c.hasUsage && c.usage&keyCertSign == 0:
		r.fail(at, name, "RFC 5280, 6.1.4 (n)", fmt.Sprintf("%s may not sign certificates: its keyUsage has no keyCertSign", c),
			"use a CA whose key may sign certificates")
	default:
		r.pass(at, name, section, "is a CA and may sign certificates")
	}
}

// checkDepth checks the path length constraint of c. path holds the certificates below c; self-issued ones do not
// count.
func (s *search) checkDepth(r *report, c *Certificate, path []*Certificate) {
	if c.pathLen < 0 || len(path) == 0 {
		return
	}
	below := 0
	for _, p := range path[1:] {
		if !p.selfIssued() {
			below++
		}
	}
	const name, section = "path-length", "RFC 5280, 6.1.4 (l)"
	if below > c.pathLen {
		r.fail(len(path), name, section,
			fmt.Sprintf("%s allows at most %d CAs between itself and the target, and the path has %d", c, c.pathLen, below),
			"issue from a CA that is higher up, or ask for a CA certificate with a greater path length")
		return
	}
	r.pass(len(path), name, section, fmt.Sprintf("allows %d CAs between itself and the target; the path has %d", c.pathLen, below))
}

// checkNames checks the names of a certificate against the constraints of the CAs above it. Self-issued CA certificates
// are exempt.
func (s *search) checkNames(r *report, c *Certificate, at int, above []*Certificate) {
	const name, section = "names", "RFC 5280, 6.1.3 (b), (c)"
	if at > 0 && c.selfIssued() {
		return
	}
	constrained := false
	for _, ca := range above {
		if ca.constraints == nil {
			continue
		}
		constrained = true
		for _, n := range c.constrained() {
			if why := ca.constraints.refuses(n, s.meter.compare); why != "" {
				r.fail(at, name, section, fmt.Sprintf("%s is outside of the name constraints of %s: %s", c, ca, why),
					"issue it with permitted names, or from another CA")
				return
			}
		}
	}
	if constrained {
		r.pass(at, name, section, "its names are within the name constraints above it")
	}
}

// checkSignature verifies the signatures of a certificate with the keys of its issuer.
func (s *search) checkSignature(r *report, c *Certificate, at int, issuer *Certificate, key publicKey) {
	const section = "RFC 5280, 6.1.3 (a)(1)"
	if err := s.signature(c, key); err != nil {
		remedy := "use the certificate of the CA that signed it: another one has the same name"
		if err != errSignature {
			remedy = "use a certificate with an algorithm that is supported"
		}
		r.fail(at, "signature", section, fmt.Sprintf("%s is not signed by %s: %v", c, issuer, err), remedy)
		return
	}
	r.pass(at, "signature", section, fmt.Sprintf("signed by %s with %s", issuer, c.algorithm))
	done, err := s.secondSignature(c, issuer)
	switch {
	case err != nil:
		r.fail(at, "alternative-signature", "ITU-T X.509, 9.8",
			fmt.Sprintf("the second, post-quantum signature of %s does not hold: %v", c, err), distrust(c))
	case done:
		r.pass(at, "alternative-signature", "ITU-T X.509, 9.8", fmt.Sprintf("also signed with the second key of %s", issuer))
	}
}
