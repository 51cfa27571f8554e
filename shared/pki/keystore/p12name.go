package keystore

import (
	"crypto/hmac"
	"encoding/asn1"
	"errors"
	"slices"
	"unicode/utf16"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// nameKey adds a friendlyName to the private key in a store from go-pkcs12, which names only trusted certificates. The
// key's bag is outside the encrypted part, so it is enough to add the attribute and recompute the MAC.
func nameKey(store []byte, alias string, password []byte) ([]byte, error) {
	failed := func(err error) error {
		return fault.Wrap(err, fault.Internal, "keystore-encode", "the key of the PKCS#12 keystore could not be named")
	}
	pfx, err := sequence(store, 3)
	if err != nil {
		return nil, failed(err)
	}
	_, content, err := contentInfo(pfx[1])
	if err != nil {
		return nil, failed(err)
	}
	parts, err := sequence(content.body, 2)
	if err != nil {
		return nil, failed(err)
	}
	_, bags, err := contentInfo(parts[1])
	if err != nil {
		return nil, failed(err)
	}
	bag, err := sequence(bags.body, 1)
	if err != nil {
		return nil, failed(err)
	}
	key, err := bag[0].children(tagSequence, 3)
	if err != nil {
		return nil, failed(err)
	}
	attributes, err := key[2].children(17, 1)
	if err != nil {
		return nil, failed(err)
	}

	var named cryptobyte.Builder
	named.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { // the SafeContents
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddBytes(key[0].full)
			b.AddBytes(key[1].full)
			b.AddASN1(cbasn1.SET, func(b *cryptobyte.Builder) {
				all := [][]byte{friendlyName(alias)}
				for _, a := range attributes {
					all = append(all, a.full)
				}
				slices.SortFunc(all, slices.Compare) // DER orders a set by its encoding
				for _, a := range all {
					b.AddBytes(a)
				}
			})
		})
	})
	inner, err := named.Bytes()
	if err != nil {
		return nil, failed(err)
	}
	var safe cryptobyte.Builder
	safe.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddBytes(parts[0].full)
		dataInfo(b, inner)
	})
	all, err := safe.Bytes()
	if err != nil {
		return nil, failed(err)
	}
	mac, err := macOver(pfx[2], all, password)
	if err != nil {
		return nil, failed(err)
	}
	var out cryptobyte.Builder
	out.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddBytes(pfx[0].full)
		dataInfo(b, all)
		b.AddBytes(mac)
	})
	data, err := out.Bytes()
	if err != nil {
		return nil, failed(err)
	}
	return data, nil
}

// dataInfo is a ContentInfo of kind data.
func dataInfo(b *cryptobyte.Builder, content []byte) {
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1ObjectIdentifier(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1})
		b.AddASN1(cbasn1.Tag(0).ContextSpecific().Constructed(), func(b *cryptobyte.Builder) { b.AddASN1OctetString(content) })
	})
}

func friendlyName(alias string) []byte {
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1ObjectIdentifier(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 20})
		b.AddASN1(cbasn1.SET, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.Tag(asn1.TagBMPString), func(b *cryptobyte.Builder) {
				for _, u := range utf16.Encode([]rune(alias)) {
					b.AddUint16(u)
				}
			})
		})
	})
	return b.BytesOrPanic()
}

// macOver recomputes the MacData of a store (RFC 7292, section 4) for new content, with the same salt and rounds.
func macOver(mac element, content, password []byte) ([]byte, error) {
	m, err := mac.children(tagSequence, 3)
	if err != nil {
		return nil, err
	}
	info, err := m[0].children(tagSequence, 2)
	if err != nil {
		return nil, err
	}
	algorithm, err := info[0].children(tagSequence, 1)
	if err != nil {
		return nil, err
	}
	id, err1 := algorithm[0].oid()
	salt, err2 := m[1].octets()
	rounds, err3 := m[2].number()
	h := macHashes[id]
	if err := errors.Join(err1, err2, err3); err != nil || h == nil {
		return nil, errBER
	}
	sum := hmac.New(h, derive(h, 3, salt, bmp(password), rounds, h().Size()))
	sum.Write(content)
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddBytes(info[0].full)
			b.AddASN1OctetString(sum.Sum(nil))
		})
		b.AddBytes(m[1].full)
		b.AddBytes(m[2].full)
	})
	return b.Bytes()
}
