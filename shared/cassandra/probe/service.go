package probe

import (
	"context"
	"errors"
	"io"
	"os"
)

var (
	// cqlOptions is an OPTIONS request of native protocol version 4. It needs no login. Its stream ID is a line ending,
	// so a server that reads lines, such as a web server, refuses it at once instead of waiting for more.
	cqlOptions = []byte{4, 0, '\r', '\n', cqlOpOptions, 0, 0, 0, 0}
	// rmiHeader opens an RMI stream. The server acknowledges it before any call.
	rmiHeader = []byte("JRMI\x00\x02\x4b")
	// internodeStart is enough for Cassandra to choose between TLS and plaintext, and too short for it to be a greeting,
	// which would make the node record a peer.
	internodeStart = []byte{0xca, 0x55, 0x2d, 0xfa, 0}
)

const (
	cqlOpError, cqlOpOptions, cqlOpSupported = 0, 5, 6
	rmiAck                                   = 0x4e
)

// identify asks for the expected service inside TLS.
func (p *prober) identify(c *conn, stream io.ReadWriter) error {
	if p.Service != Internode {
		_, err := p.ask(c, stream)
		return err
	}
	if p.Result.ClientAuth == "" {
		return nil
	}
	_, err := exchange(stream, nil, 1, c.hurry)
	return err
}

// ask sends the RMI header to a JMX port and OPTIONS to any other. It reports whether that service answered normally.
func (p *prober) ask(c *conn, stream io.ReadWriter) (served bool, err error) {
	if p.Service == JMX {
		answer, err := exchange(stream, rmiHeader, 1, nil)
		served = err == nil && answer[0] == rmiAck
		p.Result.Confirmed = p.Result.Confirmed || served
		return served, err
	}
	var hurry func() error
	if p.Result.Service == "" { // many servers wait for more
		hurry = c.hurry
	}
	header, err := exchange(stream, cqlOptions, len(cqlOptions), hurry)
	if err != nil || header[0] < 0x83 || header[0] > 0x86 || header[4] != cqlOpSupported && header[4] != cqlOpError {
		return false, err
	}
	p.Result.Service, p.Result.Confirmed = CQL, true
	return true, nil
}

// exchange writes a request and reads n bytes. hurry, if not nil, shortens the wait.
func exchange(stream io.ReadWriter, request []byte, n int, hurry func() error) ([]byte, error) {
	if hurry != nil {
		if err := hurry(); err != nil {
			return nil, err
		}
	}
	_, _ = stream.Write(request) // a server that has closed may have left an alert to read
	answer := make([]byte, n)
	_, err := io.ReadFull(stream, answer)
	return answer, err
}

// tryPlaintext finds out whether the port serves a client without TLS.
func (p *prober) tryPlaintext(ctx context.Context) {
	var served bool
	_ = p.connect(ctx, func(c *conn) { // connect notes its failure in the result
		if p.Service == Internode {
			// A port that demands TLS closes the connection. Any other waits for the rest of the greeting.
			_, err := exchange(c, internodeStart, 1, c.hurry)
			served = errors.Is(err, os.ErrDeadlineExceeded)
			return
		}
		served, _ = p.ask(c, c)
		other := len(c.first) == 2 && !c.sawTLS() && p.Result.Encryption == Unknown
		served = served || other
	})
	switch {
	case served && p.Result.Encryption == TLS:
		p.Result.Encryption = Optional
	case served:
		p.Result.Encryption = Plaintext
	}
}
