//go:build linux && components

package tools_test

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/handmade"
)

// server asks each client for a login, records it, and refuses it. It speaks the CQL protocol with or without TLS.
type server struct {
	port string

	mu   sync.Mutex
	seen visits
}

type visits struct {
	connections int
	// logins are SASL PLAIN messages (RFC 4616). Those without TLS start with inPlaintext.
	logins []string
}

const inPlaintext = "plaintext "

// startServer listens on host, with a certificate for address.
func startServer(t *testing.T, host string, ca *handmade.CA, address net.IP) *server {
	name := "n1"
	if address.String() == host { // Java's driver verifies the reverse name
		name = "localhost"
	}
	key, leaf := ca.Leaf(name, address)
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}}}

	listener, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })

	s := &server{}
	_, s.port, _ = net.SplitHostPort(listener.Addr().String())
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go s.serve(conn, config)
		}
	}()
	return s
}

// take returns the visits since its last call.
func (s *server) take() visits {
	s.mu.Lock()
	defer s.mu.Unlock()

	seen := s.seen
	s.seen = visits{}
	seen.logins = slices.Compact(seen.logins)
	return seen
}

func (s *server) record(change func(*visits)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.seen)
}

type peekedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

func (s *server) serve(raw net.Conn, config *tls.Config) {
	defer raw.Close()
	s.record(func(v *visits) { v.connections++ })

	const tlsHandshake = 22
	peeked := peekedConn{raw, bufio.NewReader(raw)}
	conn, prefix := net.Conn(peeked), inPlaintext
	if first, err := peeked.reader.Peek(1); err == nil && first[0] == tlsHandshake {
		conn, prefix = tls.Server(peeked, config), ""
	}

	for s.answer(conn, prefix) {
	}
}

// answer handles one request, and reports whether another may follow.
func (s *server) answer(conn net.Conn, prefix string) bool {
	header := make([]byte, 9)
	if _, err := io.ReadFull(conn, header); err != nil {
		return false
	}
	body, err := io.ReadAll(io.LimitReader(conn, int64(binary.BigEndian.Uint32(header[5:]))))
	if err != nil {
		return false
	}

	version, opcode := header[0], header[4]
	if opcode == opAuthResponse {
		s.record(func(v *visits) { v.logins = append(v.logins, prefix+string(body[4:])) })
	}
	if version != loaderVersion && version != 4 {
		version, opcode = 4, opError
	}
	if version == loaderVersion && opcode == opAuthResponse {
		return false // an answer would need a segment with checksums
	}

	const isResponse = 0x80
	kind, answer := answerTo(opcode)
	frame := binary.BigEndian.AppendUint32([]byte{isResponse | version, 0, header[2], header[3], kind}, uint32(len(answer)))
	if _, err := conn.Write(append(frame, answer...)); err != nil {
		return false
	}

	if version == loaderVersion && opcode == opStartup {
		const segmentHeader = 6
		_, err = io.CopyN(io.Discard, conn, segmentHeader)
	}
	return err == nil
}

// loaderVersion is the only protocol version that sstableloader of Cassandra 5.0 speaks. The other tools fall back to 4.
const loaderVersion = 6

// The opcodes of native_protocol_v4.spec.
const opError, opStartup, opAuthenticate, opOptions, opSupported, opAuthResponse = 0, 1, 3, 5, 6, 15

// answerTo takes opError for a request in another version.
func answerTo(opcode byte) (byte, string) {
	text := func(s string) string { return string([]byte{0, byte(len(s))}) + s }
	const protocolError, badCredentials, one, two = "\x00\x00\x00\x0a", "\x00\x00\x01\x00", "\x00\x01", "\x00\x02"

	switch opcode {
	case opError:
		return opError, protocolError + text("Invalid or unsupported protocol version; the lowest supported version is 4 and the greatest is 4")
	case opOptions:
		return opSupported, two + text("CQL_VERSION") + one + text("3.4.7") + text("COMPRESSION") + "\x00\x00"
	case opStartup:
		return opAuthenticate, text("org.apache.cassandra.auth.PasswordAuthenticator")
	}
	return opError, badCredentials + text("this server refuses every login")
}
