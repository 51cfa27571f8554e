package inspect

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"math/big"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Extension is a decoded extension: one value a line.
type Extension struct {
	Name     string   `json:"name,omitempty"`
	OID      string   `json:"oid"`
	Critical bool     `json:"critical,omitempty"`
	Values   []string `json:"values,omitempty"`
}

// decoder gives the lines of an extension; nil when it is malformed.
type decoder func(cryptobyte.String) []string

var oidAlternativeAlgorithm = asn1.ObjectIdentifier{2, 5, 29, 73}

// known extensions (RFC 5280, 4.2 and 5; RFC 7633; RFC 6962; X.509, 9.8).
var known = map[string]struct {
	name   string
	decode decoder
}{
	"2.5.29.14":                {"subjectKeyIdentifier", octetsLine},
	"2.5.29.15":                {"keyUsage", keyUsageLine},
	"2.5.29.17":                {"subjectAltName", namesLines},
	"2.5.29.18":                {"issuerAltName", namesLines},
	"2.5.29.19":                {"basicConstraints", basicLine},
	"2.5.29.20":                {"cRLNumber", integerLine},
	"2.5.29.27":                {"deltaCRLIndicator", integerLine},
	"2.5.29.28":                {"issuingDistributionPoint", func(in cryptobyte.String) []string { return urlsWithin(in) }},
	"2.5.29.30":                {"nameConstraints", constraintLines},
	"2.5.29.31":                {"cRLDistributionPoints", urlsWithin},
	"2.5.29.32":                {"certificatePolicies", firstOIDs},
	"2.5.29.35":                {"authorityKeyIdentifier", authorityLine},
	"2.5.29.37":                {"extendedKeyUsage", usageLines},
	"2.5.29.46":                {"freshestCRL", urlsWithin},
	"2.5.29.54":                {"inhibitAnyPolicy", integerLine},
	"2.5.29.72":                {"subjectAltPublicKeyInfo", secondKeyLine},
	"2.5.29.73":                {"altSignatureAlgorithm", algorithmLine},
	"2.5.29.74":                {"altSignatureValue", sizeLine},
	"1.3.6.1.5.5.7.1.1":        {"authorityInfoAccess", accessLines},
	"1.3.6.1.5.5.7.1.11":       {"subjectInfoAccess", accessLines},
	"1.3.6.1.5.5.7.1.24":       {"tlsFeature", nil},
	"1.3.6.1.5.5.7.48.1.5":     {"ocspNoCheck", func(cryptobyte.String) []string { return []string{} }},
	"1.3.6.1.4.1.11129.2.4.2":  {"signedCertificateTimestamps", sizeLine},
	"2.16.840.1.113730.1.13":   {"netscapeComment", textLine},
	"2.16.840.1.114027.80.6.1": {"deltaCertificateDescriptor", sizeLine},
	"1.3.6.1.5.5.7.1.36":       {"relatedCertificate", sizeLine},
}

func extensions(all []pkix.Extension) []Extension {
	out := make([]Extension, 0, len(all))
	for _, e := range all {
		x := Extension{OID: e.Id.String(), Critical: e.Critical}
		k, named := known[x.OID]
		if x.Name = k.name; named && k.decode != nil {
			x.Values = k.decode(e.Value)
		}
		if x.Values == nil {
			x.Values = []string{hexOf(e.Value)}
		}
		out = append(out, x)
	}
	return out
}

// hexOf formats bytes in hex, truncating long values.
func hexOf(b []byte) string {
	if len(b) > 64 {
		return fmt.Sprintf("%s... (%d bytes)", hex.EncodeToString(b[:32]), len(b))
	}
	return hex.EncodeToString(b)
}

func octetsLine(in cryptobyte.String) []string {
	var b cryptobyte.String
	if !in.ReadASN1(&b, cbasn1.OCTET_STRING) {
		return nil
	}
	return []string{hexOf(b)}
}

func keyUsageLine(in cryptobyte.String) []string {
	var bits asn1.BitString
	if !in.ReadASN1BitString(&bits) {
		return nil
	}
	var u x509.KeyUsage
	for i := range 9 {
		u |= x509.KeyUsage(bits.At(i)) << i
	}
	return certificate.KeyUsageNames(u)
}

func basicLine(in cryptobyte.String) []string {
	var body cryptobyte.String
	ca, length := false, -1
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || body.PeekASN1Tag(cbasn1.BOOLEAN) && !body.ReadASN1Boolean(&ca) ||
		!body.Empty() && !body.ReadASN1Integer(&length) {
		return nil
	}
	out := []string{"CA:" + strings.ToUpper(fmt.Sprint(ca))}
	if length >= 0 {
		out = append(out, fmt.Sprint("pathLength:", length))
	}
	return out
}

func integerLine(in cryptobyte.String) []string {
	n := new(big.Int)
	if !in.ReadASN1Integer(n) || n.BitLen() > 256 {
		return nil
	}
	return []string{n.String()}
}

func authorityLine(in cryptobyte.String) []string {
	var body, id cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) {
		return nil
	}
	if !body.PeekASN1Tag(cbasn1.Tag(0).ContextSpecific()) {
		return []string{"by issuer and serial number"}
	}
	body.ReadASN1(&id, cbasn1.Tag(0).ContextSpecific())
	return []string{hexOf(id)}
}

func usageLines(in cryptobyte.String) []string {
	var ids []asn1.ObjectIdentifier
	if _, err := asn1.Unmarshal(in, &ids); err != nil {
		return nil
	}
	out := []string{}
	for _, id := range ids {
		name := id.String()
		if u, ok := usages[name]; ok {
			name = u
		}
		out = append(out, name)
	}
	return out
}

var usages = map[string]string{"2.5.29.37.0": "any", "1.3.6.1.5.5.7.3.1": "serverAuth", "1.3.6.1.5.5.7.3.2": "clientAuth",
	"1.3.6.1.5.5.7.3.3": "codeSigning",
	"1.3.6.1.5.5.7.3.4": "emailProtection", "1.3.6.1.5.5.7.3.8": "timeStamping", "1.3.6.1.5.5.7.3.9": "ocspSigning",
	"1.3.6.1.4.1.311.20.2.2": "smartcardLogon"}

// firstOIDs returns the leading object identifier of each element of a sequence.
func firstOIDs(in cryptobyte.String) []string {
	var list, one cryptobyte.String
	if !in.ReadASN1(&list, cbasn1.SEQUENCE) {
		return nil
	}
	out := []string{}
	for !list.Empty() {
		var id asn1.ObjectIdentifier
		if !list.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1ObjectIdentifier(&id) {
			return nil
		}
		out = append(out, id.String())
	}
	return out
}

func accessLines(in cryptobyte.String) []string {
	var list, one cryptobyte.String
	if !in.ReadASN1(&list, cbasn1.SEQUENCE) {
		return nil
	}
	out := []string{}
	for !list.Empty() {
		var id asn1.ObjectIdentifier
		if !list.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1ObjectIdentifier(&id) {
			return nil
		}
		how := map[string]string{"1.3.6.1.5.5.7.48.1": "OCSP", "1.3.6.1.5.5.7.48.2": "CA issuers"}[id.String()]
		if how == "" {
			how = id.String()
		}
		out = append(out, how+" "+generalName(&one))
	}
	return out
}

func secondKeyLine(in cryptobyte.String) []string {
	pub, err := certificate.ParsePublicKey(in)
	if err != nil {
		return nil
	}
	return []string{algorithm.Name(pub)}
}

func algorithmLine(in cryptobyte.String) []string {
	var id pkix.AlgorithmIdentifier
	if _, err := asn1.Unmarshal(in, &id); err != nil {
		return nil
	}
	return []string{algorithmName(id.Algorithm)}
}

func sizeLine(in cryptobyte.String) []string { return []string{fmt.Sprintf("%d bytes", len(in))} }

func textLine(in cryptobyte.String) []string {
	var text cryptobyte.String
	var tag cbasn1.Tag
	if !in.ReadAnyASN1(&text, &tag) {
		return nil
	}
	return []string{string(text[:min(len(text), 500)])}
}

var reasons = []string{"", "keyCompromise", "cACompromise", "affiliationChanged", "superseded", "cessationOfOperation",
	"certificateHold", "", "removeFromCRL", "privilegeWithdrawn", "aACompromise"}

func reasonName(code int) string {
	if code < 0 || code >= len(reasons) {
		return fmt.Sprint(code)
	}
	return reasons[code]
}
