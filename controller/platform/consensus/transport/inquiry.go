package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Outsiders deals with callers that the Guard may refuse. A key is the SHA-256 of a public key that its caller has proved to hold.
type Outsiders interface {
	// Awaits reports whether the handshake with a refused key should be completed. Until then anyone may have sent the certificate.
	Awaits(key [32]byte) bool
	// Refused tells of such a handshake. The transport then closes the connection.
	Refused(key [32]byte)
	// Answer serves one Inquiry, within the time limit of the handshake.
	Answer(key [32]byte, c io.ReadWriter) error
}

var errAnswered = errors.New("the caller only made an inquiry")

// completesHandshake reports whether a client may finish its handshake although the Guard has not verified it.
func (t *Transport) completesHandshake(cs tls.ConnectionState) bool {
	if t.cfg.Outsiders == nil {
		return false
	}
	return cs.NegotiatedProtocol == Inquiry || t.cfg.Outsiders.Awaits(KeyOf(cs.PeerCertificates[0]))
}

// Inquire connects to whatever listens at addr, and runs exchange until ctx ends. It trusts nothing about the server, whose
// certificate may be of a CA that is newer than ours. It only returns the key that the server has proved to hold.
func (t *Transport) Inquire(ctx context.Context, addr string, exchange func(io.ReadWriter) error) (key [32]byte, err error) {
	var d net.Dialer
	raw, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return key, err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()

	cfg := identity.Base()
	cfg.NextProtos = []string{Inquiry}
	cfg.InsecureSkipVerify = true // TLS still checks that the server holds the key of its certificate
	cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return t.own() }

	c := tls.Client(raw, cfg)
	if err := c.Handshake(); err != nil {
		return key, fmt.Errorf("shake hands with %s: %w", addr, err)
	}
	if c.ConnectionState().NegotiatedProtocol != Inquiry {
		return key, fmt.Errorf("%s does not speak %s", addr, Inquiry)
	}

	return KeyOf(c.ConnectionState().PeerCertificates[0]), exchange(c)
}
