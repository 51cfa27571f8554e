package issuance

import (
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

// What the extensions of a request ask for; crypto/x509 reads those of certificates only.

// usageIDs reads the extended key usages of a request (RFC 5280, 4.2.1.12).
func usageIDs(value []byte) (out []asn1.ObjectIdentifier) {
	if _, err := asn1.Unmarshal(value, &out); err != nil {
		return nil
	}
	return out
}

func usagesAsked(value []byte) string {
	var out []string
	for _, id := range usageIDs(value) {
		name := id.String()
		for u, known := range oidUsages {
			if known.Equal(id) {
				name = certificate.UsageName(u)
			}
		}
		out = append(out, name)
	}
	slices.Sort(out)
	return strings.Join(out, ", ")
}

// asksToServe reports whether a request asks for the certificate of a server.
func asksToServe(r *x509.CertificateRequest) bool {
	for _, e := range r.Extensions {
		if e.Id.Equal(oidExtKeyUsage) {
			return slices.ContainsFunc(usageIDs(e.Value), oidUsages[x509.ExtKeyUsageServerAuth].Equal)
		}
	}
	return false
}

// keyUsage of a leaf: a key of ML-KEM encrypts and does nothing else (RFC 9935, 5). The RSA key of a server may also
// decrypt the secret of old TLS versions. A client's may not (RFC 5280, 4.2.1.12).
func keyUsage(public crypto.PublicKey, t Template) x509.KeyUsage {
	if receives(public) {
		return x509.KeyUsageKeyEncipherment
	}
	if _, isRSA := public.(*rsa.PublicKey); isRSA && slices.Contains(t.Usages, x509.ExtKeyUsageServerAuth) {
		return x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment
	}
	return x509.KeyUsageDigitalSignature
}

func receives(public crypto.PublicKey) bool {
	k, ok := public.(*algorithm.PublicKey)
	return ok && !k.Algorithm().Signs()
}

func keyUsageAsked(value []byte) string {
	var bits asn1.BitString
	if _, err := asn1.Unmarshal(value, &bits); err != nil {
		return "unreadable"
	}
	var u x509.KeyUsage
	for i := range 9 { // RFC 5280, 4.2.1.3
		u |= x509.KeyUsage(bits.At(i)) << i
	}
	return strings.Join(certificate.KeyUsageNames(u), ", ")
}

func asksForCA(value []byte) (bool, error) {
	var basic struct {
		CA      bool `asn1:"optional"`
		PathLen int  `asn1:"optional,default:-1"`
	}
	_, err := asn1.Unmarshal(value, &basic)
	return basic.CA, err
}
