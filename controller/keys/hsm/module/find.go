//go:build cgo

package module

import (
	"bytes"
	"crypto"
	"crypto/sha256"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// findForeignKey looks for a private key that another program created. The token need not hold its public half.
func (t *token) findForeignKey(r wire.FindRequest) (out wire.Key, p *wire.Problem) {
	var names []*pkcs11.Attribute
	if len(r.ID) > 0 {
		names = append(names, pkcs11.NewAttribute(pkcs11.CKA_ID, r.ID))
	}
	if r.Label != "" {
		names = append(names, pkcs11.NewAttribute(pkcs11.CKA_LABEL, r.Label))
	}
	if len(names) == 0 {
		return out, newRefusal("a key is found by its id or its label")
	}
	p = t.withSession(func(s pkcs11.SessionHandle) *wire.Problem {
		found, p := t.findObjects(s, maxTwins, append(names, privateClass)...)
		if p != nil {
			return p
		}
		if len(found) == 0 {
			return &wire.Problem{Class: wire.Missing, Text: "the token holds no such private key"}
		}
		out, p = t.matchPublicKey(s, found, r.Publics)
		return p
	})
	return out, p
}

// matchPublicKey returns the first of publics that belongs to one of the private keys.
func (t *token) matchPublicKey(s pkcs11.SessionHandle, private []pkcs11.ObjectHandle, publics [][]byte) (wire.Key, *wire.Problem) {
	why := newRefusal("the key belongs to none of the certificates")
	for _, spki := range publics {
		public, err := certificate.ParsePublicKey(spki)
		if err != nil {
			continue
		}
		candidates, p := t.filterByType(s, private, keyType(public))
		if p != nil {
			return wire.Key{}, p
		}
		switch h, p := t.firstMatching(s, candidates, public); {
		case p == nil:
			id, p := t.shortID(s, h)
			return wire.Key{Public: spki, ID: id}, p
		case p.Class == wire.Refused:
			why = p
		case p.Class != wire.Missing:
			return wire.Key{}, p
		}
	}
	return wire.Key{}, why
}

// filterByType returns the keys of one CKA_KEY_TYPE. Some tokens answer a mechanism for another type with an error that
// looks like a broken token.
func (t *token) filterByType(s pkcs11.SessionHandle, keys []pkcs11.ObjectHandle,
	want *pkcs11.Attribute) (out []pkcs11.ObjectHandle, _ *wire.Problem) {
	for _, h := range keys {
		typ, p := t.readAttribute(s, h, want.Type)
		if p != nil {
			return nil, p
		}
		if bytes.Equal(typ, want.Value) {
			out = append(out, h)
		}
	}
	return out, nil
}

// digestMark starts an ID that is a digest of the key's CKA_ID or label, rather than the CKA_ID itself.
const digestMark = "csm#"

func isDigestID(id []byte) bool {
	return len(id) == wire.MaxID && bytes.HasPrefix(id, []byte(digestMark))
}

// shortID returns the ID under which the keyring stores a key: its CKA_ID if that fits, or else a digest of it. A key
// without a CKA_ID gets a digest of its label.
func (t *token) shortID(s pkcs11.SessionHandle, h pkcs11.ObjectHandle) ([]byte, *wire.Problem) {
	name, p := t.readAttribute(s, h, pkcs11.CKA_ID)
	if p != nil || len(name) > 0 && len(name) <= wire.MaxID {
		return name, p
	}
	if len(name) == 0 {
		if name, p = t.readAttribute(s, h, pkcs11.CKA_LABEL); p != nil {
			return nil, p
		}
	}
	sum := sha256.Sum256(name)
	return append([]byte(digestMark), sum[:]...)[:wire.MaxID], nil
}

// maxScanned limits the private keys that are read to find one by a digest ID.
const maxScanned = 1000

func (t *token) findByDigestID(s pkcs11.SessionHandle, id []byte, public crypto.PublicKey) (out []pkcs11.ObjectHandle, _ *wire.Problem) {
	all, p := t.findObjects(s, maxScanned, privateClass, keyType(public))
	if p != nil {
		return nil, p
	}
	for _, h := range all {
		short, p := t.shortID(s, h)
		if p != nil {
			return nil, p
		}
		if bytes.Equal(short, id) {
			out = append(out, h)
		}
	}
	return out, nil
}
