package validation

import (
	"crypto"
	//lint:ignore SA1019 old certificates have such keys, and nothing is signed with them here
	"crypto/dsa"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	_ "crypto/sha1"
	_ "crypto/sha256"
	_ "crypto/sha3"
	_ "crypto/sha512"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"math/big"

	//lint:ignore SA1019 other CAs sign with it, and this only verifies
	"github.com/cloudflare/circl/sign/ed448"
	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// errSignature means that the signature is invalid. Other errors of verify mean that it could not be checked.
var errSignature = errors.New("the signature does not fit the key")

type scheme struct {
	name string
	kind string
	hash crypto.Hash
}

var (
	oidPSS   = known("1.2.840.113549.1.1.10")
	oidMGF1  = known("1.2.840.113549.1.1.8")
	oidDSA   = known("1.2.840.10040.4.1")
	oidEd448 = known("1.3.101.113")
)

// schemes are the signature algorithms of classical keys (RFC 3279, 4055, 5758, 8410, 8692).
var schemes = map[oid]scheme{
	known("1.2.840.113549.1.1.4"):    {"RSA with MD5", "", 0},
	known("1.2.840.113549.1.1.5"):    {"RSA with SHA-1", "rsa", crypto.SHA1},
	known("1.3.14.3.2.29"):           {"RSA with SHA-1", "rsa", crypto.SHA1},
	known("1.2.840.113549.1.1.14"):   {"RSA with SHA-224", "rsa", crypto.SHA224},
	known("1.2.840.113549.1.1.11"):   {"RSA with SHA-256", "rsa", crypto.SHA256},
	known("1.2.840.113549.1.1.12"):   {"RSA with SHA-384", "rsa", crypto.SHA384},
	known("1.2.840.113549.1.1.13"):   {"RSA with SHA-512", "rsa", crypto.SHA512},
	known("2.16.840.1.101.3.4.3.14"): {"RSA with SHA3-256", "rsa", crypto.SHA3_256},
	known("2.16.840.1.101.3.4.3.15"): {"RSA with SHA3-384", "rsa", crypto.SHA3_384},
	known("2.16.840.1.101.3.4.3.16"): {"RSA with SHA3-512", "rsa", crypto.SHA3_512},
	oidPSS:                           {"RSA-PSS", "pss", 0},
	known("1.2.840.10045.4.1"):       {"ECDSA with SHA-1", "ecdsa", crypto.SHA1},
	known("1.2.840.10045.4.3.1"):     {"ECDSA with SHA-224", "ecdsa", crypto.SHA224},
	known("1.2.840.10045.4.3.2"):     {"ECDSA with SHA-256", "ecdsa", crypto.SHA256},
	known("1.2.840.10045.4.3.3"):     {"ECDSA with SHA-384", "ecdsa", crypto.SHA384},
	known("1.2.840.10045.4.3.4"):     {"ECDSA with SHA-512", "ecdsa", crypto.SHA512},
	known("2.16.840.1.101.3.4.3.10"): {"ECDSA with SHA3-256", "ecdsa", crypto.SHA3_256},
	known("2.16.840.1.101.3.4.3.11"): {"ECDSA with SHA3-384", "ecdsa", crypto.SHA3_384},
	known("2.16.840.1.101.3.4.3.12"): {"ECDSA with SHA3-512", "ecdsa", crypto.SHA3_512},
	known("1.2.840.10040.4.3"):       {"DSA with SHA-1", "dsa", crypto.SHA1},
	known("2.16.840.1.101.3.4.3.1"):  {"DSA with SHA-224", "dsa", crypto.SHA224},
	known("2.16.840.1.101.3.4.3.2"):  {"DSA with SHA-256", "dsa", crypto.SHA256},
	known("1.3.101.112"):             {"Ed25519", "ed25519", 0},
	oidEd448:                         {"Ed448", "ed448", 0},
}

var hashes = map[oid]crypto.Hash{
	known("1.3.14.3.2.26"): crypto.SHA1, known("2.16.840.1.101.3.4.2.4"): crypto.SHA224, known("2.16.840.1.101.3.4.2.1"): crypto.SHA256,
	known("2.16.840.1.101.3.4.2.2"): crypto.SHA384, known("2.16.840.1.101.3.4.2.3"): crypto.SHA512,
}

func (a algorithmIdentifier) String() string {
	if s, ok := schemes[a.id]; ok {
		return s.name
	}
	var id asn1.ObjectIdentifier
	if _, err := asn1.Unmarshal(append([]byte{asn1.TagOID, byte(len(a.id))}, a.id...), &id); err == nil {
		if k, ok := algorithm.ByOID(id); ok {
			return string(k)
		}
	}
	return a.id.String()
}

// hash is the hash function of a signature algorithm; 0 when it has none of its own.
func (a algorithmIdentifier) hash() crypto.Hash {
	if a.id == oidPSS {
		if o, err := pssOptions(a.parameters); err == nil {
			return o.Hash
		}
	}
	return schemes[a.id].hash
}

// verify checks a signature over signed, with the issuer's key and the algorithm by.
func verify(key publicKey, signed []byte, by algorithmIdentifier, signature []byte) error {
	public, err := key.parse()
	if err != nil {
		return fmt.Errorf("the key of the issuer cannot be read: %w", err)
	}
	if k, ok := public.(*algorithm.PublicKey); ok {
		if err := algorithm.CheckFIPS(algorithm.Name(k),
			"check these certificates with a program that does not run in FIPS mode"); err != nil {
			return err
		}
		return signedIf(by.parameters == "" && by.id == key.algorithm.id && k.Verify(signed, signature))
	}
	s, ok := schemes[by.id]
	if !ok || s.kind == "" {
		return fmt.Errorf("the signature algorithm %s is not supported", by)
	}
	options := crypto.SignerOpts(s.hash)
	if s.kind == "pss" {
		pss, err := pssOptions(by.parameters)
		if err != nil {
			return err
		}
		options = pss
	}
	var digest []byte
	if options.HashFunc() != 0 {
		h := options.HashFunc().New()
		h.Write(signed)
		digest = h.Sum(nil)
	}
	switch k := public.(type) {
	case ed25519.PublicKey:
		return signedIf(s.kind == "ed25519" && ed25519.Verify(k, signed, signature))
	case ed448.PublicKey:
		return signedIf(s.kind == "ed448" && ed448.Verify(k, signed, signature, ""))
	case *rsa.PublicKey:
		return signedIf((s.kind == "rsa" || s.kind == "pss") && algorithm.Verify(k, digest, signature, options))
	case *ecdsa.PublicKey:
		return signedIf(s.kind == "ecdsa" && algorithm.Verify(k, digest, signature, options))
	case *dsa.PublicKey:
		return signedIf(s.kind == "dsa" && verifyDSA(k, digest, signature))
	}
	return errSignature
}

func signedIf(ok bool) error {
	if ok {
		return nil
	}
	return errSignature
}

// Maximum key sizes in bits, as in OpenSSL. A certificate could hold a key that takes minutes per verification.
const (
	maxModulus = 16384
	maxDSA     = 10000
	maxDSAExp  = 256
)

// checkLength refuses a key with which one signature would take too long.
func checkLength(public crypto.PublicKey) error {
	switch p := public.(type) {
	case *rsa.PublicKey:
		if p.N.BitLen() > maxModulus {
			return fmt.Errorf("it has %d bits, and at most %d are used", p.N.BitLen(), maxModulus)
		}
	case *dsa.PublicKey:
		if p.P.BitLen() > maxDSA || p.Q.BitLen() > maxDSAExp {
			return fmt.Errorf("it has %d bits, and at most %d are used", p.P.BitLen(), maxDSA)
		}
	}
	return nil
}

func (k publicKey) parse() (crypto.PublicKey, error) {
	public, err := k.parseAny()
	if err == nil {
		err = checkLength(public)
	}
	return public, err
}

func (k publicKey) parseAny() (crypto.PublicKey, error) {
	if k.algorithm.id == oidPSS { // an RSA key for PSS alone (RFC 4055, 1.2), which crypto/x509 does not know
		return x509.ParsePKCS1PublicKey(k.bits)
	}
	if k.algorithm.id == oidEd448 && len(k.bits) == ed448.PublicKeySize {
		return ed448.PublicKey(k.bits), nil
	}
	return certificate.ParsePublicKey([]byte(k.raw))
}

// verifyDSA verifies a DSA signature. It truncates a digest that is longer than the key allows (FIPS 186-4, 4.6).
func verifyDSA(k *dsa.PublicKey, digest, signature []byte) bool {
	var body cryptobyte.String
	r, s, in := new(big.Int), new(big.Int), cryptobyte.String(signature)
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || !body.ReadASN1Integer(r) || !body.ReadASN1Integer(s) || !body.Empty() {
		return false
	}
	return dsa.Verify(k, digest[:min(len(digest), k.Q.BitLen()/8)], r, s)
}

// inherits reports whether a DSA key inherits its parameters from the issuer's key (RFC 3279, 2.3.2).
func (k publicKey) inherits() bool {
	return k.algorithm.id == oidDSA && len(k.algorithm.parameters) < 3
}

// from returns k with any inherited parameters filled in from the issuer's key (RFC 5280, 6.1.4 (e)).
func (k publicKey) from(issuer publicKey) publicKey {
	if !k.inherits() || issuer.algorithm.id != oidDSA {
		return k
	}
	k.algorithm.parameters = issuer.algorithm.parameters
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.OBJECT_IDENTIFIER, func(b *cryptobyte.Builder) { b.AddBytes([]byte(k.algorithm.id)) })
			b.AddBytes([]byte(k.algorithm.parameters))
		})
		b.AddASN1BitString(k.bits)
	})
	k.raw = string(b.BytesOrPanic())
	return k
}

// pssOptions reads RSASSA-PSS-params (RFC 4055, 3.1). The mask function must use the same hash, as it does in practice.
func pssOptions(parameters string) (*rsa.PSSOptions, error) {
	bad := errors.New("the parameters of RSA-PSS are not supported")
	o := &rsa.PSSOptions{Hash: crypto.SHA1, SaltLength: 20}
	in, mask := cryptobyte.String(parameters), crypto.SHA1
	var body, field cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() {
		return nil, bad
	}
	for n := range 4 {
		var present, ok bool
		if !body.ReadOptionalASN1(&field, &present, cbasn1.Tag(n).ContextSpecific().Constructed()) {
			return nil, bad
		}
		if !present {
			continue
		}
		switch n {
		case 0, 1:
			a, read := readAlgorithm(&field)
			if n == 1 && a.id == oidMGF1 {
				inner := cryptobyte.String(a.parameters)
				a, read = readAlgorithm(&inner)
			}
			hash, found := hashes[a.id]
			if ok = read && found; n == 0 {
				o.Hash = hash
			} else {
				mask = hash
			}
		case 2:
			ok = field.ReadASN1Integer(&o.SaltLength) && o.SaltLength >= 0 && o.SaltLength <= 512
		case 3:
			var trailer int
			ok = field.ReadASN1Integer(&trailer) && trailer == 1
		}
		if !ok {
			return nil, bad
		}
	}
	if !body.Empty() || mask != o.Hash {
		return nil, bad
	}
	return o, nil
}

// strength returns the name of a key and, for RSA and DSA, its modulus size in bits; otherwise bits is 0.
func (k publicKey) strength() (name string, bits int) {
	public, err := k.parse()
	if err != nil {
		return k.algorithm.String(), 0
	}
	switch p := public.(type) {
	case *rsa.PublicKey:
		bits = p.N.BitLen()
	case *dsa.PublicKey:
		return fmt.Sprintf("DSA-%d", p.P.BitLen()), p.P.BitLen()
	}
	return algorithm.Name(public), bits
}
