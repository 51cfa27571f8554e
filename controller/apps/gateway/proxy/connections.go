package proxy

import (
	"container/list"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// acceptPause follows a failed accept, for example when the process is out of file descriptors.
const acceptPause = 100 * time.Millisecond

// connections bounds the open connections of one port. When it is full, a new client takes the place of the oldest one that has
// no route yet. Clients that send nothing therefore cannot keep others out.
type connections struct {
	limit int
	// overflows counts the connections that were closed or refused because of the limit.
	overflows atomic.Uint64

	mu       sync.Mutex
	listener net.Listener
	closed   bool
	open     map[*connection]struct{}
	waiting  list.List
}

// connection holds a place in connections until it is closed.
type connection struct {
	net.Conn
	owner *connections
	place *list.Element
}

func newConnections(limit int) *connections {
	return &connections{limit: limit, open: map[*connection]struct{}{}}
}

// listen returns a listener that accepts within the limit. Its only error is net.ErrClosed.
func (cs *connections) listen(l net.Listener) net.Listener {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.listener = l; cs.closed {
		l.Close()
	}
	return limitedListener{l, cs}
}

type limitedListener struct {
	net.Listener
	connections *connections
}

func (l limitedListener) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		if err != nil {
			l.connections.overflows.Add(1)
			time.Sleep(acceptPause)
			continue
		}
		if c := l.connections.admit(raw); c != nil {
			return c, nil
		}
		raw.Close()
	}
}

func (cs *connections) admit(raw net.Conn) *connection {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.closed {
		return nil
	}
	if len(cs.open) >= cs.limit {
		cs.overflows.Add(1)
		oldest := cs.waiting.Front()
		if oldest == nil {
			return nil
		}
		oldest.Value.(*connection).closeLocked()
	}
	c := &connection{Conn: raw, owner: cs}
	c.place, cs.open[c] = cs.waiting.PushBack(c), struct{}{}
	return c
}

// keep protects the connection from being replaced by a new one.
func (c *connection) keep() {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.owner.waiting.Remove(c.place)
}

func (c *connection) Close() error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	return c.closeLocked()
}

func (c *connection) closeLocked() error {
	c.owner.waiting.Remove(c.place)
	delete(c.owner.open, c)
	return c.Conn.Close()
}

func (cs *connections) count() int {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return len(cs.open)
}

// closeOpen closes the connections, but goes on accepting new ones.
func (cs *connections) closeOpen() {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for c := range cs.open {
		c.closeLocked()
	}
}

func (cs *connections) close() {
	cs.mu.Lock()
	if cs.closed = true; cs.listener != nil {
		cs.listener.Close()
	}
	cs.mu.Unlock()
	cs.closeOpen()
}
