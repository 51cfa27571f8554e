package certificate

import (
	"bytes"
	"encoding/asn1"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// parts holds the encoded fields of a TBSCertificate or TBSCertList (RFC 5280, 4.1 and 5.1).
type parts struct {
	// before holds the fields that precede the signature algorithm (version, serial number), and after those that
	// follow it (issuer, dates and so on).
	before, signature, after []byte
	// wrapper is the tag around the extensions; zero if there are none.
	wrapper    cbasn1.Tag
	extensions [][]byte
}

func takeApart(tbs []byte) (*parts, error) {
	malformed := fault.New(fault.Invalid, "bad-certificate", "what is signed is neither a certificate nor a revocation list")
	var content, element cryptobyte.String
	if rest := cryptobyte.String(tbs); !rest.ReadASN1(&content, cbasn1.SEQUENCE) || !rest.Empty() {
		return nil, malformed
	}
	var tag cbasn1.Tag
	p := &parts{}
	for !content.Empty() {
		if p.wrapper != 0 || !content.ReadAnyASN1Element(&element, &tag) { // extensions come last
			return nil, malformed
		}
		switch {
		case p.signature == nil && tag == cbasn1.SEQUENCE:
			p.signature = element
		case p.signature == nil:
			p.before = append(p.before, element...)
		case tag == cbasn1.Tag(3).ContextSpecific().Constructed(), tag == cbasn1.Tag(0).ContextSpecific().Constructed():
			var inner, list cryptobyte.String
			if !element.ReadASN1(&inner, tag) || !inner.ReadASN1(&list, cbasn1.SEQUENCE) || !inner.Empty() {
				return nil, malformed
			}
			for p.wrapper = tag; !list.Empty(); {
				var one cryptobyte.String
				if !list.ReadASN1Element(&one, cbasn1.SEQUENCE) {
					return nil, malformed
				}
				p.extensions = append(p.extensions, one)
			}
		default:
			p.after = append(p.after, element...)
		}
	}
	if p.signature == nil {
		return nil, malformed
	}
	return p, nil
}

// join encodes the parts again, with or without the signature algorithm.
func (p *parts) join(signature bool) ([]byte, error) {
	b := cryptobyte.NewBuilder(make([]byte, 0, 6<<10))
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddBytes(p.before)
		if signature {
			b.AddBytes(p.signature)
		}
		b.AddBytes(p.after)
		if p.wrapper != 0 {
			b.AddASN1(p.wrapper, func(b *cryptobyte.Builder) {
				b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddBytes(bytes.Join(p.extensions, nil)) })
			})
		}
	})
	return b.Bytes()
}

// drop removes and returns the extension with the given OID, or returns nil.
func (p *parts) drop(id asn1.ObjectIdentifier) (out []byte) {
	kept := p.extensions[:0:0]
	for _, e := range p.extensions {
		whole, inner := cryptobyte.String(e), cryptobyte.String(nil)
		var oid asn1.ObjectIdentifier
		if whole.ReadASN1(&inner, cbasn1.SEQUENCE) && inner.ReadASN1ObjectIdentifier(&oid) && oid.Equal(id) {
			out = e
			continue
		}
		kept = append(kept, e)
	}
	p.extensions = kept
	return out
}

// replaceKey replaces the public key in a list of DER elements. The key is the last SEQUENCE: attributes and other
// later fields have context-specific tags.
func replaceKey(elements, spki []byte) ([]byte, error) {
	var all [][]byte
	key := -1
	for rest := cryptobyte.String(elements); !rest.Empty(); {
		var element cryptobyte.String
		var tag cbasn1.Tag
		if !rest.ReadAnyASN1Element(&element, &tag) {
			return nil, fault.New(fault.Internal, "sign", "the public key could not be put into its place")
		}
		if tag == cbasn1.SEQUENCE {
			key = len(all)
		}
		all = append(all, element)
	}
	if key < 0 {
		return nil, fault.New(fault.Internal, "sign", "there is no public key to replace")
	}
	all[key] = spki
	return bytes.Join(all, nil), nil
}
