package push

import (
	"net"
	"sync"
)

// Port is a net.Listener for the connections that pushed agents open inside their SSH sessions. The controller serves
// it like its agent port, so they get the same TLS, authentication and limits.
type Port struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// NewPort returns an open Port.
func NewPort() *Port { return &Port{conns: make(chan net.Conn), closed: make(chan struct{})} }

// Accept implements net.Listener.
func (p *Port) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *Port) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

// Addr implements net.Listener.
func (p *Port) Addr() net.Addr { return sshAddress("push") }

// deliver passes a connection to Accept. It sets the host's address as the remote address, because joins are limited
// and logged by address.
func (p *Port) deliver(c net.Conn, address string) {
	select {
	case p.conns <- hostConn{c, sshAddress(address)}:
	case <-p.closed:
		c.Close()
	}
}

type hostConn struct {
	net.Conn
	address net.Addr
}

func (c hostConn) RemoteAddr() net.Addr { return c.address }

type sshAddress string

func (sshAddress) Network() string  { return "ssh" }
func (a sshAddress) String() string { return string(a) }
