package issuance

import (
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// This file parses the extensions of a request, which crypto/x509 parses only for certificates.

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

// asksForServerAuth reports whether a request asks for the serverAuth usage.
func asksForServerAuth(r *x509.CertificateRequest) bool {
	for _, e := range r.Extensions {
		if e.Id.Equal(oidExtKeyUsage) {
			return slices.ContainsFunc(usageIDs(e.Value), oidUsages[x509.ExtKeyUsageServerAuth].Equal)
		}
	}
	return false
}

// keyUsage returns the key usage for a leaf. An ML-KEM key only encrypts (RFC 9935, 5). A server's RSA key may also
// decrypt the secret of old TLS versions, but a client's may not (RFC 5280, 4.2.1.12).
func keyUsage(public crypto.PublicKey, t Template) x509.KeyUsage {
	if isKEMKey(public) {
		return x509.KeyUsageKeyEncipherment
	}
	if _, isRSA := public.(*rsa.PublicKey); isRSA && slices.Contains(t.Usages, x509.ExtKeyUsageServerAuth) {
		return x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment
	}
	return x509.KeyUsageDigitalSignature
}

func isKEMKey(public crypto.PublicKey) bool {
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
