//go:build cgo

package module

import (
	"bytes"
	"crypto/rand"
	"crypto/sha512"
	"slices"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
)

// ivSize is the length of an AES-GCM IV (NIST SP 800-38D, 8.2).
const ivSize = 12

// secretKey finds the AES key of a request. If there is none and create is true, it generates a non-extractable 256-bit key.
func (t *token) secretKey(s pkcs11.SessionHandle, r wire.SealRequest, create bool) (pkcs11.ObjectHandle, *wire.Problem) {
	name := pkcs11.NewAttribute(pkcs11.CKA_LABEL, r.Label)
	if len(r.ID) > 0 {
		name = pkcs11.NewAttribute(pkcs11.CKA_ID, r.ID)
	}
	found, p := t.findObjects(s, 2, pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_SECRET_KEY), name)
	switch {
	case p != nil:
		return 0, p
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return 0, newRefusal("the token holds several AES keys %q with the id %x", r.Label, r.ID)
	case !create:
		return 0, &wire.Problem{Class: wire.Missing, Text: "the token does not hold the AES key " + r.Label}
	}
	template := []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_SECRET_KEY), pkcs11.NewAttribute(pkcs11.CKA_KEY_TYPE, pkcs11.CKK_AES),
		pkcs11.NewAttribute(pkcs11.CKA_VALUE_LEN, 32),
		pkcs11.NewAttribute(pkcs11.CKA_LABEL, r.Label), pkcs11.NewAttribute(pkcs11.CKA_TOKEN, true),
		pkcs11.NewAttribute(pkcs11.CKA_PRIVATE, true),
		pkcs11.NewAttribute(pkcs11.CKA_SENSITIVE, true), pkcs11.NewAttribute(pkcs11.CKA_EXTRACTABLE, false),
		pkcs11.NewAttribute(pkcs11.CKA_ENCRYPT, true), pkcs11.NewAttribute(pkcs11.CKA_DECRYPT, true)}
	if len(r.ID) > 0 {
		template = append(template, name)
	}
	mechanism, unused := []*pkcs11.Mechanism{pkcs11.NewMechanism(pkcs11.CKM_AES_KEY_GEN, nil)}, deniedUsages(unusedBySecret, nil)
	h, err := t.ctx.GenerateKey(s, mechanism, slices.Concat(template, unused))
	if templateRefused(err) {
		if h, err = t.ctx.GenerateKey(s, mechanism, template); err == nil {
			t.denyUsages(s, h, unused)
		}
	}
	if err != nil {
		return 0, newProblem("C_GenerateKey", err)
	}
	return h, nil
}

// cipher is the mechanism with which a token encrypts keys. It is AES-GCM, with the IV before the ciphertext, or AES
// key wrap, which has no IV.
type cipher struct {
	*pkcs11.Mechanism
	gcm *pkcs11.GCMParams
}

func (t *token) newCipher(iv, bound []byte) cipher {
	if t.request.KeyWrap != 0 {
		return cipher{Mechanism: pkcs11.NewMechanism(t.request.KeyWrap, nil)}
	}
	gcm := pkcs11.NewGCMParams(iv, bound, 128)
	return cipher{pkcs11.NewMechanism(pkcs11.CKM_AES_GCM, gcm), gcm}
}

func (c cipher) free() {
	if c.gcm != nil {
		c.gcm.Free()
	}
}

// aadPrefix returns a hash of bound to prepend to the plaintext, because key wrap has no associated data. It returns
// nil for AES-GCM.
func (c cipher) aadPrefix(bound []byte) []byte {
	if c.gcm != nil {
		return nil
	}
	sum := sha512.Sum512_256(bound)
	return sum[:]
}

func (t *token) seal(r wire.SealRequest) (out []byte, p *wire.Problem) {
	p = t.withSession(func(s pkcs11.SessionHandle) *wire.Problem {
		key, p := t.secretKey(s, r, true)
		if p != nil {
			return p
		}
		iv := make([]byte, ivSize)
		if !t.request.TokenMakesIV {
			_, _ = rand.Read(iv) // never fails (crypto/rand, Go 1.24)
		}
		c := t.newCipher(iv, r.Bound)
		defer c.free()
		if err := t.ctx.EncryptInit(s, []*pkcs11.Mechanism{c.Mechanism}, key); err != nil {
			return newProblem("C_EncryptInit", err)
		}
		plain := slices.Concat(c.aadPrefix(r.Bound), r.Data)
		defer clear(plain)
		sealed, err := t.ctx.Encrypt(s, plain)
		if err != nil {
			return newProblem("C_Encrypt", err)
		}
		if out = sealed; c.gcm == nil {
			return nil
		}
		if used := c.gcm.IV(); len(used) == ivSize { // some HSMs choose the IV themselves
			iv = used
		}
		if bytes.Equal(iv, make([]byte, ivSize)) { // a repeated IV reveals the plaintext (NIST SP 800-38D, appendix A)
			out = nil
			return newRefusal("the token chose no IV for AES-GCM: use a profile without token_makes_iv")
		}
		out = append(iv, sealed...)
		return nil
	})
	return out, p
}

func (t *token) unseal(r wire.SealRequest) (out []byte, p *wire.Problem) {
	if len(r.Data) < ivSize {
		return nil, newRefusal("the sealed bytes are too short")
	}
	p = t.withSession(func(s pkcs11.SessionHandle) *wire.Problem {
		key, p := t.secretKey(s, r, false)
		if p != nil {
			return p
		}
		c, sealed := t.newCipher(r.Data[:ivSize], r.Bound), r.Data
		defer c.free()
		if c.gcm != nil {
			sealed = r.Data[ivSize:]
		}
		if err := t.ctx.DecryptInit(s, []*pkcs11.Mechanism{c.Mechanism}, key); err != nil {
			return newProblem("C_DecryptInit", err)
		}
		plain, err := t.ctx.Decrypt(s, sealed)
		if err != nil {
			p := newProblem("C_Decrypt", err)
			// SoftHSM reports a changed ciphertext as CKR_GENERAL_ERROR.
			if p.Code == wire.GeneralError || p.Code == wire.EncryptedDataInvalid || p.Code == wire.EncryptedDataLenRange {
				p.Class, p.Text = wire.Refused, sealedElsewhere
			}
			return p
		}
		bound := false
		if out, bound = bytes.CutPrefix(plain, c.aadPrefix(r.Bound)); !bound {
			return newRefusal(sealedElsewhere)
		}
		return nil
	})
	return out, p
}

const sealedElsewhere = "another key sealed these bytes, or they were changed"
