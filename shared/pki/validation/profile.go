package validation

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// rule is a requirement that RFC 5280 puts on CAs but that path validation does not check. Almost all software accepts
// a certificate that breaks one, so it is only a warning.
type rule struct {
	section string
	text    string
	broken  func(c *Certificate) bool
}

func critical(id oid) func(*Certificate) bool {
	return func(c *Certificate) bool { e, ok := c.find(id); return ok && e.critical }
}

func notCritical(id oid) func(*Certificate) bool {
	return func(c *Certificate) bool { e, ok := c.find(id); return ok && !e.critical }
}

func isCA(c *Certificate) bool { return c.hasBasic && c.ca }

// year2050 is when GeneralizedTime begins (RFC 5280, 4.1.2.5).
const year2050 = 2050

var profile = []rule{
	{"4.1.2.2", "its serial number is not positive", func(c *Certificate) bool {
		return strings.Trim(c.serial, "\x00") == "" || c.serial[0]&0x80 != 0
	}},
	{"4.1.2.2", "its serial number is longer than 20 bytes", func(c *Certificate) bool { return len(c.serial) > 20 }},
	{"4.1.2.4", "its issuer has no name", func(c *Certificate) bool { return c.Issuer.Empty() }},
	{"4.1.2.5", "a date before 2050 is not written as UTCTime, or a later one is", func(c *Certificate) bool {
		return c.generalized[0] != (c.NotBefore.Year() >= year2050) || c.generalized[1] != (c.NotAfter.Year() >= year2050)
	}},
	{"4.1.2.6", "it is a CA without a subject", func(c *Certificate) bool { return isCA(c) && c.Subject.Empty() }},
	{"4.1.2.8", "it has unique identifiers", func(c *Certificate) bool { return c.uniqueIDs }},
	{"4.2.1.1", "it has no authorityKeyIdentifier with the key of its issuer", func(c *Certificate) bool {
		return c.issuerKeyID == nil && !c.selfIssued()
	}},
	{"4.2.1.1", "authorityKeyIdentifier does not name a key", func(c *Certificate) bool {
		_, ok := c.find(oidAuthorityKeyID)
		return ok && c.issuerKeyID == nil && c.selfIssued()
	}},
	{"4.2.1.1", "authorityKeyIdentifier is critical", critical(oidAuthorityKeyID)},
	{"4.2.1.1", "authorityKeyIdentifier names the issuer without a serial number, or the other way round",
		func(c *Certificate) bool { return (c.issuerNamed.issuer == nil) != (c.issuerNamed.serial == nil) }},
	{"4.2.1.2", "it is a CA without subjectKeyIdentifier", func(c *Certificate) bool { return isCA(c) && c.keyID == nil }},
	{"4.2.1.2", "subjectKeyIdentifier is critical", critical(oidSubjectKeyID)},
	{"4.2.1.3", "it is a CA without keyUsage", func(c *Certificate) bool { return isCA(c) && !c.hasUsage }},
	{"4.2.1.3", "keyUsage allows nothing", func(c *Certificate) bool { return c.hasUsage && c.usage == 0 }},
	{"4.2.1.5", "it maps policies and is not a CA", func(c *Certificate) bool { return c.mappings != nil && !isCA(c) }},
	{"4.2.1.6", "it has no subject, and subjectAltName is not critical", func(c *Certificate) bool {
		e, ok := c.find(oidSubjectAltName)
		return c.Subject.Empty() && (!ok || !e.critical)
	}},
	{"4.2.1.6", "a DNS name is not written as one", func(c *Certificate) bool {
		for _, n := range c.names {
			_, err := hostName(strings.TrimPrefix(n.text, "*."))
			_, address := netip.ParseAddr(n.text)
			if n.kind == dnsName && (err != nil || address == nil) {
				return true
			}
		}
		return false
	}},
	{"4.2.1.6", "an e-mail address is not written as one", func(c *Certificate) bool {
		return slices.ContainsFunc(c.names, func(n generalName) bool {
			_, _, err := splitMailbox(n.text)
			return n.kind == rfc822Name && err != nil
		})
	}},
	{"4.2.1.9", "it is a CA, and basicConstraints is not critical", func(c *Certificate) bool {
		return isCA(c) && notCritical(oidBasicConstraints)(c)
	}},
	{"4.2.1.9", "it is not a CA, and keyUsage has keyCertSign", func(c *Certificate) bool { return !isCA(c) && c.usage&keyCertSign != 0 }},
	{"4.2.1.9", "it has a path length, and may not sign certificates", func(c *Certificate) bool {
		return c.pathLen >= 0 && (!c.ca || c.hasUsage && c.usage&keyCertSign == 0)
	}},
	{"4.2.1.10", "it has name constraints and is not a CA", func(c *Certificate) bool { return c.constraints != nil && !isCA(c) }},
	{"4.2.1.10", "nameConstraints is not critical", notCritical(oidNameConstraints)},
	{"4.2.1.10", "a constraint on DNS names begins with a dot", func(c *Certificate) bool {
		if c.constraints == nil {
			return false
		}
		for _, n := range append(c.constraints.permitted[:len(c.constraints.permitted):len(c.constraints.permitted)],
			c.constraints.excluded...) {
			if n.kind == dnsName && strings.HasPrefix(n.text, ".") {
				return true
			}
		}
		return false
	}},
	{"4.2.1.11", "policyConstraints is not critical", notCritical(oidPolicyLimits)},
	{"4.2.1.14", "inhibitAnyPolicy is not critical", notCritical(oidInhibitAny)},
	{"4.2.1.15", "freshestCRL is critical", critical(oidFreshestCRL)},
	{"4.2.2.1", "authorityInfoAccess is critical", critical(oidAuthorityInfo)},
	{"4.2.2.2", "subjectInfoAccess is critical", critical(oidSubjectInfo)},
}

// checkProfile reports the rules that a certificate breaks. A version 1 or 2 certificate breaks most of them, so it
// gets a single finding.
func (s *search) checkProfile(r *report, c *Certificate, at int, path []*Certificate) {
	outcome, remedy := Warning, ""
	if s.query.Strict {
		outcome, remedy = Failed, "ask its CA for a certificate that follows the profile, or verify without it: path validation does not need this rule"
	}
	if c.version < 3 {
		r.add(outcome, at, "profile", "RFC 5280, 4.1.2.1",
			fmt.Sprintf("%s is a certificate of version %d, without extensions", c, c.version), remedy)
		return
	}
	for _, p := range profile {
		if p.broken(c) {
			r.add(outcome, at, "profile", "RFC 5280, "+p.section, fmt.Sprintf("%s breaks a rule for CAs: %s", c, p.text), remedy)
		}
	}
	if at+1 < len(path) && c.issuerKeyID != nil && path[at+1].keyID != nil && !bytes.Equal(c.issuerKeyID, path[at+1].keyID) {
		r.add(outcome, at, "profile", "RFC 5280, 4.2.1.1",
			fmt.Sprintf("%s names another key of its issuer than the one that signed it", c), remedy)
	}
	if at+1 < len(path) && !c.issuerNamed.matches(path[at+1]) { // RFC 5280 lets the path pass, so Strict does too
		r.add(Warning, at, "profile", "RFC 5280, 4.2.1.1", fmt.Sprintf("authorityKeyIdentifier of %s names another certificate of %s "+
			"by issuer and serial number: OpenSSL refuses this path", c, path[at+1]),
			"have it issued again with only the key identifier in authorityKeyIdentifier, or trust the certificate that it names")
	}
}

// unusual returns the first rule for CAs that a CRL breaks (RFC 5280, 5.1 and 5.2), or "".
func (l *CRL) unusual() string {
	point, scoped := findExtension(l.extensions, oidIssuingPoint)
	number, _ := findExtension(l.extensions, oidCRLNumber)
	switch {
	case l.version != 1:
		return "it is not of version 2"
	case l.NextUpdate.IsZero():
		return "it does not say when the next one is due"
	case l.keyID == nil:
		return "it has no authorityKeyIdentifier"
	case l.number == "":
		return "it has no number"
	case len(l.number) > 20 || number.critical:
		return "its number is too long, or critical"
	case scoped && !point.critical:
		return "issuingDistributionPoint is not critical"
	}
	return ""
}
