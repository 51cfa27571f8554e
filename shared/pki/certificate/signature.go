package certificate

import (
	"crypto"
	"crypto/x509"
	"encoding/asn1"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// signedValue is what certificates, requests and revocation lists have in common (RFC 5280, 4.1 and 5.1; RFC 2986,
// 4.2): what is signed, the AlgorithmIdentifier, and the signature.
type signedValue struct{ signed, identifier, signature []byte }

func splitSigned(der []byte) (signedValue, bool) {
	var body, signed, identifier cryptobyte.String
	var signature []byte
	whole := cryptobyte.String(der)
	ok := whole.ReadASN1(&body, cbasn1.SEQUENCE) && whole.Empty() && body.ReadASN1Element(&signed, cbasn1.SEQUENCE) &&
		body.ReadASN1Element(&identifier, cbasn1.SEQUENCE) && body.ReadASN1BitStringAsBytes(&signature) && body.Empty()
	return signedValue{signed, identifier, signature}, ok
}

// CheckSignature verifies the signature of a DER certificate, request or revocation list, post-quantum keys included.
// by is its SignatureAlgorithm as crypto/x509 reports it. It checks nothing else: SHA-1 passes, and so does a key that
// is not allowed to sign. A wrong signature is a fault with reason "bad-signature".
func CheckSignature(der []byte, by x509.SignatureAlgorithm, key crypto.PublicKey) error {
	v, ok := splitSigned(der)
	if !ok {
		return fault.New(fault.Invalid, "bad-signature", "the signature cannot be read")
	}
	k, ok := key.(*algorithm.PublicKey)
	if !ok {
		if err := (&x509.Certificate{PublicKey: key}).CheckSignature(by, v.signed, v.signature); err != nil {
			return fault.Wrap(err, fault.Refused, "bad-signature", "the signature by %s does not fit the key", SignatureName(der, by))
		}
		return nil
	}
	if !k.Algorithm().Signs() {
		return fault.New(fault.Invalid, "cannot-sign", "a key of %s encrypts and cannot sign, so this signature is not its own",
			k.Algorithm()).
			Do("ask without a request: csm certificate issue --key-file FILE --ca CA")
	}
	if err := algorithm.CheckFIPS(string(k.Algorithm()), "check it with a program that does not run in FIPS mode"); err != nil {
		return err
	}
	if !verifies(k, v.identifier, v.signed, v.signature) {
		return fault.New(fault.Refused, "bad-signature", "the signature by %s does not fit the %s key",
			SignatureName(der, by), k.Algorithm())
	}
	return nil
}

// SignatureName returns the signature algorithm of a DER certificate, request or revocation list, such as
// "ECDSA-SHA384" or "ML-DSA-65". by is the algorithm that crypto/x509 reports.
func SignatureName(der []byte, by x509.SignatureAlgorithm) string {
	if by != x509.UnknownSignatureAlgorithm {
		return by.String()
	}
	v, _ := splitSigned(der)
	var inner cryptobyte.String
	var oid asn1.ObjectIdentifier
	if named := cryptobyte.String(v.identifier); !named.ReadASN1(&inner, cbasn1.SEQUENCE) || !inner.ReadASN1ObjectIdentifier(&oid) {
		return "unknown"
	}
	if k, ok := algorithm.ByOID(oid); ok {
		return string(k)
	}
	return oid.String()
}
