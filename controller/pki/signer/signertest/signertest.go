// Package signertest is a company's CA for tests.
package signertest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"
	"time"
)

// CA is a root or an intermediate with a P-384 key.
type CA struct {
	Certificate *x509.Certificate

	t   testing.TB
	key crypto.Signer
	now time.Time
}

// NewKey returns a P-384 key.
func NewKey(t testing.TB) crypto.Signer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// NewRoot returns a root that is valid for ten years from now.
func NewRoot(t testing.TB, name string, now time.Time) *CA {
	return (&CA{t: t, now: now}).Below(name, nil)
}

// Below returns an intermediate. change may be nil.
func (ca *CA) Below(name string, change func(*x509.Certificate)) *CA {
	return ca.certify(name, NewKey(ca.t), change)
}

// Certify signs the name and key of another CA, which renews or cross-certifies it. change may be nil.
func (ca *CA) Certify(other *CA, change func(*x509.Certificate)) *CA {
	return ca.certify(other.Certificate.Subject.CommonName, other.key, change)
}

func (ca *CA) certify(name string, key crypto.Signer, change func(*x509.Certificate)) *CA {
	next := &CA{t: ca.t, key: key, now: ca.now}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: ca.now.Add(-time.Hour), NotAfter: ca.now.AddDate(10, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	if ca.key == nil {
		ca = &CA{Certificate: template, t: ca.t, key: next.key}
	}

	next.Certificate = ca.create(template, next.key.Public(), change)
	return next
}

// Sign returns a server's certificate that is valid for 90 days from now. change may be nil.
func (ca *CA) Sign(csr *x509.CertificateRequest, now time.Time, change func(*x509.Certificate)) *x509.Certificate {
	return ca.create(&x509.Certificate{Subject: csr.Subject, DNSNames: csr.DNSNames, IPAddresses: csr.IPAddresses, NotBefore: now,
		NotAfter: now.AddDate(0, 0, 90), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}, csr.PublicKey, change)
}

func (ca *CA) create(template *x509.Certificate, key crypto.PublicKey, change func(*x509.Certificate)) *x509.Certificate {
	ca.t.Helper()
	if change != nil {
		change(template)
	}

	der, err := x509.CreateCertificate(rand.Reader, template, ca.Certificate, key, ca.key)
	if err != nil {
		ca.t.Fatal(err)
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		ca.t.Fatal(err)
	}
	return c
}

// OnlyOrganization returns a change that constrains the subjects below a CA, as Microsoft's CAs often do.
func OnlyOrganization(name string, isCritical bool) func(*x509.Certificate) {
	type subtree struct {
		Base pkix.RDNSequence `asn1:"explicit,tag:4"`
	}
	type constraints struct {
		Permitted []subtree `asn1:"tag:0"`
	}

	value, _ := asn1.Marshal(constraints{[]subtree{{pkix.Name{Organization: []string{name}}.ToRDNSequence()}}}) // fails only for other types
	return func(c *x509.Certificate) {
		c.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 30}, Critical: isCritical, Value: value}}
	}
}
