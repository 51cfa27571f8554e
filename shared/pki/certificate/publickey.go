package certificate

import (
	"crypto"
	"crypto/mldsa"
	"crypto/x509"
	"encoding/asn1"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// EncodePublicKey writes a SubjectPublicKeyInfo in DER, post-quantum keys included (RFC 9881, 4; RFC 9909; RFC 9935).
func EncodePublicKey(pub crypto.PublicKey) ([]byte, error) {
	p, ok := pub.(*algorithm.PublicKey)
	if !ok {
		der, err := x509.MarshalPKIXPublicKey(pub)
		if err != nil {
			return nil, fault.Wrap(err, fault.Invalid, "bad-key", "the public key cannot be written")
		}
		return der, nil
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		addIdentifier(b, p.Algorithm().OID())
		b.AddASN1BitString(p.Bytes())
	})
	return b.Bytes()
}

// addIdentifier writes an AlgorithmIdentifier without parameters, which post-quantum algorithms must not have.
func addIdentifier(b *cryptobyte.Builder, oid asn1.ObjectIdentifier) {
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddASN1ObjectIdentifier(oid) })
}

// ParsePublicKey reads a SubjectPublicKeyInfo in DER, post-quantum keys included. An unsupported key is a fault with
// reason "unknown-key".
func ParsePublicKey(spki []byte) (crypto.PublicKey, error) {
	var info, identifier, key cryptobyte.String
	var oid asn1.ObjectIdentifier
	rest := cryptobyte.String(spki)
	if !rest.ReadASN1(&info, cbasn1.SEQUENCE) || !rest.Empty() || !info.ReadASN1(&identifier, cbasn1.SEQUENCE) ||
		!identifier.ReadASN1ObjectIdentifier(&oid) {
		return nil, fault.New(fault.Invalid, "bad-key", "the public key is not a SubjectPublicKeyInfo")
	}
	name, known := algorithm.ByOID(oid)
	if !known {
		pub, err := x509.ParsePKIXPublicKey(spki)
		if err != nil {
			return nil, fault.Wrap(err, fault.Invalid, "unknown-key", "the public key with the algorithm %s cannot be read", oid)
		}
		return pub, nil
	}
	if !identifier.Empty() {
		return nil, fault.New(fault.Invalid, "bad-key", "the key of %s has algorithm parameters, and must have none", name)
	}
	var unused uint8
	if !info.ReadASN1(&key, cbasn1.BIT_STRING) || !key.ReadUint8(&unused) || unused != 0 || !info.Empty() {
		return nil, fault.New(fault.Invalid, "bad-key", "the key of %s is not a string of whole bytes", name)
	}
	return algorithm.NewPublicKey(name, key)
}

// KeyOf returns the public key of a certificate, post-quantum keys included, or nil if it is unsupported.
func KeyOf(c *x509.Certificate) crypto.PublicKey {
	if c.PublicKey != nil {
		return catalogued(c.PublicKey)
	}
	pub, err := ParsePublicKey(c.RawSubjectPublicKeyInfo)
	if err != nil {
		return nil
	}
	return pub
}

// catalogued gives an ML-DSA key that crypto/x509 has parsed the type that all post-quantum keys have here.
func catalogued(pub crypto.PublicKey) crypto.PublicKey {
	p, ok := pub.(*mldsa.PublicKey)
	if !ok {
		return pub
	}

	own, err := algorithm.NewPublicKey(algorithm.Key(p.Parameters().String()), p.Bytes())
	if err != nil {
		return pub
	}
	return own
}
