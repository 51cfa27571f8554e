package validation

import (
	"fmt"
	"net/netip"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// nameKind is the tag of a GeneralName (RFC 5280, 4.2.1.6).
type nameKind int

const (
	otherName nameKind = iota
	rfc822Name
	dnsName
	x400Address
	directoryName
	ediPartyName
	uriName
	ipAddress
	registeredID
)

var kindNames = [...]string{"otherName", "e-mail address", "DNS name", "X.400 address", "directory name", "EDI party name",
	"URI", "IP address", "registered ID"}

func (k nameKind) String() string { return kindNames[k] }

// mailboxUTF8 is the otherName type of non-ASCII e-mail addresses (RFC 9598). E-mail constraints apply to it too.
var mailboxUTF8 = known("1.3.6.1.5.5.7.8.9")

// generalName is one name of a certificate, or the base of a constraint on names.
type generalName struct {
	kind  nameKind
	text  string // e-mail address, DNS name, URI
	bytes []byte // IP address, or the content of a kind that is not compared
	dir   Name
	id    oid // type of an otherName
}

func (n generalName) String() string {
	switch n.kind {
	case rfc822Name, dnsName, uriName:
		return n.text
	case directoryName:
		return n.dir.String()
	case ipAddress:
		if a, ok := netip.AddrFromSlice(n.bytes); ok {
			return a.String()
		}
		return fmt.Sprintf("%x", n.bytes)
	case otherName:
		return n.id.String()
	}
	return fmt.Sprintf("%x", n.bytes)
}

// readGeneralNames reads the content of GeneralNames, which must hold at least one name.
func readGeneralNames(in cryptobyte.String) (out []generalName, err error) {
	for !in.Empty() {
		n, err := readGeneralName(&in)
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("a list of names is empty")
	}
	return out, nil
}

func readGeneralName(in *cryptobyte.String) (n generalName, err error) {
	var body cryptobyte.String
	var tag cbasn1.Tag
	if !in.ReadAnyASN1(&body, &tag) {
		return n, fmt.Errorf("a name is truncated")
	}
	const context, constructed = 0x80, 0x20
	n.kind, n.bytes = nameKind(tag&0x1f), body
	structured := n.kind == otherName || n.kind == x400Address || n.kind == directoryName || n.kind == ediPartyName
	if tag&0xc0 != context || n.kind > registeredID || structured != (tag&constructed != 0) {
		return n, fmt.Errorf("a name has the unknown tag %#x", uint8(tag))
	}
	switch n.kind {
	case rfc822Name, dnsName, uriName:
		n.text = string(body)
		if strings.ContainsFunc(n.text, func(r rune) bool { return r < ' ' || r >= 0x7f }) {
			return n, fmt.Errorf("the %s %q has characters outside of printable ASCII", n.kind, n.text)
		}
	case directoryName:
		var ok bool
		if n.dir, ok = readName(&body); !ok || !body.Empty() {
			return n, fmt.Errorf("a directory name cannot be read")
		}
	case otherName:
		var id, value cryptobyte.String
		if !body.ReadASN1(&id, cbasn1.OBJECT_IDENTIFIER) || !body.ReadASN1(&value, cbasn1.Tag(0).ContextSpecific().Constructed()) {
			return n, fmt.Errorf("an otherName cannot be read")
		}
		n.id = oid(id)
		var text cryptobyte.String
		if n.id == mailboxUTF8 {
			if !value.ReadASN1(&text, cbasn1.UTF8String) {
				return n, fmt.Errorf("a mailbox name cannot be read")
			}
			n.text = string(text)
		}
	}
	return n, nil
}

// sameName says whether two names of distribution points are the same.
func sameName(a, b generalName) bool {
	if a.kind != b.kind {
		return false
	}
	switch a.kind {
	case directoryName:
		return a.dir.equal(b.dir)
	case rfc822Name, dnsName:
		return strings.EqualFold(a.text, b.text)
	case uriName:
		return a.text == b.text
	}
	return string(a.bytes) == string(b.bytes)
}
