// Package apitls chooses the certificate that the API port presents, and keeps it current.
//
// The port serves two kinds of clients. A csm with a pin trusts only the controller's system identity, and every
// release of it offers only hybrid key exchange. Browsers and other clients check a host name against CAs that they
// know, and always offer a classical key exchange too. The ClientHello therefore tells them apart, even on an IP address.
//
// A certificate that cannot be loaded or renewed never stops the controller. The port keeps the previous one, or
// presents the system identity, and the controller reports a health condition.
package apitls

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Source supplies the certificate for clients without a pin.
type Source interface {
	// Refresh returns the certificate to present, or nil to keep the current one. It may return a certificate together
	// with an error, for example one whose renewal failed.
	Refresh(ctx context.Context) (*tls.Certificate, error)
}

// refreshEvery is the pause between two calls of Source.Refresh.
const refreshEvery = 5 * time.Second

// Port holds the certificates of the API port.
type Port struct {
	// Source is nil if no certificate is configured.
	Source Source
	// AskClientCertificate is Config.AskClientCertificate.
	AskClientCertificate bool
	// Roots returns the system CAs, which sign client certificates.
	Roots  func() []*x509.Certificate
	Clock  clockwork.Clock
	Logger *slog.Logger

	current atomic.Pointer[tls.Certificate]
	failure atomic.Pointer[error]
}

// TLSConfig returns the port's configuration. system is the one that presents the system identity.
func (p *Port) TLSConfig(system *tls.Config) *tls.Config {
	c := system.Clone()
	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if offersOnlyHybrid(hello) {
			return nil, nil
		}
		return p.forOrdinaryClients(system), nil
	}
	return c
}

func offersOnlyHybrid(hello *tls.ClientHelloInfo) bool {
	return !slices.ContainsFunc(hello.SupportedCurves,
		func(c tls.CurveID) bool { return !slices.Contains(identity.Hybrid, c) })
}

func (p *Port) forOrdinaryClients(system *tls.Config) *tls.Config {
	c := system.Clone()
	if cert := p.current.Load(); cert != nil {
		c.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return cert, nil }
	}
	if !p.AskClientCertificate {
		c.ClientAuth = tls.NoClientCert
		return c
	}
	// The request names the system CAs (RFC 8446, 4.2.4). A browser then offers only certificates from them, and shows
	// no picker if it has none.
	c.ClientCAs = x509.NewCertPool()
	for _, root := range p.Roots() {
		c.ClientCAs.AddCert(root)
	}
	return c
}

// Refresh asks the source once. It logs a new certificate, and each failure once.
func (p *Port) Refresh(ctx context.Context) {
	if p.Source == nil {
		return
	}
	cert, err := p.Source.Refresh(ctx)
	if cert != nil && p.current.Swap(cert) != cert {
		p.Logger.Info("loaded the certificate of the API port", "subject", cert.Leaf.Subject.String(),
			"not_after", cert.Leaf.NotAfter)
	}
	if ctx.Err() != nil {
		return
	}
	if previous := p.Failure(); err != nil && (previous == nil || previous.Error() != err.Error()) {
		p.Logger.Warn("failed to update the certificate of the API port; will retry", "error", err)
	}
	p.failure.Store(&err)
}

// Run refreshes the certificate until the context ends.
func (p *Port) Run(ctx context.Context) error {
	for p.Source != nil {
		p.Refresh(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-p.Clock.After(refreshEvery):
		}
	}
	return nil
}

// Certificate returns the certificate for clients without a pin, or nil while they get the system identity.
func (p *Port) Certificate() *x509.Certificate {
	if cert := p.current.Load(); cert != nil {
		return cert.Leaf
	}
	return nil
}

// Failure returns the error of the latest refresh.
func (p *Port) Failure() error {
	if err := p.failure.Load(); err != nil {
		return *err
	}
	return nil
}
