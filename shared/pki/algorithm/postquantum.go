package algorithm

import (
	"bytes"
	"crypto"
	"crypto/fips140"
	"crypto/subtle"
	"encoding/asn1"
	"io"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The post-quantum part of the catalogue. ML-DSA (FIPS 204) and SLH-DSA (FIPS 205) sign; ML-KEM (FIPS 203) is for
// encryption certificates. Cassandra's TLS stacks support none of them, so All and Parse leave them out. They sign
// alongside a classical key.
const (
	MLDSA44 Key = "ML-DSA-44"
	MLDSA65 Key = "ML-DSA-65"
	MLDSA87 Key = "ML-DSA-87"

	SLHDSASHA2128s  Key = "SLH-DSA-SHA2-128s"
	SLHDSASHA2128f  Key = "SLH-DSA-SHA2-128f"
	SLHDSASHA2192s  Key = "SLH-DSA-SHA2-192s"
	SLHDSASHA2192f  Key = "SLH-DSA-SHA2-192f"
	SLHDSASHA2256s  Key = "SLH-DSA-SHA2-256s"
	SLHDSASHA2256f  Key = "SLH-DSA-SHA2-256f"
	SLHDSASHAKE128s Key = "SLH-DSA-SHAKE-128s"
	SLHDSASHAKE128f Key = "SLH-DSA-SHAKE-128f"
	SLHDSASHAKE192s Key = "SLH-DSA-SHAKE-192s"
	SLHDSASHAKE192f Key = "SLH-DSA-SHAKE-192f"
	SLHDSASHAKE256s Key = "SLH-DSA-SHAKE-256s"
	SLHDSASHAKE256f Key = "SLH-DSA-SHAKE-256f"

	MLKEM512  Key = "ML-KEM-512"
	MLKEM768  Key = "ML-KEM-768"
	MLKEM1024 Key = "ML-KEM-1024"

	// CompositeMLDSA65P384 is id-MLDSA65-ECDSA-P384-SHA512 of draft-ietf-lamps-pq-composite-sigs-19, which is not yet
	// an RFC. Both keys sign. Software that does not implement the draft can use neither.
	CompositeMLDSA65P384 Key = "draft-19-MLDSA65-ECDSA-P384-SHA512"
)

// OID is the identifier of a post-quantum key and of its signatures, which are the same (RFC 9881, RFC 9909, RFC 9935); nil for others.
func (k Key) OID() asn1.ObjectIdentifier {
	if s := setOf(k); s != nil {
		return s.oid
	}
	return nil
}

// PostQuantum says whether the key is of the post-quantum part of the catalogue.
func (k Key) PostQuantum() bool { return setOf(k) != nil }

// Signs says whether keys of a post-quantum algorithm sign; those of ML-KEM encrypt.
func (k Key) Signs() bool {
	s := setOf(k)
	return s != nil && s.verifier != nil
}

// Sizes returns the sizes in bytes of a post-quantum algorithm's seed, public key and expanded private key. seed is 0
// if the algorithm has none.
func (k Key) Sizes() (seed, public, private int) {
	if s := setOf(k); s != nil {
		return s.seed, s.public, s.private
	}
	return 0, 0, 0
}

// ByOID finds a post-quantum algorithm.
func ByOID(oid asn1.ObjectIdentifier) (Key, bool) {
	for _, s := range sets {
		if s.oid.Equal(oid) {
			return s.name, true
		}
	}
	return "", false
}

// PublicKey is a post-quantum public key.
type PublicKey struct {
	set *set
	raw []byte
	// open returns the verifier. It is built once, because that costs more than a verification. nil for ML-KEM.
	open func() verifier
}

// NewPublicKey parses a key in the encoding of FIPS 203, 204 or 205, which certificates also use.
func NewPublicKey(k Key, raw []byte) (*PublicKey, error) {
	s := setOf(k)
	if s == nil {
		return nil, fault.New(fault.Invalid, "unknown-algorithm", "%.60q is not a post-quantum algorithm", string(k))
	}
	return s.publicKey(raw)
}

func (s *set) publicKey(raw []byte) (*PublicKey, error) {
	if len(raw) != s.public {
		return nil, fault.New(fault.Invalid, "bad-key", "a public key of %s has %d bytes, this one has %d", s.name, s.public, len(raw))
	}
	if s.check != nil {
		if err := s.check(raw); err != nil {
			return nil, fault.Wrap(err, fault.Invalid, "bad-key", "the public key of %s cannot be read", s.name)
		}
	}
	raw = bytes.Clone(raw)
	p := &PublicKey{set: s, raw: raw}
	if s.verifier != nil {
		p.open = sync.OnceValue(func() verifier { return s.verifier(raw) })
	}
	return p, nil
}

// Algorithm of the key.
func (p *PublicKey) Algorithm() Key { return p.set.name }

// Bytes of the key, as in a certificate.
func (p *PublicKey) Bytes() []byte { return bytes.Clone(p.raw) }

// Equal compares algorithm and bytes.
func (p *PublicKey) Equal(x crypto.PublicKey) bool {
	o, ok := x.(*PublicKey)
	return ok && p.set == o.set && bytes.Equal(p.raw, o.raw)
}

// Verify reports whether signature is valid for message, with an empty context and no pre-hash. In FIPS mode it always
// returns false; call CheckFIPS first to get the reason.
func (p *PublicKey) Verify(message, signature []byte) bool {
	return p.open != nil && !fips140.Enabled() && p.open()(message, signature)
}

// PrivateKey is a post-quantum private key. It signs messages, not digests: its options are crypto.Hash(0).
type PrivateKey struct {
	public *PublicKey
	// seed from which the key is derived; nil when only the key itself is known, and for SLH-DSA, which has none.
	seed, raw []byte
	// sign a message; nil for ML-KEM.
	sign func(message []byte) ([]byte, error)
}

var _ crypto.MessageSigner = (*PrivateKey)(nil)

// Public is a *PublicKey.
func (k *PrivateKey) Public() crypto.PublicKey { return k.public }

// Algorithm of the key.
func (k *PrivateKey) Algorithm() Key { return k.public.set.name }

// Seed is what the key is derived from: 32 bytes for ML-DSA, 64 for ML-KEM; nil when it is not known.
func (k *PrivateKey) Seed() []byte { return bytes.Clone(k.seed) }

// Bytes of the whole (expanded) key.
func (k *PrivateKey) Bytes() []byte { return bytes.Clone(k.raw) }

// Sign gives a randomised signature over a message. The source of randomness is the system's.
func (k *PrivateKey) Sign(_ io.Reader, message []byte, opts crypto.SignerOpts) ([]byte, error) {
	if opts != nil && opts.HashFunc() != 0 {
		return nil, fault.New(fault.Internal, "prehashed", "%s signs messages, not digests", k.Algorithm())
	}
	if k.sign == nil {
		return nil, fault.New(fault.Invalid, "cannot-sign", "a key of %s encrypts, and cannot sign", k.Algorithm()).
			Do("sign with a key of ML-DSA, SLH-DSA, P-384, P-521 or RSA-4096")
	}
	if err := CheckFIPS(string(k.Algorithm()), "sign with P-384, P-521 or RSA-4096"); err != nil {
		return nil, err
	}
	return k.sign(message)
}

// Matches reports whether raw is the expanded form of k. A file may hold both seed and expanded key (RFC 9881, 6).
func (k *PrivateKey) Matches(raw []byte) bool { return subtle.ConstantTimeCompare(k.raw, raw) == 1 }

// SignMessage is Sign.
func (k *PrivateKey) SignMessage(rand io.Reader, message []byte, opts crypto.SignerOpts) ([]byte, error) {
	return k.Sign(rand, message, opts)
}

// NewPrivateKey derives a key of ML-DSA or ML-KEM from its seed.
func NewPrivateKey(k Key, seed []byte) (*PrivateKey, error) {
	s := setOf(k)
	if s == nil || s.derive == nil {
		return nil, fault.New(fault.Invalid, "unknown-algorithm", "keys of %.60q are not derived from a seed", string(k))
	}
	if len(seed) != s.seed {
		return nil, fault.New(fault.Invalid, "bad-key", "the seed of %s has %d bytes, this one has %d", k, s.seed, len(seed))
	}
	return s.derive(bytes.Clone(seed))
}

// OpenPrivateKey parses an expanded private key and computes its public key.
func OpenPrivateKey(k Key, raw []byte) (*PrivateKey, error) {
	s := setOf(k)
	if s == nil {
		return nil, fault.New(fault.Invalid, "unknown-algorithm", "%.60q is not a post-quantum algorithm", string(k))
	}
	if len(raw) != s.private {
		return nil, fault.New(fault.Invalid, "bad-key", "a private key of %s has %d bytes, this one has %d", k, s.private, len(raw))
	}
	return s.open(bytes.Clone(raw))
}
