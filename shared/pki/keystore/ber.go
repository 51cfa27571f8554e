package keystore

import (
	"encoding/asn1"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/pki/ber"
)

// maxElements bounds the children of one value.
const maxElements = 20_000

const tagSequence = asn1.TagSequence

var errBER = ber.ErrBroken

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
// Like a JVM, it refuses a padded length.
func firstElement(data []byte) (element, []byte, error) {
	e, rest, err := ber.Read(data)
	if err != nil || e.Padded {
		return element{}, nil, errBER
	}
	return element{e.Class, e.Tag, e.Constructed, e.Body, e.Full}, rest, nil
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
	if err != nil || depth > ber.MaxDepth {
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
