package certificate

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/ber"
)

// ReadCertificates reads certificates in the formats that CAs deliver: PEM with or without surrounding text, DER,
// PKCS#7 (.p7b) in either or in BER, or base64 of these. It keeps the order of the file. DecodePEM, in contrast, reads only what
// Java reads.
func ReadCertificates(data []byte) ([]*x509.Certificate, error) {
	if len(data) > MaxPiecesFile {
		return nil, fault.New(fault.Invalid, "pem-too-large", "the file is larger than %d MiB", MaxPiecesFile>>20).Do("split it")
	}
	in, err := readAnyInput(data)
	if err != nil && bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		return nil, fault.New(fault.Invalid, "no-certificate", "the file is a zip archive").Do("unpack it, and send the files in it")
	}
	if fault.HasReason(err, "unknown-format") {
		return nil, fault.New(fault.Invalid, "no-certificate", "the file holds no certificate: %s", fault.From(err).Message).
			Do("send the certificates as PEM")
	}
	if err != nil {
		return nil, err
	}
	if in.der != nil {
		return certificatesIn(in.der, nil)
	}
	var out []*x509.Certificate
	found := map[string]bool{}
	for _, b := range in.blocks {
		found[b.Type] = true
		if b.Type == "TRUSTED CERTIFICATE" { // openssl x509 -trustout appends trust settings
			first, rest := cryptobyte.String(nil), cryptobyte.String(b.Bytes)
			if rest.ReadASN1Element(&first, cbasn1.SEQUENCE) {
				b.Bytes = first
			}
		}
		if strings.HasSuffix(b.Type, "CERTIFICATE") || strings.HasPrefix(b.Type, "PKCS7") ||
			strings.HasPrefix(b.Type, "PKCS #7") || b.Type == "CMS" {
			if out, err = certificatesIn(b.Bytes, out); err != nil {
				return nil, err
			}
		}
	}
	if len(out) > 0 {
		return out, nil
	}
	if found["CERTIFICATE REQUEST"] || found["NEW CERTIFICATE REQUEST"] {
		return nil, fault.New(fault.Invalid, "no-certificate", "the file holds a certificate request, and no certificate").
			Do("send the certificate that the CA made from this request")
	}
	return nil, fault.New(fault.Invalid, "no-certificate", "there is no certificate in the PEM text")
}

// certificatesIn appends the certificates in one or more DER values to out. It goes by content and not by PEM label,
// because Microsoft's CA labels PKCS#7 as CERTIFICATE.
func certificatesIn(der []byte, out []*x509.Certificate) ([]*x509.Certificate, error) {
	rest := cryptobyte.String(der)
	for !rest.Empty() {
		if info, found := cutContentInfo(&rest); found {
			ders, err := signedData(info)
			if err != nil {
				return nil, err
			}
			cs, err := ParseAll(ders)
			if err != nil {
				return nil, err
			}
			out = append(out, cs...)
			continue
		}

		var value, body cryptobyte.String
		if !rest.ReadASN1Element(&value, cbasn1.SEQUENCE) {
			return nil, fault.New(fault.Invalid, "bad-certificate", "the certificate is truncated or not DER").
				Do("convert it with `openssl x509 -in FILE -out certificate.pem`")
		}
		inner := value
		var version int
		if inner.ReadASN1(&body, cbasn1.SEQUENCE) && body.ReadASN1Integer(&version) && version == 3 {
			return nil, fault.New(fault.Invalid, "no-certificate", "the file is a PKCS#12 keystore").
				Do("take the certificates out with `openssl pkcs12 -in FILE -nokeys -out chain.pem`; the keystore with its key stays where it is")
		}
		c, err := Parse(value)
		if err != nil {
			return nil, fault.From(err).
				Do("the problem is in certificate %d of the file; ask its CA for a certificate that follows RFC 5280", len(out)+1)
		}
		out = append(out, c)
	}
	return out, nil
}

var oidSignedData = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 2}

// cutContentInfo removes a ContentInfo of PKCS#7 from the start of rest, and returns its body. It may be BER.
func cutContentInfo(rest *cryptobyte.String) (body []byte, found bool) {
	e, after, err := ber.Read(*rest)
	isSequence := err == nil && e.Full[0] == byte(cbasn1.SEQUENCE)
	if !isSequence || !cryptobyte.String(e.Body).PeekASN1Tag(cbasn1.OBJECT_IDENTIFIER) {
		return nil, false
	}

	*rest = after
	return e.Body, true
}

// readBER is ReadASN1 for BER. out may be in.
func readBER(in, out *cryptobyte.String, tag cbasn1.Tag) bool {
	e, rest, err := ber.Read(*in)
	if err != nil || e.Full[0] != byte(tag) {
		return false
	}

	*in = rest
	*out = e.Body
	return true
}

// signedData returns the certificates of PKCS#7 (RFC 2315, 9.1; RFC 5652, 5.1). They are a set, so their order has no
// meaning. info is the body of a ContentInfo.
func signedData(info cryptobyte.String) ([][]byte, error) {
	var kind asn1.ObjectIdentifier
	var signed, skipped, certs cryptobyte.String
	tag := cbasn1.Tag(0).ContextSpecific().Constructed()

	isSigned := info.ReadASN1ObjectIdentifier(&kind) && kind.Equal(oidSignedData) &&
		readBER(&info, &info, tag) && readBER(&info, &signed, cbasn1.SEQUENCE)
	hasHead := readBER(&signed, &skipped, cbasn1.INTEGER) && readBER(&signed, &skipped, cbasn1.SET) && readBER(&signed, &skipped, cbasn1.SEQUENCE)
	if !isSigned || !hasHead || !readBER(&signed, &certs, tag) {
		return nil, fault.New(fault.Invalid, "no-certificate", "the PKCS#7 file holds no certificates that can be read").
			Do("convert it with `openssl pkcs7 -print_certs -in FILE -out chain.pem`, and -inform DER for a binary file")
	}

	var out [][]byte
	for !certs.Empty() {
		var one cryptobyte.String
		if !certs.ReadASN1Element(&one, cbasn1.SEQUENCE) {
			return nil, fault.New(fault.Invalid, "bad-certificate", "a certificate of the PKCS#7 file cannot be read")
		}
		out = append(out, one)
	}
	return out, nil
}
