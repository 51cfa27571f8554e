package probe

import (
	"cmp"
	"crypto/tls"
	"io"
	"net"
	"time"
)

// ClientConfig talks to any port that a probe's first handshake does. It verifies nothing. own may be nil.
func ClientConfig(serverName string, own *tls.Certificate) *tls.Config {
	return &tls.Config{ServerName: serverName, InsecureSkipVerify: true, MinVersion: tls.VersionTLS10, CipherSuites: goSuites(),
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return cmp.Or(own, &tls.Certificate{}), nil
		}}
}

// Draining wraps a TCP connection to Cassandra, so that closing it does not reset it.
func Draining(c net.Conn) net.Conn { return drainingConn{c.(*net.TCPConn)} }

// drainingConn reads to the end before it closes. Unread data would reset the connection, which Cassandra logs as an ERROR.
type drainingConn struct{ *net.TCPConn }

func (c drainingConn) Close() error {
	if c.CloseWrite() == nil && c.SetReadDeadline(time.Now().Add(time.Second)) == nil {
		_, _ = io.CopyN(io.Discard, c.TCPConn, 64<<10)
	}
	return c.TCPConn.Close()
}
