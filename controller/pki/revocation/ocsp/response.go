package ocsp

import (
	"crypto"
	"crypto/sha1"
	"crypto/sha512"
	"crypto/x509"
	"encoding/asn1"
	"io"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// failure is an OCSPResponseStatus without an answer (RFC 6960, 4.2.1). It is not signed.
type failure byte

const (
	malformedRequest failure = 1
	tryLater         failure = 3
	unauthorized     failure = 6
)

// der of an OCSPResponse that holds nothing but the status.
func (f failure) der() []byte { return []byte{0x30, 3, 0x0a, 1, byte(f)} }

// Status is a certificate's revocation status.
type Status struct {
	// Issued is false for a certificate that the issuer did not make: the answer is "unknown".
	Issued, Revoked bool
	// At and Reason (RFC 5280, 5.3.1) of a revocation.
	At     time.Time
	Reason int
}

// answer is the part of a response about one certificate.
type answer struct {
	id []byte
	Status
}

// validity is the period in which a response is valid.
type validity struct {
	thisUpdate, nextUpdate time.Time
}

var (
	oidSHA384  = asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 3} // ecdsa-with-SHA384
	oidBasic   = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 48, 1, 1}
	primitive0 = cbasn1.Tag(0).ContextSpecific()
	primitive2 = cbasn1.Tag(2).ContextSpecific()
)

// sign makes an OCSPResponse (RFC 6960, 4.2.1). golang.org/x/crypto/ocsp makes none with a nonce or for several certificates.
func (s *signer) sign(rand io.Reader, answers []answer, nonce []byte, l validity) ([]byte, error) {
	b := cryptobyte.NewBuilder(make([]byte, 0, 256))
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1(constructed2, func(b *cryptobyte.Builder) { b.AddASN1OctetString(s.keyHash) })
		b.AddASN1GeneralizedTime(l.thisUpdate)
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			for _, a := range answers {
				b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { a.add(b, l) })
			}
		})
		if nonce != nil {
			b.AddASN1(constructed1, func(b *cryptobyte.Builder) {
				b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
					b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
						b.AddASN1ObjectIdentifier(oidNonce)
						b.AddASN1OctetString(nonce)
					})
				})
			})
		}
	})
	tbs, err := b.Bytes()
	if err != nil {
		return nil, err
	}
	digest := sha512.Sum384(tbs)
	signature, err := s.key.Sign(rand, digest[:], crypto.SHA384)
	if err != nil {
		return nil, err
	}
	out := cryptobyte.NewBuilder(make([]byte, 0, len(tbs)+len(s.certificate.Raw)+256))
	out.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1Enum(0) // successful
		b.AddASN1(constructed0, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
				b.AddASN1ObjectIdentifier(oidBasic)
				b.AddASN1(cbasn1.OCTET_STRING, func(b *cryptobyte.Builder) {
					b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
						b.AddBytes(tbs)
						b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddASN1ObjectIdentifier(oidSHA384) })
						b.AddASN1BitString(signature)
						b.AddASN1(constructed0, func(b *cryptobyte.Builder) {
							b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddBytes(s.certificate.Raw) })
						})
					})
				})
			})
		})
	})
	return out.Bytes()
}

// add writes the content of a SingleResponse.
func (a answer) add(b *cryptobyte.Builder, l validity) {
	b.AddBytes(a.id)
	switch {
	case a.Revoked:
		b.AddASN1(constructed1, func(b *cryptobyte.Builder) {
			b.AddASN1GeneralizedTime(a.At)
			if a.Reason > 0 {
				b.AddASN1(constructed0, func(b *cryptobyte.Builder) { b.AddASN1Enum(int64(a.Reason)) })
			}
		})
	case a.Issued:
		b.AddASN1(primitive0, func(*cryptobyte.Builder) {})
	default:
		b.AddASN1(primitive2, func(*cryptobyte.Builder) {})
	}
	b.AddASN1GeneralizedTime(l.thisUpdate)
	b.AddASN1(constructed0, func(b *cryptobyte.Builder) { b.AddASN1GeneralizedTime(l.nextUpdate) })
}

// signer signs the responses about an issuer's certificates.
type signer struct {
	// key of P-384.
	key         crypto.Signer
	certificate *x509.Certificate
	keyHash     []byte
}

func newSigner(key crypto.Signer, c *x509.Certificate) *signer {
	sum := sha1.Sum(publicKeyBits(c)) // what RFC 6960, 4.2.1 says
	return &signer{key: key, certificate: c, keyHash: sum[:]}
}

// publicKeyBits are the bits of a public key without its algorithm.
func publicKeyBits(c *x509.Certificate) []byte {
	var info, identifier cryptobyte.String
	var bits asn1.BitString
	if s := cryptobyte.String(c.RawSubjectPublicKeyInfo); !s.ReadASN1(&info, cbasn1.SEQUENCE) ||
		!info.ReadASN1(&identifier, cbasn1.SEQUENCE) || !info.ReadASN1BitString(&bits) {
		return nil // crypto/x509 has read it before
	}
	return bits.Bytes
}
