package certificate

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/x509"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

const usagesToEncrypt = x509.KeyUsageKeyEncipherment | x509.KeyUsageDataEncipherment | x509.KeyUsageKeyAgreement | x509.KeyUsageEncipherOnly | x509.KeyUsageDecipherOnly

// keyUsageNames are those of RFC 5280, 4.2.1.3, by the number of their bit.
var keyUsageNames = []string{"digitalSignature", "nonRepudiation", "keyEncipherment", "dataEncipherment", "keyAgreement",
	"keyCertSign", "cRLSign", "encipherOnly", "decipherOnly"}

// KeyUsageNames lists key usages as RFC 5280 writes them.
func KeyUsageNames(u x509.KeyUsage) (out []string) {
	for i, name := range keyUsageNames {
		if u&(1<<i) != 0 {
			out = append(out, name)
		}
	}
	return out
}

// CheckKeyUsage refuses key usages that a key cannot have. Signature-only keys cannot encrypt (RFC 9881, 5; RFC 9909,
// 5; RFC 8813, 3; RFC 8410, 5), and an ML-KEM key allows only keyEncipherment (RFC 9935, 5). A certificate without the
// extension passes.
func CheckKeyUsage(pub crypto.PublicKey, u x509.KeyUsage) error {
	wrong := u & (x509.KeyUsageKeyEncipherment | x509.KeyUsageDataEncipherment)
	switch k := pub.(type) {
	case *algorithm.PublicKey:
		if wrong = u & usagesToEncrypt; !k.Algorithm().Signs() {
			wrong = u &^ x509.KeyUsageKeyEncipherment
		}
	case ed25519.PublicKey:
		wrong = u & usagesToEncrypt
	case *ecdsa.PublicKey:
	default:
		return nil
	}
	if wrong == 0 {
		return nil
	}
	return fault.New(fault.Invalid, "bad-key-usage", "a key of %s cannot be used for %s", algorithm.Name(pub),
		strings.Join(KeyUsageNames(wrong), ", ")).
		Do("leave these key usages out")
}
