package ocsp

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"io"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	// SignerLife is how long a signer's certificate is valid. It is renewed after half of it, and cannot be revoked.
	SignerLife = 7 * 24 * time.Hour
	// backdate is the tolerance for clocks that are behind.
	backdate = 10 * time.Minute
)

// noCheck tells clients not to ask whether the signer itself was revoked (RFC 6960, 4.2.2.2.1).
var noCheck = pkix.Extension{Id: asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 48, 1, 5}, Value: []byte{5, 0}}

// delegate makes a key and has the issuer certify it for OCSP responses alone. The post-quantum key of a hybrid issuer
// does not sign: a response has room for one signature, so that the second one on its signer's certificate would prove
// nothing.
func delegate(ctx context.Context, rand io.Reader, ca *CA, now time.Time) (*signer, error) {
	now = now.UTC().Truncate(time.Second)
	end := endOf(ca, now)
	if !now.Before(end) {
		return nil, fault.New(fault.Refused, "issuer-expired", "the issuer %s has expired", ca.Certificate.Subject)
	}
	issuer, err := ca.Key(ctx)
	if err != nil {
		return nil, err
	}
	key, err := algorithm.Generate(algorithm.P384, rand)
	if err != nil {
		return nil, err
	}
	serial, err := certificate.Serial(rand)
	if err != nil {
		return nil, err
	}
	tmpl := &x509.Certificate{SerialNumber: serial, Subject: pkix.Name{CommonName: "OCSP responder"},
		NotBefore: now.Add(-backdate), NotAfter: end,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning},
		ExtraExtensions: []pkix.Extension{noCheck}}
	der, err := certificate.Create(tmpl, ca.Certificate, key.Public(), certificate.Signing{Key: issuer})
	if err != nil {
		return nil, fault.Wrap(err, fault.From(err).Code, "ocsp-signer", "the issuer %s could not certify its OCSP signer",
			ca.Certificate.Subject)
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("ocsp: the signer's certificate: %w", err)
	}
	return newSigner(key, c), nil
}

// endOf is when the certificate of a signer ends that is made now: it cannot outlive its issuer.
func endOf(ca *CA, now time.Time) time.Time {
	if end := now.Add(SignerLife); end.Before(ca.Certificate.NotAfter) {
		return end
	}
	return ca.Certificate.NotAfter
}

// serves reports whether the signer is valid at a time. due reports whether one that expires at next should replace it.
func (s *signer) serves(now, next time.Time) (serves, due bool) {
	if s == nil || now.Before(s.certificate.NotBefore) || !now.Before(s.certificate.NotAfter) {
		return false, true
	}
	half := s.certificate.NotAfter.Sub(s.certificate.NotBefore) / 2
	return true, now.After(s.certificate.NotBefore.Add(half)) && next.After(s.certificate.NotAfter)
}
