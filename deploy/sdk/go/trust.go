package csm

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"regexp"
)

var (
	pinPattern   = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)
	controllerID = regexp.MustCompile(`^spiffe://[^/]+/controller/[^/]+$`)
)

func (c Config) tls() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: c.RootCAs}
	if c.Certificate != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.Certificate, nil }
	}
	switch {
	case c.Pin == "":
		return config, nil
	case c.RootCAs != nil:
		return nil, errors.New("csm: set either a pin or root CAs")
	case !pinPattern.MatchString(c.Pin):
		return nil, errors.New("csm: a pin is sha256: and 64 hex digits; `csm status` prints it")
	}
	// A controller presents its system identity to a client that offers only hybrid key exchange.
	config.CurvePreferences = []tls.CurveID{tls.SecP384r1MLKEM1024, tls.X25519MLKEM768}
	config.InsecureSkipVerify = true // that identity has no host name, so VerifyConnection does the whole check
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verifyPinned(state.PeerCertificates, c.Pin); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
	return config, nil
}

// verifyPinned accepts a controller's certificate that chains to the pinned CA. Agents have certificates of that CA too.
func verifyPinned(chain []*x509.Certificate, pin string) error {
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool()}
	for _, c := range chain {
		options.Intermediates.AddCert(c)
		if fmt.Sprintf("sha256:%x", sha256.Sum256(c.Raw)) == pin {
			options.Roots = x509.NewCertPool()
			options.Roots.AddCert(c)
		}
	}
	if options.Roots == nil {
		return errors.New("the server sent no certificate with the pinned fingerprint; check the pin and the address")
	}
	if _, err := chain[0].Verify(options); err != nil {
		return err
	}
	if uris := chain[0].URIs; len(uris) != 1 || !controllerID.MatchString(uris[0].String()) {
		return errors.New("the server is not a controller")
	}
	return nil
}
