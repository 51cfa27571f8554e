package agentapi

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc/credentials"
)

const (
	// handshakesPerCore limits concurrent handshakes. Without a limit, thousands of agents that arrive at once would all
	// time out before any handshake finished. The limit is high because a handshake mostly waits for the network.
	handshakesPerCore = 16
	// maxSlotTime is the longest time that a handshake occupies its slot, so that a stalled peer cannot block others.
	maxSlotTime = 2 * time.Second
	// handshakeWait is how long a peer waits for a slot before it should try another controller. Waiting costs nothing, but
	// a retry costs a connection, a ClientHello and the place in the queue. Agents give up 15 seconds later.
	handshakeWait = 45 * time.Second
	// helloWait limits the time to send the ClientHello. handshakeTimeout limits the rest of the handshake, once it has a slot.
	helloWait, handshakeTimeout = 10 * time.Second, 20 * time.Second
	// startWait is how long after startup peers wait for a leader. Controllers that start together elect one within
	// seconds.
	startWait, readyPoll = 15 * time.Second, 250 * time.Millisecond
	// The first record of a TLS connection is a ClientHello (RFC 8446, 5.1).
	recordHeader, maxHello, handshakeRecord = 5, 1 << 14, 22
)

var (
	errCrowded  = errors.New("too many peers shake hands: this one waited too long for its turn")
	errNoLeader = errors.New("this controller has heard of no leader for a while: a peer is better off with another")
	errNoTLS    = errors.New("this is no TLS handshake")
)

// A handshakeQueue runs TLS handshakes in arrival order, and only as many at once as can finish quickly. A peer joins
// the queue after it has sent a complete ClientHello, so a silent peer blocks no other.
type handshakeQueue struct {
	credentials.TransportCredentials
	slots  chan struct{}
	opened time.Time
	ready  func() bool
	done   <-chan struct{}
	// onResult receives the result of each handshake.
	onResult func(result string)
}

func newHandshakeQueue(c credentials.TransportCredentials, ready func() bool, done <-chan struct{},
	met func(result string)) handshakeQueue {
	return handshakeQueue{c, make(chan struct{}, handshakesPerCore*runtime.GOMAXPROCS(0)), time.Now(), ready, done, met}
}

// Clone implements credentials.TransportCredentials.
func (d handshakeQueue) Clone() credentials.TransportCredentials {
	d.TransportCredentials = d.TransportCredentials.Clone()
	return d
}

// ServerHandshake implements credentials.TransportCredentials. gRPC closes the connection after an error.
func (d handshakeQueue) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := d.handshake(c)
	d.onResult(resultOf(info, err))
	return conn, info, err
}

// resultOf returns the metric label for a handshake's result.
func resultOf(info credentials.AuthInfo, err error) string {
	switch {
	case errors.Is(err, errCrowded):
		return "crowded"
	case errors.Is(err, errNoLeader):
		return "no-leader"
	case err != nil:
		return "failed"
	}
	if t, ok := info.(credentials.TLSInfo); ok && t.State.DidResume {
		return "resumed"
	}
	return "full"
}

func (d handshakeQueue) handshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if err := d.awaitReady(); err != nil {
		return nil, nil, err
	}
	if err := c.SetDeadline(time.Now().Add(helloWait)); err != nil {
		return nil, nil, err
	}
	hello, err := firstRecord(c)
	if err != nil {
		return nil, nil, err
	}
	t := time.NewTimer(handshakeWait)
	defer t.Stop()
	select {
	case d.slots <- struct{}{}:
	case <-t.C:
		return nil, nil, errCrowded
	case <-d.done:
		return nil, nil, errClosing
	}
	end := sync.OnceFunc(func() { <-d.slots })
	defer end()
	if err := c.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, nil, err
	}
	defer time.AfterFunc(maxSlotTime, end).Stop()
	return d.TransportCredentials.ServerHandshake(&replayConn{Conn: c, hello: hello})
}

// awaitReady returns an error unless this controller is ready. During the first startWait after startup, it waits for the
// controller to become ready.
func (d handshakeQueue) awaitReady() error {
	for !d.ready() {
		if time.Since(d.opened) >= startWait {
			return errNoLeader
		}
		select {
		case <-time.After(readyPoll):
		case <-d.done:
			return errClosing
		}
	}
	return nil
}

// firstRecord reads one TLS record.
func firstRecord(c net.Conn) ([]byte, error) {
	head := make([]byte, recordHeader)
	if _, err := io.ReadFull(c, head); err != nil {
		return nil, err
	}
	n := int(binary.BigEndian.Uint16(head[3:]))
	if head[0] != handshakeRecord || n == 0 || n > maxHello {
		return nil, errNoTLS
	}
	record := append(head, make([]byte, n)...)
	_, err := io.ReadFull(c, record[recordHeader:])
	return record, err
}

// A replayConn is a connection that replays the ClientHello that was already read from it.
type replayConn struct {
	net.Conn
	hello []byte
}

func (b *replayConn) Read(p []byte) (int, error) {
	if len(b.hello) > 0 && len(p) > 0 {
		n := copy(p, b.hello)
		b.hello = b.hello[n:]
		return n, nil
	}
	b.hello = nil
	return b.Conn.Read(p)
}
