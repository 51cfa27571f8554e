package keystore

import (
	"encoding/asn1"
	"errors"
	"slices"
)

// Limits of the BER parser. Files have at most MaxSize bytes, and each nesting level scans the same bytes once more.
const (
	maxDepth    = 24
	maxElements = 20_000
)

const tagSequence = asn1.TagSequence

var errBER = errors.New("the ASN.1 structure is broken or cut off")

// element is one value of BER (X.690). Stores are BER, not DER: Bouncy Castle writes them with indefinite lengths and with
// octet strings in pieces, which encoding/asn1 refuses.
type element struct {
	class, tag  int
	constructed bool
	body        []byte // without the end-of-contents mark
	full        []byte
}

func (e element) is(tag int) bool { return e.class == asn1.ClassUniversal && e.tag == tag }

// explicit0 says whether the element is tagged [0].
func (e element) explicit0() bool { return e.class == asn1.ClassContextSpecific && e.tag == 0 }

// firstElement reads one value; what follows it is rest.
func firstElement(data []byte) (e element, rest []byte, err error) { return readElement(data, 0) }

func readElement(data []byte, depth int) (e element, rest []byte, err error) {
	if len(data) < 2 || depth > maxDepth || data[0]&0x1f == 0x1f { // stores use no tags above 30
		return e, nil, errBER
	}
	e.class, e.constructed, e.tag = int(data[0]>>6), data[0]&0x20 != 0, int(data[0]&0x1f)
	if data[1] == 0x80 {
		return readIndefinite(e, data, depth)
	}
	length, head, ok := readLength(data)
	if !ok || length > len(data)-head {
		return e, nil, errBER
	}
	e.body, e.full = data[head:head+length], data[:head+length]
	return e, data[head+length:], nil
}

// readLength reads a definite length. Like a JVM, it refuses a non-minimal encoding.
func readLength(data []byte) (length, head int, ok bool) {
	n := int(data[1])
	if n < 0x80 {
		return n, 2, true
	}
	n &= 0x7f
	if n > 4 || len(data) < 2+n || data[2] == 0 {
		return 0, 0, false
	}
	for _, b := range data[2 : 2+n] {
		length = length<<8 | int(b)
	}
	return length, 2 + n, length >= 0x80
}

// readIndefinite reads an indefinite-length value, up to its end-of-contents mark.
func readIndefinite(e element, data []byte, depth int) (element, []byte, error) {
	if !e.constructed {
		return e, nil, errBER
	}
	for rest := data[2:]; ; {
		if len(rest) >= 2 && rest[0] == 0 && rest[1] == 0 {
			end := len(data) - len(rest)
			e.body, e.full = data[2:end], data[:end+2]
			return e, rest[2:], nil
		}
		var err error
		if _, rest, err = readElement(rest, depth+1); err != nil {
			return e, nil, err
		}
	}
}

// elements reads consecutive values until the end of data.
func elements(data []byte) (out []element, err error) {
	for len(data) > 0 {
		var e element
		if e, data, err = firstElement(data); err != nil {
			return nil, err
		}
		if out = append(out, e); len(out) > maxElements {
			return nil, errBER
		}
	}
	return out, nil
}

// sequence returns the children of the SEQUENCE in data, and fails if there are fewer than least.
func sequence(data []byte, least int) ([]element, error) {
	e, _, err := firstElement(data)
	if err != nil {
		return nil, err
	}
	return e.children(tagSequence, least)
}

func (e element) children(tag, least int) ([]element, error) {
	if !e.is(tag) || !e.constructed {
		return nil, errBER
	}
	out, err := elements(e.body)
	if err == nil && len(out) < least {
		err = errBER
	}
	return out, err
}

// inner is the one value inside an explicit tag [0].
func (e element) inner() (element, error) {
	if !e.explicit0() || !e.constructed {
		return element{}, errBER
	}
	in, _, err := firstElement(e.body)
	return in, err
}

// octets returns the content of an octet string, joining the pieces of a constructed one.
func (e element) octets() ([]byte, error) {
	if !e.is(asn1.TagOctetString) {
		return nil, errBER
	}
	return e.pieces(0)
}

func (e element) pieces(depth int) ([]byte, error) {
	if !e.constructed {
		return e.body, nil
	}
	parts, err := elements(e.body)
	if err != nil || depth > maxDepth {
		return nil, errBER
	}
	var out []byte
	for _, p := range parts {
		if !p.is(asn1.TagOctetString) {
			return nil, errBER
		}
		b, err := p.pieces(depth + 1)
		if err != nil {
			return nil, err
		}
		out = append(out, b...)
	}
	return out, nil
}

func (e element) oid() (string, error) {
	var id asn1.ObjectIdentifier
	if e.is(asn1.TagOID) && !e.constructed {
		if _, err := asn1.Unmarshal(slices.Concat([]byte{asn1.TagOID, byte(len(e.body))}, e.body), &id); err == nil && len(e.body) < 0x80 {
			return id.String(), nil
		}
	}
	return "", errBER
}

// number reads a small whole number, as iteration counts and versions are.
func (e element) number() (int, error) {
	if !e.is(asn1.TagInteger) || len(e.body) == 0 || len(e.body) > 4 || e.body[0]&0x80 != 0 {
		return 0, errBER
	}
	n := 0
	for _, b := range e.body {
		n = n<<8 | int(b)
	}
	return n, nil
}
