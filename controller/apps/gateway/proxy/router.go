package proxy

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"time"
)

const (
	// helloTimeout is how long a client may take to send its ClientHello.
	helloTimeout = 10 * time.Second
	// maxHello bounds what is read before a route is chosen, in bytes. A ClientHello with post-quantum keys has about 2 kB.
	maxHello = 32 << 10
	// dialTimeout is below the 5 s that drivers wait, so that a second node can be tried.
	dialTimeout = 3 * time.Second
	// dialAttempts is the number of nodes that are tried for a client that asks for none in particular.
	dialAttempts = 3
)

// TLS alerts (RFC 8446, 6), which give the client's log a cause.
const (
	alertInternalError    = 80
	alertUnrecognizedName = 112
)

// ServeCQL routes the connections of a listener by their server name until Close is called.
func (p *Proxy) ServeCQL(l net.Listener) error {
	l = p.cql.listen(l)
	for {
		c, err := l.Accept()
		if err != nil {
			return nil
		}
		go p.route(c.(*connection))
	}
}

func (p *Proxy) route(client *connection) {
	node, result := p.connect(client)
	p.counters.results[result].Add(1)
	if result != routed {
		p.Logger.Debug("refused a connection", "client", client.RemoteAddr().String(), "result", resultNames[result])
		client.Close()
		return
	}
	// New goroutines start with small stacks. Parsing the ClientHello has grown this one.
	go relay(node, client, &p.counters.toNodes)
	go relay(client, node, &p.counters.toClients)
}

// connect returns a connection to the client's node, which has received the ClientHello.
func (p *Proxy) connect(client *connection) (net.Conn, result) {
	_ = client.SetDeadline(time.Now().Add(helloTimeout))
	serverName, hello, err := readHello(client)
	switch {
	case err != nil && (len(hello) == 0 || errors.Is(err, os.ErrDeadlineExceeded)):
		return nil, silent
	case err != nil:
		return nil, notTLS
	}
	_ = client.SetDeadline(time.Time{})
	candidates := p.lookUp(serverName)
	if len(candidates) == 0 {
		sendAlert(client, alertUnrecognizedName)
		return nil, unknownNode
	}
	client.keep()
	for _, n := range candidates {
		node, err := dial(n.Address, hello)
		if err == nil {
			return node, routed
		}
		p.Logger.Debug("failed to reach a node", "host_id", n.HostID, "error", err)
	}
	sendAlert(client, alertInternalError)
	return nil, unreachable
}

// dial connects to a node and sends it the hello. Go enables TCP keep-alive, which ends connections to a lost host.
func dial(address string, hello []byte) (net.Conn, error) {
	node, err := net.DialTimeout("tcp", address, dialTimeout)
	if err != nil {
		return nil, err
	}
	_ = node.SetWriteDeadline(time.Now().Add(dialTimeout))
	if _, err := node.Write(hello); err != nil {
		node.Close()
		return nil, err
	}
	_ = node.SetWriteDeadline(time.Time{})
	return node, nil
}

func sendAlert(c net.Conn, description byte) {
	_, _ = c.Write([]byte{21, 3, 3, 0, 2, 2, description}) // a fatal alert in a record of two bytes
}

var errHelloRead = errors.New("the ClientHello has been read")

// readHello returns the server name of a ClientHello, and all bytes that it took from c. It lets crypto/tls parse the
// message, and stops the handshake before anything is sent.
func readHello(c net.Conn) (serverName string, taken []byte, err error) {
	var copied bytes.Buffer
	err = tls.Server(readOnly{c, io.TeeReader(io.LimitReader(c, maxHello), &copied)}, &tls.Config{
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			serverName = hello.ServerName
			return nil, errHelloRead
		}}).Handshake()
	if errors.Is(err, errHelloRead) {
		err = nil
	}
	return serverName, copied.Bytes(), err
}

type readOnly struct {
	net.Conn
	from io.Reader
}

func (c readOnly) Read(b []byte) (int, error) { return c.from.Read(b) }
func (c readOnly) Write([]byte) (int, error)  { return 0, io.ErrClosedPipe }
