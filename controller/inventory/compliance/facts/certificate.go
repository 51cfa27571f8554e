package facts

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// AddCertificate adds what a certificate says about itself.
func AddCertificate(f catalog.Facts, c *x509.Certificate, now time.Time) {
	f["subject"], f["issuer"] = c.Subject.String(), c.Issuer.String()
	f["self_signed"], f["hybrid"] = certificate.SelfIssued(c), certificate.Hybrid(c.Extensions)
	f["signature"] = certificate.SignatureName(c.Raw, c.SignatureAlgorithm)
	f["dns"], f["ips"], f["uris"] = c.DNSNames, texts(c.IPAddresses), texts(c.URIs)
	f["age"], f["lifetime"], f["remaining"] = now.Sub(c.NotBefore), c.NotAfter.Sub(c.NotBefore), c.NotAfter.Sub(now)
	addKeyFacts(f, c)
}

func texts[T fmt.Stringer](values []T) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = v.String()
	}
	return out
}

// addKeyFacts adds nothing for a kind of key that CSM does not know.
func addKeyFacts(f catalog.Facts, c *x509.Certificate) {
	key := certificate.KeyOf(c)
	switch k := key.(type) {
	case *rsa.PublicKey:
		f["key_type"], f["key_bits"] = "RSA", k.N.BitLen()
	case *ecdsa.PublicKey:
		f["key_type"], f["key_bits"] = "ECDSA", k.Params().BitSize
	case ed25519.PublicKey:
		f["key_type"], f["key_bits"] = "Ed25519", 256
	case *algorithm.PublicKey:
		f["key_type"] = "post-quantum"
	default:
		return
	}
	f["key_algorithm"] = algorithm.Name(key)
}
