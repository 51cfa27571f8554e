// Package cms encrypts a small secret for the holder of a private key, as CMS EnvelopedData (RFC 5652) that `openssl
// cms -decrypt` and Bouncy Castle can open. It refuses expired certificates, and recipients whose keys are weaker than
// those that CSM generates.
// The content is encrypted with AES-256-CBC, which every reader supports. The content key is encrypted with RSA-OAEP
// and SHA-256 (RFC 3560), or with a key from ephemeral ECDH (RFC 5753).
package cms

import (
	"bytes"
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"hash"
	"time"

	josecipher "github.com/go-jose/go-jose/v4/cipher"
	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

var (
	oidData      = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidEnveloped = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 3}
	oidAES256CBC = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 1, 42}
	oidWrap      = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 1, 45} // AES-256 key wrap, RFC 3394
	oidOAEP      = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 7}
	oidMGF1      = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, 8}
	oidSHA256    = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, 1}
)

// curves maps a curve to the key derivation of RFC 5753, 7.1.4 whose hash is as strong as the curve.
var curves = map[ecdh.Curve]struct {
	scheme asn1.ObjectIdentifier
	hash   func() hash.Hash
}{
	ecdh.P384(): {asn1.ObjectIdentifier{1, 3, 132, 1, 11, 2}, sha512.New384},
	ecdh.P521(): {asn1.ObjectIdentifier{1, 3, 132, 1, 11, 3}, sha512.New},
}

// Recipient is a public key to encrypt to.
type Recipient struct {
	key crypto.PublicKey
	// spki and certificate identify the key. certificate is nil for a bare key.
	spki        []byte
	certificate *x509.Certificate
}

// String names the recipient in messages and audit entries.
func (r *Recipient) String() string {
	if r.certificate != nil {
		return certificate.Subject(r.certificate)
	}
	sum := sha256.Sum256(r.spki)
	return fmt.Sprintf("the %s key %x", algorithm.Name(r.key), sum[:8])
}

// ParseRecipient reads a certificate or a public key, in any common form.
func ParseRecipient(data []byte, now time.Time) (*Recipient, error) {
	r := &Recipient{}
	spki, private := certificate.FindPublicKey(data)
	if private {
		return nil, fault.New(fault.Invalid, "private-key", "the recipient's file holds a private key, which must stay with the recipient").
			Do("make the public one: openssl pkey -in FILE -pubout")
	}
	if spki != nil {
		key, err := x509.ParsePKIXPublicKey(spki)
		if err != nil {
			return nil, errBadRecipient("the public key cannot be read")
		}
		r.key, r.spki = key, spki
	} else {
		certs, err := certificate.ReadCertificates(data)
		if err != nil {
			return nil, errBadRecipient(fault.From(err).Message)
		}
		c := certs[0] // a chain starts with its leaf
		if now.After(c.NotAfter) {
			return nil, fault.New(fault.Refused, "recipient-expired", "the certificate of the recipient %s expired on %s",
				certificate.Subject(c), c.NotAfter.UTC().Format(time.DateOnly)).
				Do("ask the recipient for a valid one, or for the public key alone")
		}
		r.key, r.spki, r.certificate = c.PublicKey, c.RawSubjectPublicKeyInfo, c
	}
	if err := algorithm.CheckCA(r.key); err != nil {
		return nil, fault.New(fault.Refused, "weak-recipient",
			"the recipient's key (%s) is weaker than the private key that it would protect", algorithm.Name(r.key)).
			Do("use a key of one of %v: openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384", algorithm.All())
	}
	return r, nil
}

func errBadRecipient(why string) error {
	return fault.New(fault.Invalid, "bad-recipient", "the recipient holds no public key: %s", why).
		Do("give a certificate, or a public key in PEM (openssl pkey -in KEY -pubout)")
}

// Seal encrypts plain for the recipient and returns it as PEM, for `openssl cms -decrypt -inform PEM`.
func (r *Recipient) Seal(plain []byte) ([]byte, error) {
	secret := make([]byte, 32+aes.BlockSize)
	_, _ = rand.Read(secret) // never fails (crypto/rand, Go 1.24)
	defer clear(secret[:32])
	key, iv := secret[:32], secret[32:]
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("cms: AES: %w", err)
	}
	pad := aes.BlockSize - len(plain)%aes.BlockSize
	body := append(bytes.Clone(plain), bytes.Repeat([]byte{byte(pad)}, pad)...)
	cipher.NewCBCEncrypter(block, iv).CryptBlocks(body, body)

	version, info, err := r.recipientInfo(key)
	if err != nil {
		return nil, err
	}
	var b cryptobyte.Builder
	addSequence(&b, func(b *cryptobyte.Builder) {
		b.AddASN1ObjectIdentifier(oidEnveloped)
		b.AddASN1(contextTag(0), func(b *cryptobyte.Builder) {
			addSequence(b, func(b *cryptobyte.Builder) {
				b.AddASN1Int64(version)
				b.AddASN1(cbasn1.SET, info)
				addSequence(b, func(b *cryptobyte.Builder) {
					b.AddASN1ObjectIdentifier(oidData)
					algorithmID(b, oidAES256CBC, func(b *cryptobyte.Builder) { b.AddASN1OctetString(iv) })
					b.AddASN1(cbasn1.Tag(0).ContextSpecific(), func(b *cryptobyte.Builder) { b.AddBytes(body) })
				})
			})
		})
	})
	der, err := b.Bytes()
	if err != nil {
		return nil, fmt.Errorf("cms: encode: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CMS", Bytes: der}), nil
}

// recipientInfo returns a writer of the RecipientInfo, and the matching version of EnvelopedData (RFC 5652, 6.1).
func (r *Recipient) recipientInfo(key []byte) (version int64, info cryptobyte.BuilderContinuation, err error) {
	if k, ok := r.key.(*rsa.PublicKey); ok {
		info, err = r.keyTransInfo(k, key)
		if r.certificate != nil {
			return 0, info, err
		}
		return 2, info, err
	}
	k, ok := r.key.(*ecdsa.PublicKey)
	if !ok {
		return 0, nil, errBadRecipient("nothing can be encrypted for a key of kind " + algorithm.Name(r.key))
	}
	public, err := k.ECDH()
	if err != nil {
		return 0, nil, errBadRecipient("its curve is not supported")
	}
	info, err = r.keyAgreeInfo(public, key)
	return 2, info, err
}

// keyTransInfo returns a writer of a KeyTransRecipientInfo.
func (r *Recipient) keyTransInfo(public *rsa.PublicKey, key []byte) (cryptobyte.BuilderContinuation, error) {
	wrapped, err := rsa.EncryptOAEP(sha256.New(), rand.Reader, public, key, nil)
	if err != nil {
		return nil, fmt.Errorf("cms: RSA: %w", err)
	}
	hashID := func(b *cryptobyte.Builder) {
		algorithmID(b, oidSHA256, func(b *cryptobyte.Builder) { b.AddASN1NULL() })
	}
	return func(b *cryptobyte.Builder) {
		addSequence(b, func(b *cryptobyte.Builder) {
			if r.certificate != nil {
				b.AddASN1Int64(0)
			} else {
				b.AddASN1Int64(2)
			}
			r.addKeyID(b, cbasn1.Tag(0).ContextSpecific())
			algorithmID(b, oidOAEP, func(b *cryptobyte.Builder) {
				addSequence(b, func(b *cryptobyte.Builder) {
					b.AddASN1(contextTag(0), hashID)
					b.AddASN1(contextTag(1), func(b *cryptobyte.Builder) { algorithmID(b, oidMGF1, hashID) })
				})
			})
			b.AddASN1OctetString(wrapped)
		})
	}, nil
}

// keyAgreeInfo returns a writer of a KeyAgreeRecipientInfo with an ephemeral key.
func (r *Recipient) keyAgreeInfo(public *ecdh.PublicKey, key []byte) (cryptobyte.BuilderContinuation, error) {
	curve, ok := curves[public.Curve()]
	if !ok {
		return nil, errBadRecipient("its curve is not supported")
	}
	own, err := public.Curve().GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("cms: ephemeral key: %w", err)
	}
	shared, err := own.ECDH(public)
	if err != nil {
		return nil, fmt.Errorf("cms: ECDH: %w", err)
	}
	defer clear(shared)
	// The ephemeral key includes its curve's parameters, as the recipient's SubjectPublicKeyInfo does.
	spki, err := x509.MarshalPKIXPublicKey(own.PublicKey())
	if err != nil {
		return nil, fmt.Errorf("cms: ephemeral key: %w", err)
	}
	kek, err := deriveKEK(curve.hash(), shared)
	if err != nil {
		return nil, err
	}
	defer clear(kek)
	block, err := aes.NewCipher(kek)
	if err != nil {
		return nil, fmt.Errorf("cms: AES: %w", err)
	}
	wrapped, err := josecipher.KeyWrap(block, key)
	if err != nil {
		return nil, fmt.Errorf("cms: key wrap: %w", err)
	}
	return func(b *cryptobyte.Builder) {
		b.AddASN1(contextTag(1), func(b *cryptobyte.Builder) {
			b.AddASN1Int64(3)
			b.AddASN1(contextTag(0), func(b *cryptobyte.Builder) {
				b.AddASN1(contextTag(1), func(b *cryptobyte.Builder) { b.AddBytes(contentOf(spki)) })
			})
			algorithmID(b, curve.scheme, wrapID)
			addSequence(b, func(b *cryptobyte.Builder) {
				addSequence(b, func(b *cryptobyte.Builder) {
					r.addKeyID(b, contextTag(0))
					b.AddASN1OctetString(wrapped)
				})
			})
		})
	}, nil
}

// deriveKEK implements the key derivation of X9.63 with the ECC-CMS-SharedInfo of RFC 5753, 7.2. One hash is enough for
// 32 bytes.
func deriveKEK(h hash.Hash, shared []byte) ([]byte, error) {
	var b cryptobyte.Builder
	addSequence(&b, func(b *cryptobyte.Builder) {
		wrapID(b)
		b.AddASN1(contextTag(2), func(b *cryptobyte.Builder) { b.AddASN1OctetString([]byte{0, 0, 1, 0}) }) // 256 bits
	})
	info, err := b.Bytes()
	if err != nil {
		return nil, fmt.Errorf("cms: encode: %w", err)
	}
	h.Write(shared)
	h.Write([]byte{0, 0, 0, 1})
	h.Write(info)
	return h.Sum(nil)[:32], nil
}

// addKeyID identifies the recipient's key by the issuer and serial number of its certificate, or by the SHA-1 of a bare
// key (RFC 5280, 4.2.1.2). keyID is the tag for the latter, which differs between the two kinds of RecipientInfo.
func (r *Recipient) addKeyID(b *cryptobyte.Builder, keyID cbasn1.Tag) {
	if r.certificate != nil {
		addSequence(b, func(b *cryptobyte.Builder) {
			b.AddBytes(r.certificate.RawIssuer)
			b.AddASN1BigInt(r.certificate.SerialNumber)
		})
		return
	}
	var info struct {
		Algorithm asn1.RawValue
		Key       asn1.BitString
	}
	if _, err := asn1.Unmarshal(r.spki, &info); err != nil {
		b.SetError(err)
		return
	}
	sum := sha1.Sum(info.Key.Bytes)
	b.AddASN1(keyID, func(b *cryptobyte.Builder) {
		if keyID == contextTag(0) { // a RecipientKeyIdentifier
			b.AddASN1OctetString(sum[:])
		} else {
			b.AddBytes(sum[:])
		}
	})
}

func wrapID(b *cryptobyte.Builder) { algorithmID(b, oidWrap, nil) }

func algorithmID(b *cryptobyte.Builder, id asn1.ObjectIdentifier, parameters cryptobyte.BuilderContinuation) {
	addSequence(b, func(b *cryptobyte.Builder) {
		b.AddASN1ObjectIdentifier(id)
		if parameters != nil {
			parameters(b)
		}
	})
}

func addSequence(b *cryptobyte.Builder, f cryptobyte.BuilderContinuation) {
	b.AddASN1(cbasn1.SEQUENCE, f)
}

func contextTag(n uint8) cbasn1.Tag { return cbasn1.Tag(n).ContextSpecific().Constructed() }

// contentOf returns a DER value without its tag and length.
func contentOf(der []byte) []byte {
	in, out := cryptobyte.String(der), cryptobyte.String(nil)
	in.ReadAnyASN1(&out, nil)
	return out
}
