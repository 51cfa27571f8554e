package certificate

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"fmt"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// EncodePKCS7 writes certificates as PKCS#7 in PEM (a .p7b file), as `openssl crl2pkcs7 -nocrl` does: SignedData
// without signers.
func EncodePKCS7(cs ...*x509.Certificate) ([]byte, error) {
	none := func(*cryptobyte.Builder) {}
	explicit := cbasn1.Tag(0).ContextSpecific().Constructed()
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1ObjectIdentifier(oidSignedData)
		b.AddASN1(explicit, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
				b.AddASN1Int64(1)
				b.AddASN1(cbasn1.SET, none)
				b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) { b.AddASN1ObjectIdentifier(oidData) })
				b.AddASN1(explicit, func(b *cryptobyte.Builder) {
					for _, c := range cs {
						b.AddBytes(c.Raw)
					}
				})
				b.AddASN1(cbasn1.SET, none)
			})
		})
	})
	der, err := b.Bytes()
	if err != nil {
		return nil, fmt.Errorf("certificate: encode PKCS#7: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PKCS7", Bytes: der}), nil
}

var oidData = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
