//go:build linux

package plainring

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// tlsHandshake is the first byte of a ClientHello.
const tlsHandshake = 0x16

// Relay is a middlebox before a node's internode port. The node broadcasts the relay's address.
type Relay struct {
	Address netip.Addr
	// CutTLS makes it hang up on each TLS handshake. That is the one failure after which Cassandra 5.0 tries plaintext.
	CutTLS atomic.Bool
	// Delay, in nanoseconds, holds back all that peers send to the node. It is thus the round trip of each message.
	Delay atomic.Int64

	node     *ring.Node
	mu       sync.Mutex
	listener net.Listener
	// links holds a *link for each open connection.
	links sync.Map
}

func newRelay(n *ring.Node, address netip.Addr) (*Relay, error) {
	yaml, err := os.ReadFile(n.Config)
	if err != nil {
		return nil, err
	}
	return &Relay{Address: address, node: n}, os.WriteFile(n.Config, fmt.Appendf(yaml, "broadcast_address: %s\n", address), 0o640)
}

// openWhenListening listens as soon as the node does. Until then peers are refused, as without a relay.
func (r *Relay) openWhenListening(ctx context.Context) {
	for up := false; !up; up, _ = links.Listens(r.node.Address, ring.StoragePort) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(50 * time.Millisecond):
		}
	}
	l, err := net.Listen("tcp", netip.AddrPortFrom(r.Address, ring.StoragePort).String())
	if err != nil {
		fmt.Fprintln(os.Stderr, "relay:", err)
		return
	}
	r.mu.Lock()
	r.listener = l
	r.mu.Unlock()
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go r.forward(c)
	}
}

func (r *Relay) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.listener != nil {
		r.listener.Close()
	}
}

func (r *Relay) forward(peer net.Conn) {
	defer peer.Close()
	from := bufio.NewReader(peer)
	if first, err := from.Peek(1); err != nil || first[0] == tlsHandshake && r.CutTLS.Load() {
		return
	}
	node, err := net.Dial("tcp", netip.AddrPortFrom(r.node.Address, ring.StoragePort).String())
	if err != nil {
		return
	}
	// Either direction's end closes both, and its error is the end of a connection.
	go func() {
		r.copyLate(node, from)
		node.Close()
	}()

	l := &link{opened: time.Now()}
	r.links.Store(l, nil)
	defer r.links.Delete(l)
	_, _ = io.Copy(peer, io.TeeReader(node, l))
}

// copyLate delays each piece by the same time, however many are under way. It returns when either side fails.
func (r *Relay) copyLate(to net.Conn, from io.Reader) {
	type piece struct {
		data []byte
		due  time.Time
	}
	pieces := make(chan piece, 4096)
	go func() {
		defer close(pieces)
		for buffer := make([]byte, 32<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			pieces <- piece{bytes.Clone(buffer[:n]), time.Now().Add(time.Duration(r.Delay.Load()))}
		}
	}()

	for p := range pieces {
		<-time.After(time.Until(p.due))
		if _, err := to.Write(p.data); err != nil {
			_ = to.Close() // forward then closes the peer, which ends the reader
		}
	}
}
