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
	// handshakesPerCore limits concurrent handshakes. Without a limit, thousands of agents that arrive at once would
	// all time out before any handshake finished. The limit is this high because peers are far away.
	handshakesPerCore = 16
	// handshakeTurn is how long a handshake occupies its slot at most, so that a stalled peer cannot block others.
	handshakeTurn = 2 * time.Second
	// handshakeWait is how long a peer waits for a slot before it should try another controller. Waiting is free, while
	// a retry costs a connection, a ClientHello and the place in the queue. Agents give up 15 seconds later.
	handshakeWait = 45 * time.Second
	// helloWait limits the time to send the ClientHello. shakeWait limits the rest of the handshake, once it has a
	// slot.
	helloWait, shakeWait = 10 * time.Second, 20 * time.Second
	// startWait is how long after startup peers wait for a leader. Controllers that start together elect one within
	// seconds.
	startWait, lookAgain = 15 * time.Second, 250 * time.Millisecond
	// The first record of a TLS connection is a ClientHello (RFC 8446, 5.1).
	recordHeader, maxHello, handshakeRecord = 5, 1 << 14, 22
)

var (
	errCrowded = errors.New("too many peers shake hands: this one waited too long for its turn")
	errIdle    = errors.New("this controller has heard of no leader for a while: a peer is better off with another")
	errNoTLS   = errors.New("this is no TLS handshake")
)

// door queues TLS handshakes in arrival order and runs only as many at once as can finish quickly. A peer joins the
// queue after it has sent a complete ClientHello, so a silent peer blocks no other.
type door struct {
	credentials.TransportCredentials
	turns  chan struct{}
	opened time.Time
	ready  func() bool
	done   <-chan struct{}
	// met receives the result of each handshake.
	met func(result string)
}

func newDoor(c credentials.TransportCredentials, ready func() bool, done <-chan struct{}, met func(result string)) door {
	return door{c, make(chan struct{}, handshakesPerCore*runtime.GOMAXPROCS(0)), time.Now(), ready, done, met}
}

// Clone implements credentials.TransportCredentials.
func (d door) Clone() credentials.TransportCredentials {
	d.TransportCredentials = d.TransportCredentials.Clone()
	return d
}

// ServerHandshake implements credentials.TransportCredentials. gRPC closes the connection after an error.
func (d door) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := d.shake(c)
	d.met(resultOf(info, err))
	return conn, info, err
}

// resultOf returns the metric label for a handshake's result.
func resultOf(info credentials.AuthInfo, err error) string {
	switch {
	case errors.Is(err, errCrowded):
		return "crowded"
	case errors.Is(err, errIdle):
		return "no-leader"
	case err != nil:
		return "failed"
	}
	if t, ok := info.(credentials.TLSInfo); ok && t.State.DidResume {
		return "resumed"
	}
	return "full"
}

func (d door) shake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if err := d.leader(); err != nil {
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
	case d.turns <- struct{}{}:
	case <-t.C:
		return nil, nil, errCrowded
	case <-d.done:
		return nil, nil, errClosing
	}
	if err := c.SetDeadline(time.Now().Add(shakeWait)); err != nil {
		return nil, nil, err
	}
	end := sync.OnceFunc(func() { <-d.turns })
	defer end()
	defer time.AfterFunc(handshakeTurn, end).Stop()
	return d.TransportCredentials.ServerHandshake(&begun{Conn: c, hello: hello})
}

// leader returns an error unless this controller is ready. During the first startWait after startup, it waits for that.
func (d door) leader() error {
	for !d.ready() {
		if time.Since(d.opened) >= startWait {
			return errIdle
		}
		select {
		case <-time.After(lookAgain):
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

// begun is a connection that replays the ClientHello that was already read from it.
type begun struct {
	net.Conn
	hello []byte
}

func (b *begun) Read(p []byte) (int, error) {
	if len(b.hello) > 0 && len(p) > 0 {
		n := copy(p, b.hello)
		b.hello = b.hello[n:]
		return n, nil
	}
	b.hello = nil
	return b.Conn.Read(p)
}
