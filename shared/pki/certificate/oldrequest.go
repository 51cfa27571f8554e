package certificate

import (
	"bytes"
	"crypto/x509"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DER object identifiers of the attribute that holds the requested extensions: the one from PKCS#9 (RFC 2985, 5.4.2),
// and the one that older Microsoft tools write.
var (
	standardExtensions  = []byte{0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x09, 0x0e}
	microsoftExtensions = []byte{0x06, 0x0a, 0x2b, 0x06, 0x01, 0x04, 0x01, 0x82, 0x37, 0x02, 0x01, 0x0e}
)

// readAsWritten parses two kinds of request that openssl accepts and crypto/x509 does not: those without the attributes
// field, which some devices omit, and those with Microsoft's extensions attribute. The signature is still checked over
// the original bytes. cause is the error from crypto/x509; it is returned for any other request.
func readAsWritten(der []byte, cause error) (*x509.CertificateRequest, error) {
	whole := cryptobyte.String(der)
	var outer, signed, info, version, subject, key, attributes cryptobyte.String
	var present bool
	tag := cbasn1.Tag(0).ContextSpecific().Constructed()
	if !whole.ReadASN1(&outer, cbasn1.SEQUENCE) || !outer.ReadASN1Element(&signed, cbasn1.SEQUENCE) {
		return nil, cause
	}
	rest := signed
	if !rest.ReadASN1(&info, cbasn1.SEQUENCE) || !info.ReadASN1Element(&version, cbasn1.INTEGER) ||
		!info.ReadASN1Element(&subject, cbasn1.SEQUENCE) ||
		!info.ReadASN1Element(&key, cbasn1.SEQUENCE) || !info.ReadOptionalASN1(&attributes, &present, tag) || cause != nil && present {
		return nil, cause
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddBytes(version)
			b.AddBytes(subject)
			b.AddBytes(key)
			b.AddASN1(tag, func(b *cryptobyte.Builder) { addStandard(b, attributes) })
		})
		b.AddBytes(outer) // algorithm and signature
	})
	rewritten, err := b.Bytes()
	if err != nil {
		return nil, err
	}
	r, err := x509.ParseCertificateRequest(rewritten)
	if err != nil {
		return nil, err
	}
	r.Raw, r.RawTBSCertificateRequest = der, signed
	return r, nil
}

// addStandard copies the attributes, replacing Microsoft's object identifier with the standard one.
func addStandard(b *cryptobyte.Builder, attributes cryptobyte.String) {
	for !attributes.Empty() {
		var one cryptobyte.String
		if !attributes.ReadASN1(&one, cbasn1.SEQUENCE) {
			return
		}
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			if value, ok := bytes.CutPrefix(one, microsoftExtensions); ok {
				b.AddBytes(standardExtensions)
				one = value
			}
			b.AddBytes(one)
		})
	}
}

// unreadableRequest adds a remedy to a parse error. It matches the error's text, because crypto/x509 has no typed
// errors for this.
func unreadableRequest(err error) error {
	f := fault.Wrap(err, fault.Invalid, "bad-csr", "the certificate request cannot be read")
	if strings.Contains(err.Error(), "SAN dNSName is malformed") {
		return f.Do("write DNS names in their ASCII form, which begins with xn--")
	}
	return f.Do("send a PKCS#10 request in DER, or as PEM")
}
