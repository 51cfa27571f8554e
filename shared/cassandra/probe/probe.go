package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

const (
	// maxBytes is what one connection may receive. Java's default limit for a handshake message is 32 KiB.
	maxBytes = 128 << 10
	// maxConnections bounds a deep probe.
	maxConnections = 128
	// quietFor is how long a probe waits where silence is an answer.
	quietFor = time.Second
)

// Target is a port to examine.
type Target struct {
	// Dial opens a connection to the port.
	Dial func(context.Context) (net.Conn, error)
	// ServerName is sent as SNI, unless it is empty.
	ServerName string
	// Service is what the port is expected to serve.
	Service Service
	// Timeout bounds each connection as a whole, so a slow server cannot hold it open.
	Timeout time.Duration
	// Deep lists every version, suite and certificate, with one connection for each. Otherwise Probe opens at most two.
	Deep bool
}

// prober holds the result while it is gathered.
type prober struct {
	Target
	Result Result
	// version is that of the best handshake.
	version uint16
}

// Probe examines a port. It returns the error of Dial if the first connection fails, and no other error.
func Probe(ctx context.Context, t Target) (Result, error) {
	p := &prober{Target: t, Result: Result{Service: t.Service, Encryption: Unknown}}
	var speaksTLS, answered bool
	var failure error
	first := func(c *conn) {
		speaksTLS, failure = p.handshake(c)
		answered = c.received > 0
	}
	if err := p.connect(ctx, first); err != nil {
		return Result{}, err
	}
	cassandra := p.Result.Service == CQL || p.Result.Service == Internode
	switch {
	case !speaksTLS && answered && t.Service == Internode:
		// Cassandra closes such a connection in silence, so this is another program.
	case !speaksTLS:
		p.tryPlaintext(ctx)
	case p.version == 0:
		p.tryOldHandshake(ctx)
	case cassandra:
		p.tryPlaintext(ctx)
	case !t.Deep:
		p.tryWeakness(ctx)
	}
	if t.Deep && p.version != 0 {
		p.examineDeeply(ctx)
	}
	if failure != nil && len(p.Result.Chain) == 0 && p.Result.Encryption != Plaintext {
		p.Result.Problem = p.describe(failure)
	}
	return p.Result, nil
}

// connect opens a bounded connection, calls use, and closes it.
func (p *prober) connect(ctx context.Context, use func(*conn)) error {
	raw, err := p.Dial(ctx)
	if err != nil {
		p.Result.Problem = "a further connection failed: " + p.describe(err)
		return err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	p.Result.Connections++
	c := &conn{Conn: raw, deadline: time.Now().Add(p.Timeout)}
	if err := raw.SetDeadline(c.deadline); err != nil {
		return err
	}
	use(c)
	return nil
}

// handshake offers all that crypto/tls knows. It takes the chain before the handshake can fail for lack of a client
// certificate.
func (p *prober) handshake(c *conn) (speaksTLS bool, err error) {
	client := tls.Client(c, &tls.Config{
		ServerName:         p.ServerName,
		InsecureSkipVerify: true, // the probe records the chain and trusts nothing that follows
		MinVersion:         tls.VersionTLS10,
		CipherSuites:       goSuites(),
		VerifyConnection: func(s tls.ConnectionState) error {
			p.version = s.Version
			p.noteAccepted(s.Version, s.CipherSuite)
			for _, cert := range s.PeerCertificates {
				p.Result.Chain = append(p.Result.Chain, cert.Raw)
			}
			return nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			p.Result.ClientAuth = "requested"
			return &tls.Certificate{}, nil
		},
	})
	err = client.Handshake()
	if speaksTLS = c.sawTLS(); speaksTLS {
		p.Result.Encryption = TLS
	}
	if p.version == 0 {
		return speaksTLS, err
	}
	if curve := client.ConnectionState().CurveID; curve != 0 {
		p.Result.KeyExchange = curve.String()
	}
	if err == nil {
		// Under TLS 1.3 the refusal of a missing certificate comes after the handshake.
		err = p.identify(c, client)
	}
	var alert *net.OpError
	if p.Result.ClientAuth != "" && errors.As(err, &alert) && alert.Op == "remote error" {
		p.Result.ClientAuth = "required"
	}
	return true, nil
}

func goSuites() (ids []uint16) {
	for _, s := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
		ids = append(ids, s.ID)
	}
	return ids
}

func (p *prober) describe(err error) string {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Sprintf("no complete answer within %s", p.Timeout)
	}
	return fmt.Sprintf("%.200s", err.Error())
}

var errTooLarge = fmt.Errorf("the server sent more than %d KiB", maxBytes>>10)

// conn limits what a server can send, and keeps its first bytes.
type conn struct {
	net.Conn
	deadline time.Time
	received int
	first    []byte
}

func (c *conn) Read(b []byte) (int, error) {
	if c.received >= maxBytes {
		return 0, errTooLarge
	}
	n, err := c.Conn.Read(b[:min(len(b), maxBytes-c.received)])
	c.received += n
	c.first = append(c.first, b[:min(n, 2-len(c.first))]...)
	return n, err
}

// sawTLS reports whether the server began with a TLS record.
func (c *conn) sawTLS() bool {
	return len(c.first) == 2 && (c.first[0] == recordHandshake || c.first[0] == recordAlert) && c.first[1] == 3
}

// hurry ends the next read after quietFor, or at the connection's deadline if that is earlier.
func (c *conn) hurry() error {
	return c.SetReadDeadline(time.Now().Add(min(quietFor, time.Until(c.deadline))))
}
