package certificate

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"sync"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// Signing holds the keys that sign a certificate or a revocation list.
type Signing struct {
	Key crypto.Signer
	// Alternative is the post-quantum key for the second signature (X.509, 9.8), or nil.
	Alternative crypto.Signer
}

// standIn is a throw-away key that lets crypto/x509 do the encoding. crypto/x509 supports neither post-quantum keys nor
// second signatures, so we take its output apart and replace the signature.
var standIn = sync.OnceValue(func() crypto.Signer {
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err) // crypto/rand does not fail
	}
	return k
})

// Create makes a certificate for a public key, as x509.CreateCertificate does, signed by any key of package algorithm. For a self-signed
// certificate parent is template.
func Create(template, parent *x509.Certificate, pub crypto.PublicKey, s Signing) ([]byte, error) {
	spki, err := EncodePublicKey(pub)
	if err != nil {
		return nil, err
	}
	if known := KeyOf(parent); known != nil && !SameKey(s.Key.Public(), known) {
		return nil, fault.New(fault.Internal, "sign", "the key is not the one in the certificate of %s; nothing was signed",
			Subject(parent)).
			Do("compare the key of this CA with its certificate before it signs again")
	}
	t, above := *template, *parent
	t.SignatureAlgorithm, above.PublicKey = x509.ECDSAWithSHA256, nil
	if t.IsCA && len(t.SubjectKeyId) == 0 { // crypto/x509 would use the stand-in's key ID
		if t.SubjectKeyId, err = KeyID(spki); err != nil {
			return nil, err
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, &t, &above, standIn().Public(), standIn())
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "sign", "the certificate could not be encoded")
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "sign", "the certificate could not be read back")
	}
	return s.Sign(c.RawTBSCertificate, spki)
}

// KeyID is the subject key identifier of a SubjectPublicKeyInfo in DER: the first 160 bits of the SHA-256 of the key's
// bits (RFC 7093, 2(1)), as crypto/x509 writes it.
func KeyID(spki []byte) ([]byte, error) {
	var info, bits cryptobyte.String
	whole := cryptobyte.String(spki)
	if !whole.ReadASN1(&info, cbasn1.SEQUENCE) || !info.SkipASN1(cbasn1.SEQUENCE) || !info.ReadASN1(&bits, cbasn1.BIT_STRING) ||
		!bits.Skip(1) {
		return nil, fault.New(fault.Invalid, "bad-key", "the public key is not a SubjectPublicKeyInfo")
	}
	sum := sha256.Sum256(bits)
	return sum[:20], nil
}

// CreateList makes a revocation list, as x509.CreateRevocationList does, signed by any key of package algorithm.
func CreateList(template *x509.RevocationList, issuer *x509.Certificate, s Signing) ([]byte, error) {
	t := *template
	t.SignatureAlgorithm = x509.ECDSAWithSHA256
	der, err := x509.CreateRevocationList(rand.Reader, &t, issuer, standIn())
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "crl", "the revocation list could not be encoded")
	}
	var list, tbs cryptobyte.String
	if whole := cryptobyte.String(der); !whole.ReadASN1(&list, cbasn1.SEQUENCE) || !list.ReadASN1Element(&tbs, cbasn1.SEQUENCE) {
		return nil, fault.New(fault.Internal, "crl", "the revocation list could not be read back")
	}
	return s.Sign(tbs, nil)
}

// CreateRequest makes a PKCS#10 request (RFC 2986), as x509.CreateCertificateRequest does, signed by any key of package algorithm.
func CreateRequest(template *x509.CertificateRequest, key crypto.Signer) ([]byte, error) {
	spki, err := EncodePublicKey(key.Public())
	if err != nil {
		return nil, err
	}
	t := *template
	t.SignatureAlgorithm = x509.ECDSAWithSHA256
	der, err := x509.CreateCertificateRequest(rand.Reader, &t, standIn())
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "csr", "the certificate request could not be encoded")
	}
	r, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "csr", "the certificate request could not be read back")
	}
	var content cryptobyte.String
	whole := cryptobyte.String(r.RawTBSCertificateRequest)
	if !whole.ReadASN1(&content, cbasn1.SEQUENCE) {
		return nil, fault.New(fault.Internal, "csr", "the certificate request could not be read back")
	}
	elements, err := replaceKey(content, spki)
	if err != nil {
		return nil, err
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddBytes(elements) })
	info, err := b.Bytes()
	if err != nil {
		return nil, err
	}
	identifier, err := signatureIdentifier(key.Public())
	if err != nil {
		return nil, err
	}
	return finish(info, identifier, key)
}

// Sign signs a TBSCertificate or TBSCertList. It replaces the signature algorithm in tbs with that of s, and the public
// key with spki unless spki is nil.
func (s Signing) Sign(tbs, spki []byte) ([]byte, error) {
	identifier, err := signatureIdentifier(s.Key.Public())
	if err != nil {
		return nil, err
	}
	p, err := takeApart(tbs)
	if err != nil {
		return nil, err
	}
	p.signature = identifier
	if spki != nil {
		if p.after, err = replaceKey(p.after, spki); err != nil {
			return nil, err
		}
	}
	if s.Alternative != nil {
		if err := p.alternative(s.Alternative); err != nil {
			return nil, err
		}
	}
	whole, err := p.join(true)
	if err != nil {
		return nil, err
	}
	return finish(whole, identifier, s.Key)
}

func finish(signed, identifier []byte, key crypto.Signer) ([]byte, error) {
	signature, err := SignBytes(key, signed)
	if err != nil {
		return nil, err
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddBytes(signed)
		b.AddBytes(identifier)
		b.AddASN1BitString(signature)
	})
	return b.Bytes()
}

// SignBytes signs a message with the hash that belongs to the key, or without one for a post-quantum key.
func SignBytes(key crypto.Signer, message []byte) ([]byte, error) {
	hash, err := hashOf(key.Public())
	if err != nil {
		return nil, err
	}
	digest := message
	if hash != 0 {
		h := hash.New()
		h.Write(message)
		digest = h.Sum(nil)
	}
	signature, err := key.Sign(rand.Reader, digest, hash)
	if err == nil && !algorithm.Verify(key.Public(), digest, signature, hash) { // catch a faulty token here
		return nil, fault.New(fault.Internal, "sign", "the signature does not fit the public key; nothing was signed").
			Do("compare the key with its certificate before it signs again")
	}
	if fault.HasReason(err, "not-fips") || fault.HasReason(err, "cannot-sign") {
		return nil, err
	}
	if err != nil {
		code := fault.Internal
		if fault.Is(err, fault.Unavailable) { // an unreachable HSM
			code = fault.Unavailable
		}
		return nil, fault.Wrap(err, code, "signer", "the key could not sign")
	}
	return signature, nil
}

// Scheme is how a classical key signs: its AlgorithmIdentifier in DER (RFC 5758, 3.2; RFC 4055, 5), and the hash.
type Scheme struct {
	Identifier []byte
	Hash       crypto.Hash
	oid        asn1.ObjectIdentifier
}

var schemes = map[x509.SignatureAlgorithm]Scheme{
	x509.ECDSAWithSHA256: scheme(asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 2}, false, crypto.SHA256),
	x509.ECDSAWithSHA384: scheme(asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 3}, false, crypto.SHA384),
	x509.ECDSAWithSHA512: scheme(asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 4}, false, crypto.SHA512),
	x509.SHA384WithRSA:   scheme(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 12}, true, crypto.SHA384),
}

// SchemeOf finds the scheme of a signature algorithm with which CAs sign.
func SchemeOf(a x509.SignatureAlgorithm) (Scheme, bool) {
	s, ok := schemes[a]
	return s, ok
}

func scheme(oid asn1.ObjectIdentifier, null bool, hash crypto.Hash) Scheme {
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1ObjectIdentifier(oid)
		if null {
			b.AddASN1NULL()
		}
	})
	return Scheme{b.BytesOrPanic(), hash, oid} // constants
}

func hashOf(pub crypto.PublicKey) (crypto.Hash, error) {
	if _, ok := pub.(*algorithm.PublicKey); ok {
		return 0, nil
	}
	a, err := algorithm.Signature(pub)
	return schemes[a].Hash, err
}

// signatureIdentifier is the AlgorithmIdentifier with which a key signs, in DER.
func signatureIdentifier(pub crypto.PublicKey) ([]byte, error) {
	var b cryptobyte.Builder
	if p, ok := pub.(*algorithm.PublicKey); ok {
		addIdentifier(&b, p.Algorithm().OID())
		return b.Bytes()
	}
	a, err := algorithm.Signature(pub)
	return schemes[a].Identifier, err
}
