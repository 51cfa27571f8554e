package sender

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
)

// acceptPinned lets a server present a certificate without names, such as Splunk's default one, if the trust file holds
// that very certificate. Every other certificate is verified as usual.
func acceptPinned(config *tls.Config, trusted string) {
	var pinned []*x509.Certificate
	for block, tail := pem.Decode([]byte(trusted)); block != nil; block, tail = pem.Decode(tail) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && !c.IsCA && hasNoNames(c) {
			pinned = append(pinned, c)
		}
	}

	if len(pinned) == 0 {
		return
	}

	config.InsecureSkipVerify = true // VerifyConnection replaces the default check
	config.VerifyConnection = func(s tls.ConnectionState) error {
		leaf := s.PeerCertificates[0]
		options := x509.VerifyOptions{Roots: config.RootCAs, Intermediates: x509.NewCertPool(), DNSName: config.ServerName}
		for _, c := range s.PeerCertificates[1:] {
			options.Intermediates.AddCert(c)
		}
		if slices.ContainsFunc(pinned, leaf.Equal) {
			options.DNSName = ""
		}

		if _, err := leaf.Verify(options); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
		}
		return nil
	}
}

// advisePin adds the remedy for a server certificate without names.
func advisePin(err error) error {
	if e, ok := errors.AsType[x509.HostnameError](err); ok && hasNoNames(e.Certificate) {
		return fmt.Errorf("%w; to pin this certificate, give it, and not its CA, with --trust-file", err)
	}
	return err
}

func hasNoNames(c *x509.Certificate) bool { return len(c.DNSNames)+len(c.IPAddresses) == 0 }
