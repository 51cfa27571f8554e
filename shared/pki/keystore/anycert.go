package keystore

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// ParseCertificate parses any certificate that a JVM accepts. Go's parser refuses some, for example for a negative
// serial, an @ in a PrintableString or an unknown curve. CSM must not lose a certificate that is trusted today, so it
// parses these without the offending parts. Raw and the other raw fields always hold the original bytes.
func ParseCertificate(der []byte) (*x509.Certificate, error) {
	if outer, _, err := firstElement(der); err == nil {
		der = outer.full // a JVM ignores trailing bytes
	}
	der = bytes.Clone(der) // the caller may wipe what it read
	c, err := certificate.Parse(der)
	if err == nil || len(der) > certificate.MaxCertificate {
		return c, err
	}
	if c := parseLeniently(der); c != nil {
		return c, nil
	}
	return nil, err
}

// unknownKey takes the place of a public key that Go cannot read while the rest is parsed.
var unknownKey = append([]byte{0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21, 0x00}, make([]byte, 32)...)

// parseLeniently parses a copy with placeholder names and serial. If that fails, it also leaves out the key, the
// extensions, or both. It returns nil if every attempt fails.
func parseLeniently(der []byte) *x509.Certificate {
	parts, err := sequence(der, 3)
	if err != nil {
		return nil
	}
	fields, err := parts[0].children(tagSequence, 6)
	if err != nil {
		return nil
	}
	first := 0
	if fields[0].explicit0() {
		first = 1
	}
	if len(fields) < first+6 || !fields[first].is(asn1.TagInteger) {
		return nil
	}
	issuer, subject, key := fields[first+2], fields[first+4], fields[first+5]
	for _, without := range []struct{ key, extensions bool }{{}, {key: true}, {extensions: true}, {true, true}} {
		var tbs []byte
		for i, f := range fields {
			switch {
			case i == first:
				tbs = append(tbs, 2, 1, 1)
			case i == first+2, i == first+4:
				tbs = append(tbs, 0x30, 0)
			case i == first+5 && without.key:
				tbs = append(tbs, unknownKey...)
			case i > first+5 && without.extensions:
			default:
				tbs = append(tbs, f.full...)
			}
		}
		c, err := x509.ParseCertificate(wrap(wrap(tbs), parts[1].full, parts[2].full))
		if err != nil {
			continue
		}
		c.Raw, c.RawTBSCertificate = der, parts[0].full
		c.RawIssuer, c.RawSubject, c.RawSubjectPublicKeyInfo = issuer.full, subject.full, key.full
		c.Issuer, c.Subject, c.SerialNumber = lenientName(issuer), lenientName(subject), signed(fields[first].body)
		if without.key {
			c.PublicKey, c.PublicKeyAlgorithm = nil, x509.UnknownPublicKeyAlgorithm
		}
		return c
	}
	return nil
}

func wrap(parts ...[]byte) []byte {
	out, _ := asn1.Marshal(asn1.RawValue{Tag: tagSequence, IsCompound: true, Bytes: bytes.Join(parts, nil)})
	return out
}

func signed(b []byte) *big.Int {
	n := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n
}

// lenientName reads the values of a name, ignoring the character limits of their string types.
func lenientName(name element) (n pkix.Name) {
	var seq pkix.RDNSequence
	rdns, _ := elements(name.body)
	for _, rdn := range rdns {
		pairs, _ := elements(rdn.body)
		for _, p := range pairs {
			kv, err := p.children(tagSequence, 2)
			if err != nil {
				continue
			}
			var id asn1.ObjectIdentifier
			if _, err := asn1.Unmarshal(kv[0].full, &id); err == nil {
				seq = append(seq, pkix.RelativeDistinguishedNameSET{{Type: id, Value: string(bytes.ToValidUTF8(kv[1].body, []byte("?")))}})
			}
		}
	}
	n.FillFromRDNSequence(&seq)
	return n
}
