package probe

import (
	"bytes"
	"crypto/x509"
	"math/big"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"
)

// ParseCertificate is x509.ParseCertificate, but it also accepts a negative serial number, which old appliances use.
func ParseCertificate(der []byte) (*x509.Certificate, error) {
	c, err := x509.ParseCertificate(der)
	if err == nil {
		return c, nil
	}
	patched := bytes.Clone(der)
	var tbs, serial cryptobyte.String
	s := cryptobyte.String(patched)
	if !s.ReadASN1(&s, asn1.SEQUENCE) || !s.ReadASN1(&tbs, asn1.SEQUENCE) ||
		!tbs.SkipOptionalASN1(asn1.Tag(0).Constructed().ContextSpecific()) {
		return nil, err
	}
	number, original := tbs, new(big.Int)
	if !number.ReadASN1Integer(original) || !tbs.ReadASN1(&serial, asn1.INTEGER) {
		return nil, err
	}
	sign := serial[0]
	serial[0] = 1
	if c, err = x509.ParseCertificate(patched); err != nil {
		return nil, err
	}
	serial[0], c.SerialNumber = sign, original // c.Raw is patched, so this restores it
	return c, nil
}
