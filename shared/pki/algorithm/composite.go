package algorithm

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha512"
	"encoding/asn1"

	"github.com/cloudflare/circl/sign/mldsa/mldsa65"
)

// The prefix and label of the signed message representative (draft-ietf-lamps-pq-composite-sigs-19, 2.2 and 6). They
// keep either half of a composite signature from being a valid signature of the message itself.
const (
	compositePrefix = "CompositeAlgorithmSignatures2025"
	compositeLabel  = "COMPSIG-MLDSA65-ECDSA-P384-SHA512"
)

// representative is M' of the draft, with an empty context.
func representative(message []byte) []byte {
	hash := sha512.Sum512(message)
	return append(append([]byte(compositePrefix+compositeLabel), 0), hash[:]...)
}

// ecHead and ecTail surround the 48 bytes of a P-384 key to form an ECPrivateKey (RFC 5915) with a named curve and no
// public key, as the draft requires.
var (
	ecHead = []byte{0x30, 0x3e, 0x02, 0x01, 0x01, 0x04, 0x30}
	ecTail = []byte{0xa0, 0x07, 0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22}
)

const ecScalar = 48

// composite combines ML-DSA-65 with ECDSA on P-384. Private keys, public keys and signatures are each a concatenation
// with the ML-DSA part first. The private ML-DSA part is the seed.
func composite() *set {
	s := &set{name: CompositeMLDSA65P384, oid: asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 6, 46},
		public: mldsa65.PublicKeySize + 1 + 2*ecScalar, private: mldsa65.SeedSize + len(ecHead) + ecScalar + len(ecTail),
		verifier: compositeVerifier}
	s.check = func(public []byte) error {
		_, err := ecdsa.ParseUncompressedPublicKey(elliptic.P384(), public[mldsa65.PublicKeySize:])
		return err
	}
	whole := func(seed []byte, classical *ecdsa.PrivateKey) (*PrivateKey, error) {
		scalar, err := classical.Bytes()
		if err != nil {
			return nil, badKey(s, err)
		}
		point, err := classical.PublicKey.Bytes()
		if err != nil {
			return nil, badKey(s, err)
		}
		half, key := mldsa65.NewKeyFromSeed((*[mldsa65.SeedSize]byte)(seed))
		public, err := s.publicKey(append(half.Bytes(), point...))
		return &PrivateKey{public: public, raw: bytes.Join([][]byte{seed, ecHead, scalar, ecTail}, nil),
			sign: func(message []byte) ([]byte, error) { return signBoth(key, classical, message) }}, err
	}
	s.fresh = func() (*PrivateKey, error) {
		seed := make([]byte, mldsa65.SeedSize)
		_, _ = rand.Read(seed) // never fails (crypto/rand, Go 1.24)
		classical, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
		if err != nil {
			return nil, err
		}
		return whole(seed, classical)
	}
	s.open = func(raw []byte) (*PrivateKey, error) {
		scalar, ok := bytes.CutPrefix(raw[mldsa65.SeedSize:], ecHead)
		scalar, named := bytes.CutSuffix(scalar, ecTail)
		if !ok || !named {
			return nil, inconsistent(s.name)
		}
		classical, err := ecdsa.ParseRawPrivateKey(elliptic.P384(), scalar)
		if err != nil {
			return nil, badKey(s, err)
		}
		return whole(raw[:mldsa65.SeedSize], classical)
	}
	return s
}

func signBoth(key *mldsa65.PrivateKey, classical *ecdsa.PrivateKey, message []byte) ([]byte, error) {
	m := representative(message)
	signature := make([]byte, mldsa65.SignatureSize)
	if err := mldsa65.SignTo(key, m, []byte(compositeLabel), true, signature); err != nil {
		return nil, err
	}
	hash := sha512.Sum384(m)
	second, err := classical.Sign(rand.Reader, hash[:], crypto.SHA384)
	return append(signature, second...), err
}

func compositeVerifier(public []byte) verifier {
	var first mldsa65.PublicKey
	first.Unpack((*[mldsa65.PublicKeySize]byte)(public))
	second, err := ecdsa.ParseUncompressedPublicKey(elliptic.P384(), public[mldsa65.PublicKeySize:])
	return func(message, signature []byte) bool {
		if err != nil || len(signature) <= mldsa65.SignatureSize {
			return false
		}
		m := representative(message)
		hash := sha512.Sum384(m)
		return mldsa65.Verify(&first, m, []byte(compositeLabel), signature[:mldsa65.SignatureSize]) &&
			ecdsa.VerifyASN1(second, hash[:], signature[mldsa65.SignatureSize:])
	}
}
