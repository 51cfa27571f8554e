//go:build cgo

package module

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/sha512"
	"encoding/asn1"
	"math/big"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// sign finds the key and signs. The caller computes the digest, because many tokens have no mechanism that also hashes.
func (t *token) sign(r wire.SignRequest) (out []byte, p *wire.Problem) {
	if len(r.Key.Sealed) > 0 {
		return t.signSealed(r)
	}
	t.mu.Lock()
	public := t.keys[string(r.Key.Public)].public
	t.mu.Unlock()
	if public == nil {
		var err error
		if public, err = certificate.ParsePublicKey(r.Key.Public); err != nil {
			return nil, newRefusal("the public key cannot be read")
		}
	}
	mech, data, p := signMechanism(public, r)
	if p != nil {
		return nil, p
	}
	p = t.withSession(func(s pkcs11.SessionHandle) *wire.Problem {
		key, p := t.findPrivateKey(s, r.Key, public)
		if p == nil {
			out, p = t.signWithHandle(s, key, public, mech, data)
		}
		return p
	})
	return out, p
}

// signMechanism returns the mechanism for a signature and the data to pass to it.
func signMechanism(public crypto.PublicKey, r wire.SignRequest) (*pkcs11.Mechanism, []byte, *wire.Problem) {
	if k, ok := public.(*algorithm.PublicKey); ok {
		if parameterSets[k.Algorithm()] == 0 || r.Hash != 0 {
			return nil, nil, newRefusal("%s signs no such request in a token", k.Algorithm())
		}
		return pkcs11.NewMechanism(mlDSA, nil), r.Digest, nil
	}
	hash := crypto.Hash(r.Hash)
	if !hash.Available() || len(r.Digest) != hash.Size() {
		return nil, nil, newRefusal("a digest of %d bytes does not fit its hash", len(r.Digest))
	}
	switch public.(type) {
	case *ecdsa.PublicKey:
		return pkcs11.NewMechanism(pkcs11.CKM_ECDSA, nil), r.Digest, nil
	case *rsa.PublicKey:
		h, known := rsaHashes[hash]
		if !known {
			return nil, nil, newRefusal("RSA signs no digest of %s here", hash)
		}
		if r.PSS {
			return pkcs11.NewMechanism(pkcs11.CKM_RSA_PKCS_PSS, pkcs11.NewPSSParams(h.mechanism, h.mgf, uint(hash.Size()))), r.Digest, nil
		}
		return pkcs11.NewMechanism(pkcs11.CKM_RSA_PKCS, nil), append(h.prefix[:len(h.prefix):len(h.prefix)], r.Digest...), nil
	}
	return nil, nil, newRefusal("keys of type %T are not used in tokens", public)
}

// rsaHashes holds, for each hash, the DigestInfo prefix (RFC 8017, 9.2, note 1) and the parameters for RSASSA-PSS.
var rsaHashes = map[crypto.Hash]struct {
	prefix         []byte
	mechanism, mgf uint
}{
	crypto.SHA256: {[]byte{0x30, 0x31, 0x30, 0x0d, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, 0x01, 0x05,
		0x00, 0x04, 0x20}, pkcs11.CKM_SHA256, pkcs11.CKG_MGF1_SHA256},
	crypto.SHA384: {[]byte{0x30, 0x41, 0x30, 0x0d, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, 0x02, 0x05,
		0x00, 0x04, 0x30}, pkcs11.CKM_SHA384, pkcs11.CKG_MGF1_SHA384},
	crypto.SHA512: {[]byte{0x30, 0x51, 0x30, 0x0d, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, 0x03, 0x05,
		0x00, 0x04, 0x40}, pkcs11.CKM_SHA512, pkcs11.CKG_MGF1_SHA512},
}

func (t *token) signWithHandle(s pkcs11.SessionHandle, key pkcs11.ObjectHandle, public crypto.PublicKey, m *pkcs11.Mechanism,
	data []byte) ([]byte, *wire.Problem) {
	if err := t.ctx.SignInit(s, []*pkcs11.Mechanism{m}, key); err != nil {
		return nil, newProblem("C_SignInit", err)
	}
	raw, err := t.ctx.Sign(s, data)
	if err != nil {
		return nil, newProblem("C_Sign", err)
	}
	if _, ec := public.(*ecdsa.PublicKey); !ec {
		return raw, nil
	}
	// PKCS#11 returns r and s concatenated, each as long as the order of the curve.
	if len(raw) == 0 || len(raw)%2 != 0 {
		return nil, &wire.Problem{Function: "C_Sign", Code: wire.GeneralError, Text: "the signature has an odd length"}
	}
	out, err := asn1.Marshal(struct{ R, S *big.Int }{new(big.Int).SetBytes(raw[:len(raw)/2]), new(big.Int).SetBytes(raw[len(raw)/2:])})
	if err != nil {
		return nil, newRefusal("the signature cannot be encoded")
	}
	return out, nil
}

// probeDigest is the digest that a key signs to identify itself.
var probeDigest = sha512.Sum384([]byte("csm: which key is this?"))

// matchesPublic reports whether a private key in the token matches this public key. It retries one wrong signature,
// because a token with a rare fault still holds the key.
func (t *token) matchesPublic(s pkcs11.SessionHandle, key pkcs11.ObjectHandle, public crypto.PublicKey) (same bool, p *wire.Problem) {
	for range 2 {
		if same, p = t.verifyProbe(s, key, public); same || p != nil {
			break
		}
	}
	return same, p
}

func (t *token) verifyProbe(s pkcs11.SessionHandle, key pkcs11.ObjectHandle, public crypto.PublicKey) (bool, *wire.Problem) {
	hash := crypto.SHA384
	if _, whole := public.(*algorithm.PublicKey); whole {
		hash = 0
	}
	mech, data, p := signMechanism(public, wire.SignRequest{Digest: probeDigest[:], Hash: uint(hash)})
	if p != nil {
		return false, p
	}
	sig, p := t.signWithHandle(s, key, public, mech, data)
	if p != nil {
		return false, p
	}
	return algorithm.Verify(public, probeDigest[:], sig, hash), nil
}

// checkHealth checks the login, and tests the token with one of the known keys.
func (t *token) checkHealth(s pkcs11.SessionHandle) *wire.Problem {
	t.mu.Lock()
	logins := t.logins
	t.mu.Unlock()
	if !t.loggedInSince(logins) {
		return &wire.Problem{Function: "C_GetSessionInfo", Code: wire.UserNotLoggedIn, Class: wire.Login}
	}
	t.mu.Lock()
	var k key
	for _, k = range t.keys {
		break // map order is random
	}
	t.mu.Unlock()
	if k.public == nil || k.opened != nil {
		if _, err := t.ctx.GenerateRandom(s, 16); err != nil && wire.ClassOf(codeOf(err)) != wire.Refused {
			return newProblem("C_GenerateRandom", err)
		}
		return t.checkPresent()
	}
	same, p := t.matchesPublic(s, k.handle, k.public)
	switch {
	case p == nil && !same:
		return &wire.Problem{Function: "C_Sign", Code: wire.GeneralError, Text: "the signature is wrong"}
	case p != nil && p.Class == wire.Refused: // the token works, but this key may no longer sign
		t.forgetKeys()
		return nil
	}
	return p
}
