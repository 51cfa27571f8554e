package validation

import (
	"crypto/x509"
	"encoding/hex"
)

// oid is an object identifier as its content octets in DER. Arcs may be larger than an int: 2.25 carries UUIDs.
type oid string

func (o oid) String() string {
	var id x509.OID
	if err := id.UnmarshalBinary([]byte(o)); err != nil {
		return hex.EncodeToString([]byte(o))
	}
	return id.String()
}

// parseOID reads the dotted form.
func parseOID(s string) (oid, error) {
	id, err := x509.ParseOID(s)
	if err != nil {
		return "", err
	}
	b, err := id.MarshalBinary()
	return oid(b), err
}

// IsPolicy says whether a text can name a certificate policy: an object identifier in dotted form.
func IsPolicy(s string) bool { _, err := parseOID(s); return err == nil }

// known is parseOID for the constants of this package.
func known(s string) oid {
	o, err := parseOID(s)
	if err != nil {
		panic("validation: " + s + " is no object identifier")
	}
	return o
}

// Extensions of certificates and CRLs (RFC 5280, 4.2 and 5.2) and of ITU-T X.509 (2019), 9.8.
var (
	oidSubjectKeyID     = known("2.5.29.14")
	oidKeyUsage         = known("2.5.29.15")
	oidSubjectAltName   = known("2.5.29.17")
	oidIssuerAltName    = known("2.5.29.18")
	oidBasicConstraints = known("2.5.29.19")
	oidCRLNumber        = known("2.5.29.20")
	oidReason           = known("2.5.29.21")
	oidInvalidityDate   = known("2.5.29.24")
	oidDeltaIndicator   = known("2.5.29.27")
	oidIssuingPoint     = known("2.5.29.28")
	oidCertIssuer       = known("2.5.29.29")
	oidNameConstraints  = known("2.5.29.30")
	oidCRLPoints        = known("2.5.29.31")
	oidPolicies         = known("2.5.29.32")
	oidMappings         = known("2.5.29.33")
	oidAuthorityKeyID   = known("2.5.29.35")
	oidPolicyLimits     = known("2.5.29.36")
	oidExtKeyUsage      = known("2.5.29.37")
	oidFreshestCRL      = known("2.5.29.46")
	oidInhibitAny       = known("2.5.29.54")
	oidAltKey           = known("2.5.29.72")
	oidAltAlgorithm     = known("2.5.29.73")
	oidAltSignature     = known("2.5.29.74")
	oidAuthorityInfo    = known("1.3.6.1.5.5.7.1.1")
	oidSubjectInfo      = known("1.3.6.1.5.5.7.1.11")
	oidOCSPNoCheck      = known("1.3.6.1.5.5.7.48.1.5")
)

// Extended key usages and policies.
var (
	usageAny    = known("2.5.29.37.0")
	usageServer = known("1.3.6.1.5.5.7.3.1")
	usageClient = known("1.3.6.1.5.5.7.3.2")
	usageOCSP   = known("1.3.6.1.5.5.7.3.9")
	anyPolicy   = known("2.5.29.32.0")
)

var usageNames = map[oid]string{
	usageAny: "anyExtendedKeyUsage", usageServer: "serverAuth", usageClient: "clientAuth", usageOCSP: "OCSPSigning",
	known("1.3.6.1.5.5.7.3.3"): "codeSigning", known("1.3.6.1.5.5.7.3.4"): "emailProtection", known("1.3.6.1.5.5.7.3.8"): "timeStamping",
}

func usageName(o oid) string {
	if n, ok := usageNames[o]; ok {
		return n
	}
	return o.String()
}
