package issuance

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
	"strings"
	"unicode/utf8"
)

var (
	oidCommonName   = asn1.ObjectIdentifier{2, 5, 4, 3}
	oidCountry      = asn1.ObjectIdentifier{2, 5, 4, 6}
	oidOrganization = asn1.ObjectIdentifier{2, 5, 4, 10}
)

// subjectLengths lists the attributes that a request may put into the subject, with the maximum characters of each (RFC
// 5280, A.1).
var subjectLengths = []struct {
	id   asn1.ObjectIdentifier
	most int
}{{oidCommonName, maxCommonName}, {oidCountry, 2}, {asn1.ObjectIdentifier{2, 5, 4, 7}, 128}, {asn1.ObjectIdentifier{2, 5, 4, 8}, 128},
	{oidOrganization, 64}, {asn1.ObjectIdentifier{2, 5, 4, 11}, 64}}

// maxSubject limits the attributes in a subject.
const maxSubject = 12

// subjectOf keeps the attributes that a request asks for, in their order, because servers map them to roles. commonName
// replaces the requested one. The organisation defaults to the tenant.
func subjectOf(asked []pkix.AttributeTypeAndValue, commonName, tenant string) pkix.Name {
	out := pkix.Name{CommonName: commonName}
	var kept []pkix.AttributeTypeAndValue
	organised, named := false, commonName == ""
	for _, a := range asked {
		if a.Type.Equal(oidCommonName) {
			if !named {
				kept, named = append(kept, pkix.AttributeTypeAndValue{Type: a.Type, Value: commonName}), true
			}
			continue
		}
		if len(kept) < maxSubject && isValidAttribute(a) {
			kept = append(kept, a)
			organised = organised || a.Type.Equal(oidOrganization)
		}
	}
	if !organised {
		out.Organization = []string{tenant}
	}
	if slices.ContainsFunc(kept, func(a pkix.AttributeTypeAndValue) bool { return !a.Type.Equal(oidCommonName) }) {
		out.ExtraNames = kept
	}
	return out
}

func isValidAttribute(a pkix.AttributeTypeAndValue) bool {
	text, ok := a.Value.(string)
	if !ok || text == "" || !utf8.ValidString(text) ||
		strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c == 0x7f || c == utf8.RuneError }) {
		return false
	}
	for _, l := range subjectLengths {
		if l.id.Equal(a.Type) {
			return utf8.RuneCountInString(text) <= l.most && (l.most != 2 || len(text) == 2)
		}
	}
	return false
}
