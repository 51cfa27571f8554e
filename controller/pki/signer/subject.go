package signer

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxAttributes keeps a subject within the bounds of the protocol.
const maxAttributes = 12

// MaxSubject is the length of a subject's text, in bytes.
const MaxSubject = 1024

// An attributeType is a part of a subject. Its tag is the one that `openssl req` writes, because the policy "match" of
// `openssl ca` compares tags too. The lengths are those of RFC 5280, appendix A.1.
type attributeType struct {
	names     []string
	oid       asn1.ObjectIdentifier
	tag       int
	maxLength int
}

// attributeTypes are in the order of a subject.
var attributeTypes = []attributeType{
	{[]string{"DC"}, asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, asn1.TagIA5String, 63},
	{[]string{"C"}, asn1.ObjectIdentifier{2, 5, 4, 6}, asn1.TagPrintableString, 2},
	{[]string{"ST", "S"}, asn1.ObjectIdentifier{2, 5, 4, 8}, asn1.TagUTF8String, 128},
	{[]string{"L"}, asn1.ObjectIdentifier{2, 5, 4, 7}, asn1.TagUTF8String, 128},
	{[]string{"O"}, asn1.ObjectIdentifier{2, 5, 4, 10}, asn1.TagUTF8String, 64},
	{[]string{"OU"}, asn1.ObjectIdentifier{2, 5, 4, 11}, asn1.TagUTF8String, 64},
	{[]string{"emailAddress", "E"}, asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 1}, asn1.TagIA5String, 255},
}

var commonNameType = attributeType{oid: asn1.ObjectIdentifier{2, 5, 4, 3}, tag: asn1.TagUTF8String}

// Subject is what each request to a CA holds beside the common name.
type Subject []attribute

// attribute has an index of attributeTypes as its kind.
type attribute struct {
	kind  int
	value string
}

var (
	country = regexp.MustCompile(`^[A-Z]{2}$`)
	// slash matches the beginning of an attribute in OpenSSL's -subj.
	slash = regexp.MustCompile(`/\s*(\w+)\s*=`)
	// quoted matches a value with a comma, as OpenSSL and Windows print it.
	quoted = regexp.MustCompile(`=\s*"([^"\\]*)"`)
)

// ParseSubject reads "C=DE,O=Acme" (RFC 4514) or "/C=DE/O=Acme". Attributes of the same type keep their order.
func ParseSubject(text string) (Subject, error) {
	dn, err := ldap.ParseDN(withCommas(strings.TrimSpace(text)))
	if err != nil {
		return nil, errSubject("%.200q is not a subject", text)
	}

	var s Subject
	for _, rdn := range dn.RDNs {
		for _, a := range rdn.Attributes {
			parsed, err := parseAttribute(a.Type, a.Value)
			if err != nil {
				return nil, err
			}
			s = append(s, parsed)
		}
	}

	if len(s) > maxAttributes || len(s.String()) > MaxSubject {
		return nil, errSubject("a subject has at most %d parts and %d bytes", maxAttributes, MaxSubject)
	}
	slices.SortStableFunc(s, func(a, b attribute) int { return a.kind - b.kind })
	return s, nil
}

// withCommas returns the other usual spellings in that of RFC 4514. A plus is text, because no CA wants two values in one part.
func withCommas(text string) string {
	if !strings.HasPrefix(text, "/") {
		text = quoted.ReplaceAllStringFunc(text, func(m string) string { return "=" + ldap.EscapeDN(quoted.FindStringSubmatch(m)[1]) })
		return strings.NewReplacer(`\\`, `\\`, `\+`, `\+`, `+`, `\+`).Replace(text)
	}

	values := slash.Split(strings.TrimSuffix(text, "/"), -1)
	if values[0] != "" {
		return text
	}

	var parts []string
	for i, match := range slash.FindAllStringSubmatch(text, -1) {
		value := strings.ReplaceAll(strings.TrimSpace(values[i+1]), `\/`, "/")
		parts = append(parts, match[1]+"="+ldap.EscapeDN(value))
	}
	return strings.Join(parts, ",")
}

func parseAttribute(name, value string) (attribute, error) {
	isName := func(known string) bool { return strings.EqualFold(known, name) }
	kind := slices.IndexFunc(attributeTypes, func(t attributeType) bool { return slices.ContainsFunc(t.names, isName) })
	switch {
	case isName("CN"):
		return attribute{}, errSubject("the common name is each node's own name").Do("leave CN out")
	case kind < 0:
		return attribute{}, errSubject("a subject cannot have the part %.40q", name)
	}

	t := attributeTypes[kind]
	isASCII := len(value) == utf8.RuneCountInString(value)
	switch {
	case t.tag == asn1.TagPrintableString && !country.MatchString(value):
		return attribute{}, errSubject("the country %.40q is not two capital letters", value)
	case value == "" || utf8.RuneCountInString(value) > t.maxLength:
		return attribute{}, errSubject("%s needs 1 to %d characters", name, t.maxLength)
	case strings.ContainsFunc(value, isUnreadable):
		return attribute{}, errSubject("%s has a control character, or is not UTF-8", name)
	case t.tag == asn1.TagIA5String && !isASCII:
		return attribute{}, errSubject("%s is not ASCII", name)
	}
	return attribute{kind, value}, nil
}

func isUnreadable(c rune) bool { return c == utf8.RuneError || !unicode.IsGraphic(c) }

func errSubject(format string, args ...any) *fault.Error {
	return fault.New(fault.Invalid, "bad-subject", format, args...).
		Do(`write C, ST, L, O, OU, DC or emailAddress, as in 'C=DE,O=Acme\, Inc.,OU=Databases'`)
}

// String returns the spelling that ParseSubject reads back unchanged.
func (s Subject) String() string {
	var parts []string
	for _, a := range s {
		parts = append(parts, attributeTypes[a.kind].names[0]+"="+ldap.EscapeDN(a.value))
	}
	return strings.Join(parts, ",")
}

// Encode returns the subject of a request in DER. It returns nil for an empty Subject, with which a request has only its common name.
func (s Subject) Encode(commonName string) ([]byte, error) {
	if len(s) == 0 {
		return nil, nil
	}

	var name pkix.RDNSequence
	add := func(t attributeType, value string) {
		name = append(name, pkix.RelativeDistinguishedNameSET{{Type: t.oid, Value: asn1.RawValue{Tag: t.tag, Bytes: []byte(value)}}})
	}
	for _, a := range s {
		add(attributeTypes[a.kind], a.value)
	}
	if commonName != "" {
		add(commonNameType, commonName)
	}

	der, err := asn1.Marshal(name)
	if err != nil {
		return nil, fmt.Errorf("encode the subject %s: %w", s, err)
	}
	return der, nil
}
