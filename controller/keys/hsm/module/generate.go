//go:build cgo

package module

import (
	"crypto/elliptic"
	"slices"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// curves maps an algorithm to its curve. parameters is the curve's object identifier in DER (RFC 5480, 2.1.1.1).
var curves = map[algorithm.Key]struct {
	curve      elliptic.Curve
	parameters []byte
}{
	algorithm.P256: {elliptic.P256(), []byte{0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07}},
	algorithm.P384: {elliptic.P384(), []byte{0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22}},
	algorithm.P521: {elliptic.P521(), []byte{0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x23}},
}

// generate creates a key pair whose private half cannot leave the token. If an earlier attempt left a key with the same
// ID, it returns that key.
func (t *token) generate(r wire.GenerateRequest) (public []byte, p *wire.Problem) {
	if len(r.ID) == 0 {
		return nil, newRefusal("a new key needs an id")
	}
	p = t.withSession(func(s pkcs11.SessionHandle) *wire.Problem {
		there, p := t.findObjects(s, 1, pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_PUBLIC_KEY),
			pkcs11.NewAttribute(pkcs11.CKA_ID, r.ID))
		if p != nil {
			return p
		}
		if len(there) == 0 {
			h, p := t.generatePair(s, r)
			if p != nil {
				return p
			}
			there = append(there, h)
		}
		if public = t.readPublicKey(s, there[0]); public == nil {
			return newRefusal("the public half of the new key cannot be read")
		}
		return nil
	})
	return public, p
}

func (t *token) generatePair(s pkcs11.SessionHandle, r wire.GenerateRequest) (pkcs11.ObjectHandle, *wire.Problem) {
	mech := uint(pkcs11.CKM_RSA_PKCS_KEY_PAIR_GEN)
	public := []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_TOKEN, true), pkcs11.NewAttribute(pkcs11.CKA_VERIFY, true),
		pkcs11.NewAttribute(pkcs11.CKA_LABEL, r.Label), pkcs11.NewAttribute(pkcs11.CKA_ID, r.ID),
	}
	if c, ec := curves[algorithm.Key(r.Algorithm)]; ec {
		mech = pkcs11.CKM_EC_KEY_PAIR_GEN
		public = append(public, pkcs11.NewAttribute(pkcs11.CKA_EC_PARAMS, c.parameters))
	} else if set, lattice := parameterSets[algorithm.Key(r.Algorithm)]; lattice {
		mech = mlDSAKeyPairGen
		public = append(public, pkcs11.NewAttribute(parameterSet, set))
	} else if algorithm.Key(r.Algorithm) == algorithm.RSA4096 {
		public = append(public, pkcs11.NewAttribute(pkcs11.CKA_MODULUS_BITS, 4096),
			pkcs11.NewAttribute(pkcs11.CKA_PUBLIC_EXPONENT, []byte{1, 0, 1}))
	} else {
		return 0, newRefusal("%s keys are not made in tokens", r.Algorithm)
	}
	private := []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_TOKEN, true), pkcs11.NewAttribute(pkcs11.CKA_PRIVATE, true),
		pkcs11.NewAttribute(pkcs11.CKA_SIGN, true),
		pkcs11.NewAttribute(pkcs11.CKA_SENSITIVE, true), pkcs11.NewAttribute(pkcs11.CKA_EXTRACTABLE, false),
		pkcs11.NewAttribute(pkcs11.CKA_LABEL, r.Label), pkcs11.NewAttribute(pkcs11.CKA_ID, r.ID),
	}
	public, private = applyProfile(public, t.request.Public), applyProfile(private, t.request.Private)
	deniedPublic, deniedPrivate := deniedUsages(unusedByPublic, t.request.Public), deniedUsages(unusedByPrivate, t.request.Private)
	mechanism := []*pkcs11.Mechanism{pkcs11.NewMechanism(mech, nil)}
	pub, priv, err := t.ctx.GenerateKeyPair(s, mechanism, slices.Concat(public, deniedPublic), slices.Concat(private, deniedPrivate))
	if templateRefused(err) {
		if pub, priv, err = t.ctx.GenerateKeyPair(s, mechanism, public, private); err == nil {
			t.denyUsages(s, pub, deniedPublic)
			t.denyUsages(s, priv, deniedPrivate)
		}
	}
	if err != nil {
		return 0, newProblem("C_GenerateKeyPair", err)
	}
	for _, a := range t.readAttributes(s, priv, pkcs11.CKA_EXTRACTABLE) {
		if isTrue(a) {
			_, _ = t.ctx.DestroyObject(s, priv), t.ctx.DestroyObject(s, pub)
			return 0, newRefusal("the token made a key that can leave it; the key was destroyed")
		}
	}
	return pub, nil
}

// applyProfile returns defaults with the profile's attributes replacing or omitting them.
func applyProfile(defaults []*pkcs11.Attribute, profile []wire.Attribute) (out []*pkcs11.Attribute) {
	said := map[uint]wire.Attribute{}
	for _, a := range profile {
		said[a.Type] = a
	}
	for _, a := range defaults {
		if _, other := said[a.Type]; !other {
			out = append(out, a)
		}
	}
	for _, a := range profile {
		if !a.Omit {
			out = append(out, pkcs11.NewAttribute(a.Type, a.Value))
		}
	}
	return out
}
