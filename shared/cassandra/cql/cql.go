// Package cql is a minimal client of the native protocol, with which agents and `csm examine` read system tables.
//
// It implements version 4, which all releases from 4.0 to 6.0 support: OPTIONS (for package probe), STARTUP, SASL PLAIN
// login, and paged QUERY. It sends a password only over the TLS that the caller sets up to verify the node, or in
// plaintext to this host, unless the caller allows more. Each answer is limited in size, and the context limits
// the time. There are no prepared statements, retries or caches. README.md explains why the agent does not use the
// driver.
package cql

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// DriverName is what the agent's own connection is called in system_views.clients.
const DriverName = "csm-agent"

// ControllerDriverName is the same for the controllers.
const ControllerDriverName = "csm-controller"

// ErrLate means that no answer came in time. The connection stays usable and skips the late answer.
var ErrLate = errors.New("no answer in time")

// Options of a connection.
type Options struct {
	// Address is host:port of the node's CQL port.
	Address string
	// TLS is the TLS configuration; nil means plaintext.
	TLS *tls.Config
	// Username and Password are sent if the node asks for a login.
	Username string
	Password []byte
	// AllowPlaintext lets the password go to another host without TLS.
	AllowPlaintext bool
	// Driver replaces DriverName.
	Driver string
}

// Conn is one connection. It is not safe for concurrent use.
type Conn struct {
	c      net.Conn
	stream uint16
	// unpaged is set once the node has refused a page.
	unpaged bool
	// queryBytesLeft is what the running query may still read.
	queryBytesLeft int
	// Authenticator is the class that asked for a login; empty when none did.
	Authenticator string
	// Leaf is the node's certificate in DER; nil for plaintext.
	Leaf []byte
}

// Open connects and logs in within ctx. Reasons: cql-unreachable, cql-tls, cql-no-login (the node asks and there is no
// user), cql-login-refused, cql-plaintext-remote, cql-protocol.
func Open(ctx context.Context, o Options) (*Conn, error) {
	d := net.Dialer{}
	raw, err := d.DialContext(ctx, "tcp", o.Address)
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "cql-unreachable", "the CQL port %s cannot be reached", o.Address)
	}
	c := &Conn{c: raw}
	if o.TLS != nil {
		t := tls.Client(raw, o.TLS)
		if err := t.HandshakeContext(ctx); err != nil {
			raw.Close()
			return nil, fault.Wrap(err, fault.Unavailable, "cql-tls", "no TLS with %s", o.Address).
				Do("`csm-agent probe` shows what the port serves")
		}
		c.c = t
		if shown := t.ConnectionState().PeerCertificates; len(shown) > 0 {
			c.Leaf = shown[0].Raw
		}
	}
	stop := c.bound(ctx)
	defer stop()
	if err := c.login(o); err != nil {
		c.c.Close()
		return nil, err
	}
	return c, nil
}

// bound interrupts I/O on the connection when ctx ends. The caller must call end, which clears the read deadline.
func (c *Conn) bound(ctx context.Context) (end func()) {
	d, _ := ctx.Deadline() // zero is none
	_ = c.c.SetWriteDeadline(d)
	done := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		_ = c.c.SetReadDeadline(time.Unix(1, 0)) // reads only: writes are short, and interrupting one breaks TLS
		close(done)
	})
	return func() {
		if !stop() {
			<-done
		}
		_ = c.c.SetReadDeadline(time.Time{})
	}
}

// Close ends the connection.
func (c *Conn) Close() { c.c.Close() }

func (c *Conn) login(o Options) error {
	var b body
	b.texts([2]string{"CQL_VERSION", "3.0.0"}, [2]string{"DRIVER_NAME", cmp.Or(o.Driver, DriverName)},
		[2]string{"DRIVER_VERSION", term.Version})
	op, answer, err := c.call(opStartup, b)
	var e *Error
	if errors.As(err, &e) && e.Code == codeBadCredentials { // 6.0 checks the certificate at STARTUP (CASSANDRA-18857)
		return fault.Wrap(err, fault.Refused, "cql-login-refused", "Cassandra refuses the client certificate as a login")
	}
	if err != nil {
		return unspoken(err)
	}
	switch op {
	case opReady:
		return nil
	case opAuthenticate:
		c.Authenticator = (&reader{b: answer}).text()
	default:
		return unspoken(fmt.Errorf("STARTUP was answered by opcode %#02x", op))
	}
	if o.Username == "" && !byCertificate(c.Authenticator) {
		return fault.New(fault.Refused, "cql-no-login", "Cassandra requires a login (%.100s) and agent.yaml has none", c.Authenticator).
			Do("add cql: {username: ..., password: file:/etc/csm/cql.password} to the instance in agent.yaml")
	}
	if o.TLS == nil && !o.AllowPlaintext && !SameHost(c.c) {
		return fault.New(fault.Refused, "cql-plaintext-remote",
			"the CQL port %s is not on this host and speaks plaintext: the password stays here", o.Address).
			Do("turn on client_encryption_options")
	}
	b = body{}
	b.bytes(plain(o.Username, o.Password))
	op, _, err = c.call(opAuthResponse, b)
	switch {
	case RolesUnreadable(err):
		return fault.Wrap(err, fault.Unavailable, "cql-failed", "Cassandra cannot read the role %.100q", o.Username).
			Do("start the nodes that are down, or wait until the load falls")
	case errors.As(err, &e) && (e.Code == codeBadCredentials || e.Code == codeUnauthorized):
		return fault.Wrap(err, fault.Refused, "cql-login-refused", "Cassandra refuses the login of role %.100q", o.Username).
			Do("correct cql.username or the password's file in agent.yaml; the same password is not tried again within the hour")
	case err != nil:
		return unspoken(err)
	case op != opAuthSuccess:
		return fault.New(fault.Refused, "cql-login-refused", "the authenticator %.100s wants more than a password", c.Authenticator)
	}
	return nil
}

func unspoken(err error) error {
	return fault.Wrap(err, fault.Unavailable, "cql-protocol", "the CQL port gave no answer that is understood")
}

// byCertificate reports whether the authenticator logs clients in by certificate and ignores the SASL response
// (MutualTls, 5.0).
func byCertificate(class string) bool {
	for _, known := range []string{"org.apache.cassandra.auth.MutualTlsAuthenticator",
		"org.apache.cassandra.auth.MutualTlsWithPasswordFallbackAuthenticator"} {
		if class == known {
			return true
		}
	}
	return false
}

// plain is the one message of SASL PLAIN (RFC 4616) without an authorization identity.
func plain(user string, password []byte) []byte {
	out := append([]byte{0}, user...)
	return append(append(out, 0), password...)
}

// SameHost reports whether c stays on this host: the peer is loopback, or both ends have the same address.
func SameHost(c net.Conn) bool {
	own, ok := c.LocalAddr().(*net.TCPAddr)
	peer, ok2 := c.RemoteAddr().(*net.TCPAddr)
	return ok && ok2 && (own.IP.Equal(peer.IP) || peer.IP.IsLoopback())
}

// call sends a request and reads its answer; an ERROR comes back as *Error.
func (c *Conn) call(op byte, b []byte) (byte, []byte, error) {
	c.stream = (c.stream + 1) & 0x7fff
	if err := writeFrame(c.c, c.stream, op, b); err != nil {
		return 0, nil, err
	}
	for {
		stream, got, answer, err := readFrame(c.c, maxAnswer)
		if err != nil {
			return 0, nil, err
		}
		if stream != c.stream {
			continue // a late answer to an abandoned request
		}
		if got == opError {
			return got, nil, parseError(answer)
		}
		return got, answer, nil
	}
}

// Ask sends OPTIONS and describes the answer. It needs no login, and an answer shows that TLS accepted the client. That
// includes a refusal of this protocol version (native_transport_allow_older_protocols: false).
func Ask(c net.Conn) (string, error) {
	if err := writeFrame(c, 0, opOptions, nil); err != nil {
		return "", err
	}
	_, op, answer, err := readFrame(c, maxAnswer)
	if err != nil {
		return "", err
	}
	var e *Error
	if op == opError && errors.As(parseError(answer), &e) && e.Code == codeProtocol {
		return fmt.Sprintf("%.400s", e.Message), nil
	}
	if op != opSupported {
		return "", fmt.Errorf("OPTIONS was answered by opcode %#02x, not SUPPORTED", op)
	}
	return fmt.Sprintf("SUPPORTED, protocol version %d", version), nil
}

func writeFrame(w io.Writer, stream uint16, op byte, b []byte) error {
	h := []byte{version, 0, byte(stream >> 8), byte(stream), op}
	h = binary.BigEndian.AppendUint32(h, uint32(len(b)))
	_, err := w.Write(append(h, b...))
	return err
}

func readFrame(r io.Reader, limit uint32) (stream uint16, op byte, b []byte, err error) {
	h := make([]byte, 9)
	if n, err := io.ReadFull(r, h); err != nil {
		if n == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
			err = fmt.Errorf("%w: %w", ErrLate, err)
		}
		return 0, 0, nil, err
	}
	size := binary.BigEndian.Uint32(h[5:])
	switch {
	case h[0]&0x80 == 0:
		return 0, 0, nil, fmt.Errorf("not an answer of the native protocol: %#02x", h[0])
	case h[1]&^0x08 != 0: // compression or tracing, which were not asked for; 0x08 is a warning
		return 0, 0, nil, fmt.Errorf("an answer with flags %#02x", h[1])
	case size > limit:
		return 0, 0, nil, fmt.Errorf("an answer of %d bytes, more than %d", size, limit)
	}
	b = make([]byte, size)
	if _, err = io.ReadFull(r, b); err != nil {
		return 0, 0, nil, err
	}
	if h[1]&0x08 != 0 { // warnings come first: a list of texts
		x := &reader{b: b}
		for n := x.short(); n > 0 && x.err == nil; n-- {
			x.text()
		}
		if x.err != nil {
			return 0, 0, nil, x.err
		}
		b = x.b
	}
	return binary.BigEndian.Uint16(h[2:]), h[4], b, nil
}
