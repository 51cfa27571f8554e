// Package algorithm is the catalogue of key and signature algorithms, and sets their minimum strength, the floor. CSM
// generates, requests and issues only what is in the catalogue. The package keeps no state.
//
// The floor is NIST P-384, P-521 or RSA with at least 4096 bits, with SHA-384 or better. It satisfies both CNSA 1.0 and
// ETSI TS 119 312. P-256 is available only after AllowBenchmark, because the products that we compare against use it.
package algorithm

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/mldsa"
	"crypto/rsa"
	"crypto/x509"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Key names a key algorithm with its size.
type Key string

// The catalogue.
const (
	P384    Key = "P-384"
	P521    Key = "P-521"
	RSA4096 Key = "RSA-4096"
	// RSA6144 and RSA8192 are accepted but not offered: generating a key of 8192 bits takes half a minute.
	RSA6144 Key = "RSA-6144"
	RSA8192 Key = "RSA-8192"
	// P256 is below the floor; it passes only after AllowBenchmark.
	P256 Key = "P-256"
)

// Default is the key that an agent generates unless its target names another. It takes 0.1 ms; RSA-4096 takes 0.5 s.
const Default = P384

var benchmark atomic.Bool

// AllowBenchmark lets P-256 pass the floor in this process. Only benchmarks call it, and nothing undoes it.
func AllowBenchmark() { benchmark.Store(true) }

// longRSA lists the accepted sizes above 4096 bits. Go's TLS and BoringSSL, which Cassandra's netty uses, reject keys
// above 8192 bits.
var longRSA = map[Key]int{RSA6144: 6144, RSA8192: 8192}

// All lists the keys that CSM makes, the default first.
func All() []Key { return []Key{P384, P521, RSA4096} }

// Parse reads a name of the catalogue; the empty string is Default.
func Parse(s string) (Key, error) {
	if s == "" {
		return Default, nil
	}
	switch k := Key(s); k {
	case P384, P521, RSA4096, RSA6144, RSA8192:
		return k, nil
	case P256:
		if benchmark.Load() {
			return k, nil
		}
	}
	return "", fault.New(fault.Invalid, "unknown-algorithm", "%.60q is not a key algorithm that may be used", s).
		Do("use one of %v", All())
}

// Generate makes a key, post-quantum ones included. rand is the source of randomness (crypto/rand.Reader outside tests; crypto/ecdsa and
// crypto/rsa use the system's source whatever they are given).
func Generate(k Key, rand io.Reader) (crypto.Signer, error) {
	if s := setOf(k); s != nil {
		return s.generate()
	}
	k, err := Parse(string(k))
	if err != nil {
		return nil, err
	}
	var s crypto.Signer
	switch k {
	case P384:
		s, err = ecdsa.GenerateKey(elliptic.P384(), rand)
	case P521:
		s, err = ecdsa.GenerateKey(elliptic.P521(), rand)
	case P256:
		s, err = ecdsa.GenerateKey(elliptic.P256(), rand)
	default:
		s, err = rsa.GenerateKey(rand, cmp.Or(longRSA[k], 4096))
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keygen", "a %s key could not be made", k)
	}
	return s, nil
}

// OfPublic says which algorithm of the catalogue a public key has. A key outside of it is a fault with reason "weak-key".
func OfPublic(pub crypto.PublicKey) (Key, error) {
	switch p := pub.(type) {
	case *ecdsa.PublicKey:
		switch p.Curve {
		case elliptic.P384():
			return P384, nil
		case elliptic.P521():
			return P521, nil
		case elliptic.P256():
			if benchmark.Load() {
				return P256, nil
			}
		}
	case *rsa.PublicKey:
		// FIPS 186-5, A.1.1: the exponent is odd and greater than 2^16.
		k := Key(Name(p))
		if (k == RSA4096 || longRSA[k] > 0) && p.E > 1<<16 && p.E&1 == 1 {
			return k, nil
		}
	case *PublicKey:
		return p.Algorithm(), nil
	}
	return "", fault.New(fault.Refused, "weak-key", "a key of kind %s is not allowed", Name(pub)).Do("make a key of one of %v", All())
}

// CheckFloor refuses each public key that is not in the catalogue.
func CheckFloor(pub crypto.PublicKey) error {
	_, err := OfPublic(pub)
	return err
}

// CheckCA refuses an external CA's key that is below the floor. RSA keys of any size above 4096 bits pass, because CSM
// only verifies with them.
func CheckCA(pub crypto.PublicKey) error {
	if p, ok := pub.(*rsa.PublicKey); ok && p.N.BitLen() > 4096 && p.E > 1<<16 && p.E&1 == 1 {
		return nil
	}
	return CheckFloor(pub)
}

// CheckTLS refuses a post-quantum key. Use it for the TLS certificates of Cassandra and of CSM's programs.
func CheckTLS(pub crypto.PublicKey) error {
	if p, ok := pub.(*PublicKey); ok {
		return fault.New(fault.Refused, "post-quantum-key",
			"a certificate of a %s key cannot be used here: the TLS of Cassandra's JVMs knows no such keys", p.Algorithm()).
			Do("make a key of one of %v; post-quantum keys are for applications that ask with `csm certificate issue`", All())
	}
	return nil
}

// Name describes any public key for people, in the catalogue or not: "P-256", "RSA-2048", "Ed25519".
func Name(pub crypto.PublicKey) string {
	switch p := pub.(type) {
	case *ecdsa.PublicKey:
		if p.Curve != nil {
			return p.Curve.Params().Name
		}
	case *rsa.PublicKey:
		if p.N != nil {
			return fmt.Sprintf("RSA-%d", p.N.BitLen())
		}
	case ed25519.PublicKey:
		return "Ed25519"
	case *PublicKey:
		return string(p.Algorithm())
	case *mldsa.PublicKey:
		return p.Parameters().String()
	case nil:
		return "unknown"
	}
	return fmt.Sprintf("%T", pub)
}

// Signature returns the signature algorithm for a key of the catalogue: SHA-384 for P-384 and RSA, SHA-512 for P-521.
// RSA uses PKCS #1 v1.5, which every JVM that runs Cassandra verifies. Post-quantum keys are a fault, because
// none of those JVMs does.
func Signature(pub crypto.PublicKey) (x509.SignatureAlgorithm, error) {
	k, err := OfPublic(pub)
	if err != nil {
		return x509.UnknownSignatureAlgorithm, err
	}
	if k.PostQuantum() {
		return x509.UnknownSignatureAlgorithm, fault.New(fault.Invalid, "post-quantum",
			"%s does not sign where a classical key is needed", k).Do("use one of %v", All())
	}
	return map[Key]x509.SignatureAlgorithm{P384: x509.ECDSAWithSHA384, P521: x509.ECDSAWithSHA512,
		RSA4096: x509.SHA384WithRSA, RSA6144: x509.SHA384WithRSA, RSA8192: x509.SHA384WithRSA, P256: x509.ECDSAWithSHA256}[k], nil
}

// CheckSignature refuses a signature algorithm below SHA-384 (SHA-256 passes only in benchmarks).
func CheckSignature(a x509.SignatureAlgorithm) error {
	switch a {
	case x509.ECDSAWithSHA384, x509.ECDSAWithSHA512, x509.SHA384WithRSA, x509.SHA512WithRSA,
		x509.SHA384WithRSAPSS, x509.SHA512WithRSAPSS:
		return nil
	case x509.ECDSAWithSHA256:
		if benchmark.Load() {
			return nil
		}
	}
	return fault.New(fault.Refused, "weak-signature", "signature algorithm %s is not allowed", a).Do("sign with SHA-384 or SHA-512")
}
