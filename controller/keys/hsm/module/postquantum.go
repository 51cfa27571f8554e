//go:build cgo

package module

import (
	"slices"

	"github.com/miekg/pkcs11"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Constants from PKCS#11 3.2, which the library's headers lack. ML-DSA signs whole messages, with an empty context and
// no pre-hash.
const (
	mlDSAKey        = 0x4a  // CKK_ML_DSA
	mlDSAKeyPairGen = 0x1c  // CKM_ML_DSA_KEY_PAIR_GEN
	mlDSA           = 0x1d  // CKM_ML_DSA
	parameterSet    = 0x61d // CKA_PARAMETER_SET
)

// parameterSets are the CKP_ML_DSA_… numbers.
var parameterSets = map[algorithm.Key]uint{algorithm.MLDSA44: 1, algorithm.MLDSA65: 2, algorithm.MLDSA87: 3}

// supportsAlgorithm reports whether the token itself can generate keys of an algorithm and sign with them.
func (t *token) supportsAlgorithm(k algorithm.Key) bool {
	if !k.PostQuantum() {
		return true
	}
	offered := t.listMechanisms()
	return parameterSets[k] != 0 && slices.Contains(offered, mlDSAKeyPairGen) && slices.Contains(offered, mlDSA)
}

// postQuantumPublic is like readPublicKey for an ML-DSA key. It returns nil for other keys.
func (t *token) postQuantumPublic(s pkcs11.SessionHandle, h pkcs11.ObjectHandle) []byte {
	a := t.readAttributes(s, h, parameterSet)
	if len(a) == 0 {
		return nil
	}
	for k, set := range parameterSets {
		if !slices.Equal(a[0].Value, pkcs11.NewAttribute(parameterSet, set).Value) {
			continue
		}
		for _, value := range t.readAttributes(s, h, pkcs11.CKA_VALUE) {
			if public, err := algorithm.NewPublicKey(k, value.Value); err == nil {
				der, _ := certificate.EncodePublicKey(public) // nil on error
				return der
			}
		}
	}
	return nil
}

// generateSealed generates a key of a kind that the token does not support. The key leaves this process encrypted by
// its own AES key, which stays in the token. Signing therefore needs that token.
func (t *token) generateSealed(r wire.GenerateRequest) (public, sealed []byte, p *wire.Problem) {
	if t.request.KeyWrap == 0 && !slices.Contains(t.listMechanisms(), pkcs11.CKM_AES_GCM) {
		return nil, nil, newRefusal("the token knows neither %s nor AES-GCM, by which it could encrypt such a key", r.Algorithm)
	}
	k, err := algorithm.Generate(algorithm.Key(r.Algorithm), nil)
	if err != nil {
		return nil, nil, newRefusal("%v", err)
	}
	if public, err = certificate.EncodePublicKey(k.Public()); err != nil {
		return nil, nil, newRefusal("%v", err)
	}
	der, err := certificate.EncodeKey(k)
	if err != nil {
		return nil, nil, newRefusal("%v", err)
	}
	defer clear(der)
	sealed, p = t.seal(wire.SealRequest{Label: r.Label + " (seals " + r.Algorithm + ")", ID: r.ID, Data: der, Bound: public})
	return public, sealed, p
}

// signSealed signs with a key that the token has encrypted. The decrypted key stays in this process until the login
// ends.
func (t *token) signSealed(r wire.SignRequest) ([]byte, *wire.Problem) {
	t.mu.Lock()
	known, logins := t.keys[string(r.Key.Public)], t.logins
	t.mu.Unlock()
	if known.opened == nil {
		der, p := t.unseal(wire.SealRequest{ID: r.Key.ID, Data: r.Key.Sealed, Bound: r.Key.Public})
		if p != nil {
			return nil, p
		}
		defer clear(der)
		k, err := certificate.ParseKey(der)
		if err != nil {
			return nil, newRefusal("the sealed key cannot be read")
		}
		known = key{public: k.Public(), opened: k}
		t.mu.Lock()
		if t.logins == logins {
			t.keys[string(r.Key.Public)] = known
		}
		t.mu.Unlock()
	}
	sig, err := certificate.SignBytes(known.opened, r.Digest)
	if err != nil {
		return nil, newRefusal("%v", err)
	}
	return sig, nil
}
