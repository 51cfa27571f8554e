package validation

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Alternative says what to do with the second, post-quantum signature that a certificate may carry in extensions (ITU-T
// X.509 (10/2019), 9.8).
type Alternative string

// How second signatures are checked.
const (
	// CheckAlternative requires a valid second signature from each issuer that has a second key. It is the default.
	CheckAlternative Alternative = "check"
	// RequireAlternative also demands that each issuer has a second key.
	RequireAlternative Alternative = "require"
	// AlternativeOfCAs is like CheckAlternative, but a leaf may lack the signature, because some templates omit it. The
	// caller must know from the issuer that the leaf is genuine.
	AlternativeOfCAs Alternative = "cas"
	// IgnoreAlternative looks at the first signature alone, as Java, OpenSSL and Go do.
	IgnoreAlternative Alternative = "ignore"
)

// alternativeKey returns c's second key in the form that package certificate reads, and whether c has one.
func (c *Certificate) alternativeKey() (*x509.Certificate, bool) {
	e, ok := c.find(oidAltKey)
	return &x509.Certificate{Extensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 72}, Value: e.value}}}, ok
}

// check verifies the second signature of a certificate or CRL. done is false if there is nothing to check.
func (a Alternative) check(signed []byte, issuer *Certificate) (done bool, err error) {
	key, hybrid := issuer.alternativeKey()
	switch {
	case a == IgnoreAlternative, a != RequireAlternative && !hybrid:
		return false, nil
	case !hybrid:
		return true, fmt.Errorf("%s has no second key", issuer)
	}
	public, err := certificate.AlternativeKey(key)
	if err == nil {
		err = checkLength(public)
	}
	if err != nil {
		return true, fmt.Errorf("the second key of %s cannot be used: %w", issuer, err)
	}
	err = certificate.CheckAlternative(signed, key)
	switch { // reword: these faults name the issuer, but key has no subject
	case fault.HasReason(err, "no-alternative"):
		err = fmt.Errorf("it is missing")
	case fault.HasReason(err, "bad-alternative"):
		err = fmt.Errorf("it is wrong")
	}
	return true, err
}

// classicalLeaf reports whether c is a leaf without a second signature: either forged, or from a template that omits
// it.
func (c *Certificate) classicalLeaf() bool {
	_, signed := c.find(oidAltSignature)
	return !signed && !c.ca
}

// distrust returns the remedy for an invalid second signature.
func distrust(c *Certificate) string {
	remedy := "do not trust it: a certificate that was forged with the classical key alone looks like this"
	if c.classicalLeaf() {
		remedy += ". If `csm certificate get " + c.Fingerprint() +
			"` finds it, its template leaves this signature out: verify it with --alternative cas"
	}
	return remedy
}

// second is the cache key for a second signature: a certificate and its issuer.
type second struct{ of, issuer *Certificate }

type secondResult struct {
	done bool
	err  error
}

// secondSignature verifies the second signature of c and caches the result.
func (s *search) secondSignature(c, issuer *Certificate) (done bool, err error) {
	if s.query.Alternative == AlternativeOfCAs && c.classicalLeaf() {
		return false, nil
	}
	r, known := s.seconds[second{c, issuer}]
	if !known {
		if _, hybrid := issuer.find(oidAltKey); hybrid && !s.meter.signature(len(c.signed)) {
			return true, fmt.Errorf("it was not checked: too many %s", s.meter.over)
		}
		r.done, r.err = s.query.Alternative.check(c.signed, issuer)
		s.seconds[second{c, issuer}] = r
	}
	return r.done, r.err
}
