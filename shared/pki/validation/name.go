package validation

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Name is a distinguished name. Names are compared by their attributes, ignoring string type, case and white space (RFC
// 5280, 7.1). crypto/x509 compares bytes, so it fails if a CA changes from PrintableString to UTF8String.
type Name struct {
	raw  string
	rdns []string // each RDN in canonical form
	form string   // the whole name in canonical form
	text string
	mail []string // emailAddress values, to which e-mail constraints apply
}

// String is the name as RFC 4514 writes it, the most specific part first.
func (n Name) String() string { return n.text }

// Empty says whether the name has no part.
func (n Name) Empty() bool { return len(n.rdns) == 0 }

func (n Name) equal(o Name) bool { return n.form == o.form }

// with returns the name extended by one RDN.
func (n Name) with(rdn cryptobyte.String) (Name, bool) {
	var texts []string
	out := Name{rdns: slices.Clone(n.rdns)}
	ok := out.add(rdn, &texts)
	out.text = strings.Trim(strings.Join(texts, "")+","+n.text, ",")
	return out, ok
}

// within says whether the name is in the subtree below base (RFC 5280, 4.2.1.10).
func (n Name) within(base Name) bool {
	return len(n.rdns) >= len(base.rdns) && slices.Equal(n.rdns[:len(base.rdns)], base.rdns)
}

var attributeNames = map[oid]string{
	known("2.5.4.3"): "CN", known("2.5.4.4"): "SN", known("2.5.4.5"): "serialNumber", known("2.5.4.6"): "C",
	known("2.5.4.7"): "L", known("2.5.4.8"): "ST",
	known("2.5.4.9"): "STREET", known("2.5.4.10"): "O", known("2.5.4.11"): "OU", known("2.5.4.12"): "title", known("2.5.4.42"): "GN",
	known("0.9.2342.19200300.100.1.1"): "UID", known("0.9.2342.19200300.100.1.25"): "DC", attributeMail: "emailAddress",
}

var attributeMail = known("1.2.840.113549.1.9.1")

// readName reads a Name with its tag.
func readName(der *cryptobyte.String) (Name, bool) {
	var whole, rdns cryptobyte.String
	if !der.ReadASN1Element(&whole, cbasn1.SEQUENCE) {
		return Name{}, false
	}
	n, rest := Name{raw: string(whole)}, whole
	if !rest.ReadASN1(&rdns, cbasn1.SEQUENCE) {
		return Name{}, false
	}
	var texts []string
	for !rdns.Empty() {
		var rdn cryptobyte.String
		if !rdns.ReadASN1(&rdn, cbasn1.SET) || !n.add(rdn, &texts) {
			return Name{}, false
		}
	}
	slices.Reverse(texts)
	n.text = strings.Join(texts, ",")
	return n, true
}

// add reads one RDN: a set of attributes, whose order means nothing.
func (n *Name) add(rdn cryptobyte.String, texts *[]string) bool {
	var forms, shown []string
	for !rdn.Empty() {
		var pair, id, value cryptobyte.String
		var tag cbasn1.Tag
		if !rdn.ReadASN1(&pair, cbasn1.SEQUENCE) || !pair.ReadASN1(&id, cbasn1.OBJECT_IDENTIFIER) ||
			!pair.ReadAnyASN1(&value, &tag) || !pair.Empty() {
			return false
		}
		text, ok := decodeText(tag, value)
		kind := oid(id).String()
		form, label := fmt.Sprintf("%s=#%x:%x", kind, uint8(tag), []byte(value)), attributeNames[oid(id)]
		if label == "" {
			label = kind
		}
		if ok {
			form = kind + "=" + prepare(text)
			shown = append(shown, label+"="+escape(text))
		} else {
			shown = append(shown, label+"=#"+hex.EncodeToString(value))
		}
		if oid(id) == attributeMail && ok {
			n.mail = append(n.mail, text)
		}
		forms = append(forms, form)
	}
	if len(forms) == 0 {
		return false
	}
	slices.Sort(forms)
	n.rdns = append(n.rdns, strings.Join(forms, "\x00"))
	n.form = strings.Join(n.rdns, "\x00\x00")
	*texts = append(*texts, strings.Join(shown, "+"))
	return true
}

// prepare normalizes a string for comparison, using LDAP string preparation (RFC 4518) as RFC 5280, 7.1 requires.
func prepare(s string) string {
	s = norm.NFKC.String(cases.Fold().String(norm.NFKC.String(s)))
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
}

// escape writes a value as RFC 4514, 2.4 does.
func escape(s string) string {
	var b strings.Builder
	for i, r := range s {
		if strings.ContainsRune(`,+"\<>;=`, r) || i == 0 && (r == '#' || r == ' ') || r == ' ' && i == len(s)-1 {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}

// decodeText reads each string type that a DirectoryString may have, and IA5String.
func decodeText(tag cbasn1.Tag, value []byte) (string, bool) {
	switch tag {
	case cbasn1.UTF8String, cbasn1.PrintableString, cbasn1.IA5String, cbasn1.Tag(18), cbasn1.Tag(26): // and NumericString, VisibleString
		return strings.ToValidUTF8(string(value), "\ufffd"), true
	case cbasn1.T61String: // in practice, Latin-1
		out := make([]rune, len(value))
		for i, c := range value {
			out[i] = rune(c)
		}
		return string(out), true
	case cbasn1.Tag(30): // BMPString
		if len(value)%2 != 0 {
			return "", false
		}
		units := make([]uint16, len(value)/2)
		for i := range units {
			units[i] = uint16(value[2*i])<<8 | uint16(value[2*i+1])
		}
		return string(utf16.Decode(units)), true
	case cbasn1.Tag(28): // UniversalString
		if len(value)%4 != 0 {
			return "", false
		}
		out := make([]rune, len(value)/4)
		for i := range out {
			out[i] = rune(value[4*i])<<24 | rune(value[4*i+1])<<16 | rune(value[4*i+2])<<8 | rune(value[4*i+3])
		}
		return string(out), true
	}
	return "", false
}
