package certificate

import (
	"crypto"
	"crypto/x509"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ReadKeys reads the private keys of a file: PKCS#8, PKCS#1 or SEC 1, in PEM or DER. It ignores other content, and
// returns a fault if there is no key. open decrypts an EncryptedPrivateKeyInfo (RFC 5958) to PKCS#8. DecodeKeyPEM, in
// contrast, reads only what Java reads.
func ReadKeys(data []byte, open func(encrypted []byte) ([]byte, error)) ([]crypto.Signer, error) {
	none := fault.New(fault.Invalid, "no-key", "the file holds no private key, or a damaged one").
		Do("give the file that was made with the certificate request, in PEM or DER")
	in, err := readInput(data)
	if fault.HasReason(err, "unknown-format") {
		return nil, none
	}
	if err != nil {
		return nil, err
	}
	ders := [][]byte{in.der}
	if in.der == nil {
		ders = nil
		for _, b := range in.blocks {
			if !strings.HasSuffix(b.Type, "PRIVATE KEY") {
				continue
			}
			if b.Headers["DEK-Info"] != "" {
				return nil, fault.New(fault.Invalid, "bad-key", "the private key is encrypted in the old way of OpenSSL").
					Do("encrypt it as PKCS#8: openssl pkcs8 -topk8 -in FILE -out key.pem")
			}
			ders = append(ders, b.Bytes)
		}
	}
	var out []crypto.Signer
	for _, der := range ders {
		if encrypted(der) {
			if der, err = open(der); err != nil {
				return nil, err
			}
		}
		k, err := anyKey(der)
		if err != nil {
			return nil, err
		}
		out = append(out, k)
	}
	if len(out) == 0 {
		return nil, none
	}
	return out, nil
}

// encrypted reports whether der starts with two nested SEQUENCEs. An unencrypted key starts with a version number in
// every format.
func encrypted(der []byte) bool {
	all, in := cryptobyte.String(der), cryptobyte.String(nil)
	return all.ReadASN1(&in, cbasn1.SEQUENCE) && in.PeekASN1Tag(cbasn1.SEQUENCE)
}

func anyKey(der []byte) (crypto.Signer, error) {
	if k, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return k, nil
	}
	if k, err := x509.ParseECPrivateKey(der); err == nil {
		return k, nil
	}
	return ParseKey(der)
}

// FindPublicKey gives the first public key of a file, as SubjectPublicKeyInfo in DER; nil when there is none. private
// says that the file holds a private key.
func FindPublicKey(data []byte) (spki []byte, private bool) {
	in, err := readInput(data)
	if err != nil {
		return nil, false
	}
	if _, err := x509.ParsePKIXPublicKey(in.der); err == nil {
		return in.der, false
	}
	for _, b := range in.blocks {
		private = private || strings.HasSuffix(b.Type, "PRIVATE KEY")
		if b.Type == "PUBLIC KEY" && spki == nil {
			spki = b.Bytes
		}
	}
	return spki, private
}
