package certificate

import (
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// A hybrid certificate carries a second, post-quantum signature in extensions (ITU-T X.509 (10/2019), 9.8), which other
// software ignores. The second signature covers everything except itself and the first signature's algorithm. The first
// signature also covers the second.
var (
	oidAlternativeKey       = asn1.ObjectIdentifier{2, 5, 29, 72}
	oidAlternativeAlgorithm = asn1.ObjectIdentifier{2, 5, 29, 73}
	oidAlternativeValue     = asn1.ObjectIdentifier{2, 5, 29, 74}
)

// AlternativeKeyExtension returns the extension that holds a CA's second key. Leaves have none: nothing would use it.
func AlternativeKeyExtension(pub crypto.PublicKey) (pkix.Extension, error) {
	spki, err := EncodePublicKey(pub)
	return pkix.Extension{Id: oidAlternativeKey, Value: spki}, err
}

// AlternativeKey is the second public key in the certificate of a CA; nil when it has none.
func AlternativeKey(ca *x509.Certificate) (crypto.PublicKey, error) {
	for _, e := range ca.Extensions {
		if e.Id.Equal(oidAlternativeKey) {
			return ParsePublicKey(e.Value)
		}
	}
	return nil, nil
}

// Hybrid says whether a certificate or list carries a second signature.
func Hybrid(extensions []pkix.Extension) bool {
	for _, e := range extensions {
		if e.Id.Equal(oidAlternativeValue) {
			return true
		}
	}
	return false
}

// AddAlternative signs a TBSCertificate with the issuer's second key and returns it with that signature inside. The
// caller then adds the classical signature.
func AddAlternative(tbs []byte, key crypto.Signer) ([]byte, error) {
	p, err := takeApart(tbs)
	if err != nil {
		return nil, err
	}
	if err := p.alternative(key); err != nil {
		return nil, err
	}
	return p.join(true)
}

// alternative adds the second signature.
func (p *parts) alternative(key crypto.Signer) error {
	if p.wrapper == 0 {
		return fault.New(fault.Internal, "sign", "a certificate without extensions cannot carry a second signature")
	}
	identifier, err := signatureIdentifier(key.Public())
	if err != nil {
		return err
	}
	p.drop(oidAlternativeAlgorithm)
	p.drop(oidAlternativeValue)
	if err := p.add(oidAlternativeAlgorithm, identifier); err != nil {
		return err
	}
	signed, err := p.join(false)
	if err != nil {
		return err
	}
	signature, err := SignBytes(key, signed)
	if err != nil {
		return err
	}
	var b cryptobyte.Builder
	b.AddASN1BitString(signature)
	value, err := b.Bytes()
	if err != nil {
		return err
	}
	return p.add(oidAlternativeValue, value)
}

func (p *parts) add(id asn1.ObjectIdentifier, value []byte) error {
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1ObjectIdentifier(id)
		b.AddASN1OctetString(value)
	})
	extension, err := b.Bytes()
	p.extensions = append(p.extensions, extension)
	return err
}

// CheckAlternative verifies the second signature of a certificate or revocation list with the issuer's second key.
// signed is RawTBSCertificate or RawTBSRevocationList. The fault's reason is "no-alternative" for a missing signature
// and "bad-alternative" for a wrong one.
func CheckAlternative(signed []byte, issuer *x509.Certificate) error {
	key, err := AlternativeKey(issuer)
	if err != nil {
		return err
	}
	if key == nil {
		return fault.New(fault.Refused, "no-alternative", "%s has no post-quantum key", Subject(issuer)).
			Do("check the first signature alone, or use a hybrid CA")
	}
	if err := algorithm.CheckFIPS(algorithm.Name(key),
		"check hybrid certificates with a program that does not run in FIPS mode"); err != nil {
		return err
	}
	p, err := takeApart(signed)
	if err != nil {
		return err
	}
	value, named := p.drop(oidAlternativeValue), extensionValue(p.find(oidAlternativeAlgorithm))
	if value == nil || named == nil {
		return fault.New(fault.Refused, "no-alternative", "the post-quantum signature of %s is missing", Subject(issuer)).
			Do(reissue)
	}
	wrong := fault.New(fault.Refused, "bad-alternative", "the post-quantum signature of %s is wrong", Subject(issuer)).
		Do(reissue)
	bits, signature := cryptobyte.String(extensionValue(value)), asn1.BitString{}
	if !bits.ReadASN1BitString(&signature) || !bits.Empty() || signature.BitLength%8 != 0 {
		return wrong
	}
	message, err := p.join(false)
	if err != nil {
		return err
	}
	if !verifies(key, named, message, signature.Bytes) {
		return wrong
	}
	return nil
}

// CheckSecondSignatures verifies the second signature of each certificate of a chain (leaf first) whose issuer, in the chain or among the
// roots, has a second key. A chain of classical CAs passes.
func CheckSecondSignatures(chain, roots []*x509.Certificate) error {
	for i, c := range chain {
		for _, above := range slices.Concat(chain[i+1:], roots) {
			if key, err := AlternativeKey(above); err != nil || key == nil || !SignedBy(c, above) {
				continue
			}
			if err := CheckAlternative(c.RawTBSCertificate, above); err != nil {
				return err
			}
		}
	}
	return nil
}

const reissue = "do not trust it, and issue it again: a certificate that was forged with the classical key alone looks like this"

func (p *parts) find(id asn1.ObjectIdentifier) []byte {
	copied := *p
	return copied.drop(id)
}

// extensionValue returns the value of a DER extension, or nil if it is malformed.
func extensionValue(extension []byte) []byte {
	var inner, value cryptobyte.String
	var oid asn1.ObjectIdentifier
	whole := cryptobyte.String(extension)
	if !whole.ReadASN1(&inner, cbasn1.SEQUENCE) || !inner.ReadASN1ObjectIdentifier(&oid) ||
		!inner.SkipOptionalASN1(cbasn1.BOOLEAN) || !inner.ReadASN1(&value, cbasn1.OCTET_STRING) || !inner.Empty() {
		return nil
	}
	return value
}

// verifies says whether a message was signed by a key, with the algorithm that an AlgorithmIdentifier names.
func verifies(key crypto.PublicKey, identifier, message, signature []byte) bool {
	var inner cryptobyte.String
	var oid asn1.ObjectIdentifier
	if named := cryptobyte.String(identifier); !named.ReadASN1(&inner, cbasn1.SEQUENCE) || !named.Empty() ||
		!inner.ReadASN1ObjectIdentifier(&oid) {
		return false
	}
	if k, ok := key.(*algorithm.PublicKey); ok {
		return inner.Empty() && oid.Equal(k.Algorithm().OID()) && k.Verify(message, signature)
	}
	for name, s := range schemes {
		if s.oid.Equal(oid) {
			return (&x509.Certificate{PublicKey: key}).CheckSignature(name, message, signature) == nil
		}
	}
	return false
}
