//go:build cgo

package module

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"math/big"
	"slices"
	"strings"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// findPrivateKey finds the private key for a public one. Labels and IDs can be duplicated, or belong to an older key
// after a restore, so each candidate is checked with a test signature. The handle is cached until the next login.
func (t *token) findPrivateKey(s pkcs11.SessionHandle, k wire.Key, public crypto.PublicKey) (pkcs11.ObjectHandle, *wire.Problem) {
	t.mu.Lock()
	known, ok := t.keys[string(k.Public)]
	logins := t.logins
	t.mu.Unlock()
	if ok {
		return known.handle, nil
	}
	candidates, p := t.findCandidates(s, k.ID, public)
	if p != nil {
		return 0, p
	}
	h, p := t.firstMatching(s, candidates, public)
	if p != nil {
		return 0, p
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.logins == logins {
		t.keys[string(k.Public)] = key{handle: h, public: public}
	}
	return h, nil
}

// findCandidates returns the private keys that have this ID, or the ID of an equal public key in the token.
func (t *token) findCandidates(s pkcs11.SessionHandle, id []byte, public crypto.PublicKey) (out []pkcs11.ObjectHandle, _ *wire.Problem) {
	ids, p := t.idsOf(s, public)
	if p != nil {
		return nil, p
	}
	ids = slices.DeleteFunc(ids, func(other []byte) bool { return bytes.Equal(other, id) })
	if len(id) > 0 {
		ids = slices.Insert(ids, 0, id)
	}
	for _, id := range ids {
		found, p := t.findObjects(s, maxTwins, privateClass, keyType(public), pkcs11.NewAttribute(pkcs11.CKA_ID, id))
		if p != nil {
			return nil, p
		}
		out = append(out, found...)
	}
	if len(out) == 0 && isDigestID(id) {
		return t.findByDigestID(s, id, public)
	}
	return out, nil
}

// firstMatching returns the first candidate that signs for the public key. If none does, it prefers a refusal to "missing".
func (t *token) firstMatching(s pkcs11.SessionHandle, candidates []pkcs11.ObjectHandle,
	public crypto.PublicKey) (pkcs11.ObjectHandle, *wire.Problem) {
	why := &wire.Problem{Class: wire.Missing, Text: "the token does not hold this key"}
	for _, h := range candidates {
		switch same, p := t.matchesPublic(s, h, public); {
		case same:
			return h, nil
		case p == nil:
		case p.Class == wire.Refused:
			why = p
		default:
			return 0, p
		}
	}
	return 0, why
}

var privateClass = pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_PRIVATE_KEY)

// maxTwins limits how many keys with the same ID are tried.
const maxTwins = 16

func keyType(public crypto.PublicKey) *pkcs11.Attribute {
	switch public.(type) {
	case *ecdsa.PublicKey:
		return pkcs11.NewAttribute(pkcs11.CKA_KEY_TYPE, pkcs11.CKK_EC)
	case *algorithm.PublicKey:
		return pkcs11.NewAttribute(pkcs11.CKA_KEY_TYPE, mlDSAKey)
	}
	return pkcs11.NewAttribute(pkcs11.CKA_KEY_TYPE, pkcs11.CKK_RSA)
}

// idsOf returns the IDs of the token's public keys that equal this one. Other programs choose their own IDs.
func (t *token) idsOf(s pkcs11.SessionHandle, public crypto.PublicKey) (ids [][]byte, _ *wire.Problem) {
	var forms []*pkcs11.Attribute
	switch k := public.(type) {
	case *ecdsa.PublicKey:
		point, err := k.Bytes()
		if err != nil {
			return nil, newRefusal("the public key cannot be encoded")
		}
		wrapped, err := asn1.Marshal(point)
		if err != nil {
			return nil, newRefusal("the public key cannot be encoded")
		}
		// PKCS#11 2.40 asks for the point inside an OCTET STRING; older modules store it bare.
		forms = []*pkcs11.Attribute{pkcs11.NewAttribute(pkcs11.CKA_EC_POINT, wrapped), pkcs11.NewAttribute(pkcs11.CKA_EC_POINT, point)}
	case *rsa.PublicKey:
		forms = []*pkcs11.Attribute{pkcs11.NewAttribute(pkcs11.CKA_MODULUS, k.N.Bytes())}
	case *algorithm.PublicKey:
		forms = []*pkcs11.Attribute{pkcs11.NewAttribute(pkcs11.CKA_VALUE, k.Bytes())}
	}
	for _, form := range forms {
		found, p := t.findObjects(s, maxTwins, pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_PUBLIC_KEY), form)
		if p != nil {
			return nil, p
		}
		for _, h := range found {
			id, p := t.readAttribute(s, h, pkcs11.CKA_ID)
			if p != nil {
				return nil, p
			}
			if len(id) > 0 {
				ids = append(ids, id)
			}
		}
	}
	return ids, nil
}

// findObjects returns up to limit objects that match the template.
func (t *token) findObjects(s pkcs11.SessionHandle, limit int, template ...*pkcs11.Attribute) (out []pkcs11.ObjectHandle, _ *wire.Problem) {
	if err := t.ctx.FindObjectsInit(s, template); err != nil {
		return nil, newProblem("C_FindObjectsInit", err)
	}
	for len(out) < limit {
		found, _, err := t.ctx.FindObjects(s, min(limit-len(out), 256))
		if err != nil {
			return nil, newProblem("C_FindObjects", err)
		}
		if len(found) == 0 {
			break
		}
		out = append(out, found...)
	}
	if err := t.ctx.FindObjectsFinal(s); err != nil {
		return nil, newProblem("C_FindObjectsFinal", err)
	}
	return out, nil
}

// listKeys describes the token's private keys and CSM's AES keys.
func (t *token) listKeys(limit int) (out *wire.Keys) {
	out = &wire.Keys{}
	out.Problem = t.withSession(func(s pkcs11.SessionHandle) *wire.Problem {
		out.Keys = nil
		for _, class := range []uint{pkcs11.CKO_PRIVATE_KEY, pkcs11.CKO_SECRET_KEY} {
			found, p := t.findObjects(s, limit+1, pkcs11.NewAttribute(pkcs11.CKA_CLASS, class))
			if p != nil {
				return p
			}
			for _, h := range found {
				d, p := t.describeKey(s, h)
				if p != nil {
					return p
				}
				if d.Secret = class == pkcs11.CKO_SECRET_KEY; !d.Secret || strings.HasPrefix(d.Label, "csm ") {
					out.Keys = append(out.Keys, d)
				}
			}
		}
		return nil
	})
	if len(out.Keys) > limit {
		out.Keys, out.More = out.Keys[:limit], true
	}
	return out
}

func (t *token) describeKey(s pkcs11.SessionHandle, h pkcs11.ObjectHandle) (d wire.Described, p *wire.Problem) {
	for _, a := range t.readAttributes(s, h, pkcs11.CKA_ID, pkcs11.CKA_LABEL, pkcs11.CKA_EXTRACTABLE) {
		switch a.Type {
		case pkcs11.CKA_ID:
			d.ID = a.Value
		case pkcs11.CKA_LABEL:
			d.Label = string(a.Value)
		case pkcs11.CKA_EXTRACTABLE:
			d.Extractable = isTrue(a)
		}
	}
	if len(d.ID) == 0 {
		return d, nil
	}
	publics, p := t.findObjects(s, 1, pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_PUBLIC_KEY),
		pkcs11.NewAttribute(pkcs11.CKA_ID, d.ID))
	if p == nil && len(publics) == 1 {
		d.Public = t.readPublicKey(s, publics[0])
	}
	return d, p
}

func isTrue(a *pkcs11.Attribute) bool { return len(a.Value) > 0 && a.Value[0] != 0 }

// readAttribute returns the value of one attribute. It is empty if the object lacks the attribute or does not reveal it.
func (t *token) readAttribute(s pkcs11.SessionHandle, h pkcs11.ObjectHandle, typ uint) ([]byte, *wire.Problem) {
	a, err := t.ctx.GetAttributeValue(s, h, []*pkcs11.Attribute{pkcs11.NewAttribute(typ, nil)})
	if err != nil && wire.ClassOf(codeOf(err)) != wire.Refused {
		return nil, newProblem("C_GetAttributeValue", err)
	}
	if len(a) == 0 {
		return nil, nil
	}
	return a[0].Value, nil
}

// readAttributes reads an object's attributes one by one, because a token rejects a whole list if one attribute is unknown.
func (t *token) readAttributes(s pkcs11.SessionHandle, h pkcs11.ObjectHandle, types ...uint) (out []*pkcs11.Attribute) {
	for _, typ := range types {
		if a, err := t.ctx.GetAttributeValue(s, h, []*pkcs11.Attribute{pkcs11.NewAttribute(typ, nil)}); err == nil {
			out = append(out, a...)
		}
	}
	return out
}

// readPublicKey returns a public key as SubjectPublicKeyInfo, or nil if CSM does not support its kind.
func (t *token) readPublicKey(s pkcs11.SessionHandle, h pkcs11.ObjectHandle) []byte {
	if der := t.postQuantumPublic(s, h); der != nil {
		return der
	}
	var curve elliptic.Curve
	var point, modulus, exponent []byte
	for _, a := range t.readAttributes(s, h, pkcs11.CKA_EC_PARAMS, pkcs11.CKA_EC_POINT, pkcs11.CKA_MODULUS, pkcs11.CKA_PUBLIC_EXPONENT) {
		switch a.Type {
		case pkcs11.CKA_EC_PARAMS:
			for _, c := range curves {
				if bytes.Equal(a.Value, c.parameters) {
					curve = c.curve
				}
			}
		case pkcs11.CKA_EC_POINT:
			if rest, err := asn1.Unmarshal(a.Value, &point); err != nil || len(rest) > 0 {
				point = a.Value
			}
		case pkcs11.CKA_MODULUS:
			modulus = a.Value
		case pkcs11.CKA_PUBLIC_EXPONENT:
			exponent = a.Value
		}
	}
	var key crypto.PublicKey
	switch {
	case curve != nil && len(point) > 0:
		k, err := ecdsa.ParseUncompressedPublicKey(curve, point)
		if err != nil {
			return nil
		}
		key = k
	case len(modulus) > 0 && len(exponent) > 0 && len(exponent) < 8:
		key = &rsa.PublicKey{N: new(big.Int).SetBytes(modulus), E: int(new(big.Int).SetBytes(exponent).Int64())}
	}
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return nil
	}
	return der
}
