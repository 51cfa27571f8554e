package cli

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// systemRoots is the value of --ca-file that selects the CAs of the operating system.
const systemRoots = "system"

// trust is how csm verifies a controller: by the pin of the system CA, or by host name and a set of CAs.
type trust struct {
	pin *atomic.Pointer[[]byte]
	// roots is set if pin is not.
	roots *x509.CertPool
}

func newTrust(c Context) (trust, error) {
	switch {
	case c.CAPin != "" && c.CAFile != "":
		return trust{}, pinAndFile()
	case c.CAFile != "":
		roots, err := readRoots(c.CAFile)
		return trust{roots: roots}, err
	case c.CAPin == "":
		return trust{}, fault.New(fault.Invalid, "no-pin", "the context has no pin of the system CA").
			Do("run `csm context set %s --ca-pin sha256:…` with the pin that init printed; "+
				"for an API port with its own certificate, use --ca-file", Pick(c.Name, "NAME"))
	}
	pin, err := identity.ParsePin(c.CAPin)
	t := trust{pin: new(atomic.Pointer[[]byte])}
	t.pin.Store(&pin)
	return t, err
}

func pinAndFile() error {
	return fault.New(fault.Invalid, "usage", "a CA pin and a CA file cannot be combined").
		Do("give either --ca-pin or --ca-file")
}

func readRoots(file string) (*x509.CertPool, error) {
	if file == systemRoots {
		return x509.SystemCertPool()
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-ca-file", "the CA file cannot be read").
			Do("name a PEM file with --ca-file, or write --ca-file system for the CAs of the operating system")
	}
	roots := x509.NewCertPool()
	if roots.AppendCertsFromPEM(data) {
		return roots, nil
	}
	certs, err := certificate.ReadCertificates(data) // DER or PKCS#7, as Windows exports them
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-ca-file", "%s holds no CA certificate", file).
			Do("name a file with the root CA of the controllers' API certificate")
	}
	for _, c := range certs {
		roots.AddCert(c)
	}
	return roots, nil
}

// tls returns the client configuration. own supplies the client certificate and may be nil.
func (t trust) tls(own func() (*tls.Certificate, error), now func() time.Time) *tls.Config {
	c := identity.ClientConfig(own, identity.Verifier{})
	if t.roots != nil {
		// Offering classical key exchange makes a controller present its api_tls certificate, and lets csm pass a proxy.
		// Hybrid key exchange is still preferred.
		c.CurvePreferences = nil
		c.InsecureSkipVerify, c.VerifyConnection, c.RootCAs, c.Time = false, nil, t.roots, now
		return c
	}
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		roots, err := pinnedRoots(cs.PeerCertificates, *t.pin.Load(), now()) // controllers send the system CA with their chain
		if err != nil {
			return err
		}
		v := identity.Verifier{Roots: func() []*x509.Certificate { return roots },
			Kinds: []identity.Kind{identity.Controller}, Now: now}
		return v.VerifyConnection(cs)
	}
	return c
}

// untrusted explains why a controller's certificate failed the check against a CA file.
func untrusted(host string, e *tls.CertificateVerificationError) error {
	if id, err := identity.FromCertificate(e.UnverifiedCertificates[0]); err == nil && id.Kind == identity.Controller {
		return fault.New(fault.Unauthenticated, "untrusted-peer", "%s presents only its system identity", host).
			Do("use --ca-pin instead of --ca-file, or give the controller a certificate with api_tls in controller.yaml")
	}
	return fault.Wrap(e.Err, fault.Unauthenticated, "untrusted-peer", "the certificate of %s is not trusted", host).
		Do("check --ca-file, and that --server uses a name that the certificate lists")
}

// overrideTrust replaces the context's pin and CA file if either value is given.
func (c *Context) overrideTrust(pin, file string) {
	if pin != "" || file != "" {
		c.CAPin, c.CAFile = pin, file
	}
}

// storeTrust is like overrideTrust for a context that is saved. It checks the values and makes the path absolute.
func (c *Context) storeTrust(pin, file string) (err error) {
	if pin == "" && file == "" {
		return nil
	}
	if file != "" && file != systemRoots {
		if file, err = filepath.Abs(file); err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-ca-file", "the CA file cannot be found")
		}
	}
	c.overrideTrust(pin, file)
	_, err = newTrust(*c)
	return err
}
