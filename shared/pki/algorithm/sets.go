package algorithm

import (
	"bytes"
	"crypto/rand"
	"encoding/asn1"

	"github.com/cloudflare/circl/kem"
	"github.com/cloudflare/circl/kem/mlkem/mlkem1024"
	"github.com/cloudflare/circl/kem/mlkem/mlkem512"
	"github.com/cloudflare/circl/kem/mlkem/mlkem768"
	"github.com/cloudflare/circl/sign"
	"github.com/cloudflare/circl/sign/mldsa/mldsa44"
	"github.com/cloudflare/circl/sign/mldsa/mldsa65"
	"github.com/cloudflare/circl/sign/mldsa/mldsa87"
	"github.com/cloudflare/circl/sign/slhdsa"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// set is one parameter set of FIPS 203, 204 or 205, or a composite: its sizes in bytes, and functions to load its keys.
type set struct {
	name                  Key
	oid                   asn1.ObjectIdentifier
	public, private, seed int
	// verifier loads a public key; nil for ML-KEM, which cannot sign.
	verifier func(public []byte) verifier
	// check validates a public key. If it is nil, any bytes of the right length are valid.
	check func(public []byte) error
	// derive builds a key from its seed; nil for SLH-DSA and composites. open parses an expanded key.
	derive, open func([]byte) (*PrivateKey, error)
	// kem is set only for ML-KEM.
	kem kem.Scheme
	// fresh makes a key where derive is nil.
	fresh func() (*PrivateKey, error)
}

// verifier says whether a signature is that of one public key over a message.
type verifier func(message, signature []byte) bool

var sets = []*set{
	lattice(MLDSA44, 17, mldsa44.Scheme(), hedged(mldsa44.SignatureSize, mldsa44.SignTo), shape{k: 4, l: 4, eta: 2}),
	lattice(MLDSA65, 18, mldsa65.Scheme(), hedged(mldsa65.SignatureSize, mldsa65.SignTo), shape{k: 6, l: 5, eta: 4}),
	lattice(MLDSA87, 19, mldsa87.Scheme(), hedged(mldsa87.SignatureSize, mldsa87.SignTo), shape{k: 8, l: 7, eta: 2}),
	hashBased(SLHDSASHA2128s, 20, slhdsa.SHA2_128s), hashBased(SLHDSASHA2128f, 21, slhdsa.SHA2_128f),
	hashBased(SLHDSASHA2192s, 22, slhdsa.SHA2_192s), hashBased(SLHDSASHA2192f, 23, slhdsa.SHA2_192f),
	hashBased(SLHDSASHA2256s, 24, slhdsa.SHA2_256s), hashBased(SLHDSASHA2256f, 25, slhdsa.SHA2_256f),
	hashBased(SLHDSASHAKE128s, 26, slhdsa.SHAKE_128s), hashBased(SLHDSASHAKE128f, 27, slhdsa.SHAKE_128f),
	hashBased(SLHDSASHAKE192s, 28, slhdsa.SHAKE_192s), hashBased(SLHDSASHAKE192f, 29, slhdsa.SHAKE_192f),
	hashBased(SLHDSASHAKE256s, 30, slhdsa.SHAKE_256s), hashBased(SLHDSASHAKE256f, 31, slhdsa.SHAKE_256f),
	encrypting(MLKEM512, 1, mlkem512.Scheme()), encrypting(MLKEM768, 2, mlkem768.Scheme()), encrypting(MLKEM1024, 3, mlkem1024.Scheme()),
	composite(),
}

func setOf(k Key) *set {
	for _, s := range sets {
		if s.name == k {
			return s
		}
	}
	return nil
}

// NIST's arcs for signatures and for key encapsulation.
func signatureOID(last int) asn1.ObjectIdentifier {
	return asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 3, last}
}
func kemOID(last int) asn1.ObjectIdentifier {
	return asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 4, last}
}

// signer signs a message with a key of circl.
type signer func(k sign.PrivateKey, message []byte) ([]byte, error)

// hedged signs with fresh randomness, which FIPS 204 (3.4) recommends; circl's own Sign is deterministic.
func hedged[K any](size int, signTo func(k K, message, context []byte, randomized bool, signature []byte) error) signer {
	return func(k sign.PrivateKey, message []byte) ([]byte, error) {
		signature := make([]byte, size)
		err := signTo(k.(K), message, nil, true, signature)
		return signature, err
	}
}

func badKey(s *set, err error) error {
	return fault.Wrap(err, fault.Invalid, "bad-key", "the private key of %s cannot be read", s.name)
}

// inconsistent returns the fault for an expanded key whose parts do not match, due to damage or a faulty generator.
func inconsistent(k Key) error {
	return fault.New(fault.Invalid, "bad-key", "the parts of the private key of %s do not belong together", k).
		Do("export the key again from where it was made")
}

// opener returns a function that loads public keys of a circl scheme.
func opener(scheme sign.Scheme) func([]byte) verifier {
	return func(public []byte) verifier {
		k, err := scheme.UnmarshalBinaryPublicKey(public)
		return func(message, signature []byte) bool {
			return err == nil && len(signature) == scheme.SignatureSize() && scheme.Verify(k, message, signature, nil)
		}
	}
}

// whole wraps a circl key as a PrivateKey.
func (s *set) whole(k sign.PrivateKey, seed []byte, signs signer) (*PrivateKey, error) {
	raw, err := k.MarshalBinary()
	if err != nil {
		return nil, badKey(s, err)
	}
	half, ok := k.Public().(sign.PublicKey)
	if !ok {
		return nil, fault.New(fault.Internal, "bad-key", "the public half of %s is missing", s.name)
	}
	b, err := half.MarshalBinary()
	if err != nil {
		return nil, badKey(s, err)
	}
	public, err := s.publicKey(b)
	if err != nil {
		return nil, err
	}
	return &PrivateKey{public: public, seed: seed, raw: raw, sign: func(message []byte) ([]byte, error) { return signs(k, message) }}, nil
}

func lattice(k Key, oid int, scheme sign.Scheme, signs signer, form shape) *set {
	s := &set{name: k, oid: signatureOID(oid), public: scheme.PublicKeySize(), private: scheme.PrivateKeySize(),
		seed: scheme.SeedSize(), verifier: opener(scheme)}
	s.derive = func(seed []byte) (*PrivateKey, error) {
		_, key := scheme.DeriveKey(seed)
		return s.whole(key, seed, signs)
	}
	s.open = func(raw []byte) (*PrivateKey, error) {
		key, err := scheme.UnmarshalBinaryPrivateKey(raw)
		if err != nil {
			return nil, badKey(s, err)
		}
		opened, err := s.whole(key, nil, signs)
		if err == nil && !form.consistent(raw, opened.public.raw) {
			return nil, inconsistent(k)
		}
		return opened, err
	}
	return s
}

func hashBased(k Key, oid int, id slhdsa.ID) *set {
	scheme := id.Scheme()
	signs := func(key sign.PrivateKey, message []byte) ([]byte, error) {
		own := key.(slhdsa.PrivateKey)
		return slhdsa.SignRandomized(&own, rand.Reader, slhdsa.NewMessage(message), nil)
	}
	s := &set{name: k, oid: signatureOID(oid), public: scheme.PublicKeySize(), private: scheme.PrivateKeySize(), verifier: opener(scheme)}
	s.fresh = func() (*PrivateKey, error) {
		_, key, err := slhdsa.GenerateKey(rand.Reader, id)
		if err != nil {
			return nil, err
		}
		return s.whole(key, nil, signs)
	}
	s.open = func(raw []byte) (*PrivateKey, error) {
		// The last quarter of the key is the root of the tree. Recompute it from the three seeds before it.
		_, key, err := slhdsa.GenerateKey(bytes.NewReader(raw), id)
		if err != nil {
			return nil, badKey(s, err)
		}
		opened, err := s.whole(key, nil, signs)
		if err == nil && !opened.Matches(raw) {
			return nil, inconsistent(k)
		}
		return opened, err
	}
	return s
}

func encrypting(k Key, oid int, scheme kem.Scheme) *set {
	s := &set{name: k, oid: kemOID(oid), public: scheme.PublicKeySize(), private: scheme.PrivateKeySize(),
		seed: scheme.SeedSize(), kem: scheme}
	s.check = func(public []byte) error {
		_, err := scheme.UnmarshalBinaryPublicKey(public)
		return err
	}
	whole := func(key kem.PrivateKey, seed []byte) (*PrivateKey, error) {
		raw, err := key.MarshalBinary()
		if err != nil {
			return nil, badKey(s, err)
		}
		b, err := key.Public().MarshalBinary()
		if err != nil {
			return nil, badKey(s, err)
		}
		public, err := s.publicKey(b)
		return &PrivateKey{public: public, seed: seed, raw: raw}, err
	}
	s.derive = func(seed []byte) (*PrivateKey, error) {
		_, key := scheme.DeriveKeyPair(seed)
		return whole(key, seed)
	}
	s.open = func(raw []byte) (*PrivateKey, error) {
		key, err := scheme.UnmarshalBinaryPrivateKey(raw)
		if err != nil {
			return nil, badKey(s, err)
		}
		encrypted, secret, err := scheme.Encapsulate(key.Public())
		if err != nil {
			return nil, badKey(s, err)
		}
		if again, err := scheme.Decapsulate(key, encrypted); err != nil || !bytes.Equal(again, secret) {
			return nil, inconsistent(k)
		}
		return whole(key, nil)
	}
	return s
}

// generate makes a post-quantum key.
func (s *set) generate() (*PrivateKey, error) {
	if err := CheckFIPS(string(s.name), "use P-384, P-521 or RSA-4096"); err != nil {
		return nil, err
	}
	if s.derive != nil {
		seed := make([]byte, s.seed)
		_, _ = rand.Read(seed) // never fails (crypto/rand, Go 1.24)
		return s.derive(seed)
	}
	key, err := s.fresh()
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keygen", "a %s key could not be made", s.name)
	}
	return key, nil
}
