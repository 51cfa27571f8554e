package simulate

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// line is a connection whose incoming bytes a fault can hold back. Outgoing bytes are never held: loss is simulated at
// the receiver. Held bytes are delivered when the fault ends, as if TCP had retransmitted them.
type line struct {
	net.Conn
	s      *Simulator
	client bool
	// sender is the controller at the other end, once that is known.
	sender atomic.Pointer[string]
	// late queues the held bytes; nil if there are none.
	late atomic.Pointer[late]

	mu       sync.Mutex
	deadline time.Time
	closed   bool
	// changed is closed to wake a waiting reader. It is nil while no reader waits, which is the normal case.
	changed chan struct{}
}

// Line wraps a connection between controllers so that this controller's faults apply to it. Call known with the peer's
// name after the handshake; until then, nothing is held back.
func (s *Simulator) Line(c net.Conn) (_ net.Conn, known func(controller string)) {
	l := &line{Conn: c, s: s}
	return l, func(name string) { l.sender.Store(&name) }
}

// Listener wraps a listener for agents or API clients so that this controller's faults apply to its connections.
func (s *Simulator) Listener(l net.Listener) net.Listener { return listener{l, s} }

type listener struct {
	net.Listener
	s *Simulator
}

func (d listener) Accept() (net.Conn, error) {
	c, err := d.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &line{Conn: c, s: d.s, client: true}, nil
}

func (l *line) held() *lease {
	name := ""
	if p := l.sender.Load(); p != nil {
		name = *p
	}
	return l.s.holds(name, l.client)
}

// Read reads directly from the connection, unless a fault holds bytes back.
func (l *line) Read(b []byte) (int, error) {
	if q := l.late.Load(); q != nil {
		return l.wait(q, b)
	}
	n, err := l.Conn.Read(b)
	if l.held() == nil || n == 0 && err == nil || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, net.ErrClosed) {
		return n, err
	}
	q := &late{}
	q.add(append([]byte(nil), b[:n]...), err, err != nil)
	l.late.Store(q)
	if err == nil {
		go l.collect(q)
	}
	return l.wait(q, b)
}

// collect reads ahead during a fault, and once more after it, so that each chunk's delay counts from its arrival.
func (l *line) collect(q *late) {
	for {
		changed, _ := l.change()
		b := make([]byte, 16<<10)
		n, err := l.Conn.Read(b)
		if n == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
			<-changed // the deadline belongs to the reader, which notices it in wait
			continue
		}
		last := err != nil || l.held() == nil
		full := q.add(b[:n], err, last)
		l.wake()
		if last {
			return
		}
		for full { // like a full socket buffer, this makes the sender wait
			changed, closed := l.change()
			if closed {
				return
			}
			if full = q.full(); full {
				<-changed
			}
		}
	}
}

// wait blocks until queued bytes are due, and reads them into b.
func (l *line) wait(q *late, b []byte) (int, error) {
	for {
		changed, closed := l.change()
		if closed {
			return 0, net.ErrClosed
		}
		fault := l.held()
		n, due, err := q.take(b, fault)
		if n > 0 || err != nil {
			l.wake()
			return n, err
		}
		if q.drained() {
			l.late.Store(nil)
			return l.Read(b)
		}
		deadline := l.until()
		if !deadline.IsZero() && !time.Now().Before(deadline) {
			return 0, os.ErrDeadlineExceeded
		}
		if due.IsZero() || !deadline.IsZero() && deadline.Before(due) {
			due = deadline
		}
		sleep(changed, fault, due)
	}
}

// sleep blocks until changed is closed, the fault ends, or the time until (if not zero).
func sleep(changed <-chan struct{}, fault *lease, until time.Time) {
	var timer <-chan time.Time
	if !until.IsZero() {
		t := time.NewTimer(time.Until(until))
		defer t.Stop()
		timer = t.C
	}
	var ended <-chan struct{}
	if fault != nil {
		ended = fault.ended
	}
	select {
	case <-changed:
	case <-ended:
	case <-timer:
	}
}

func (l *line) change() (changed <-chan struct{}, closed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	return l.changed, l.closed
}

// until is the reader's deadline.
func (l *line) until() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.deadline
}

func (l *line) wake() { l.set(func() {}) }

func (l *line) set(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// SetDeadline implements net.Conn. Like SetReadDeadline and Close it also wakes a reader that waits for held bytes.
func (l *line) SetDeadline(t time.Time) error {
	err := l.Conn.SetDeadline(t)
	l.set(func() { l.deadline = t })
	return err
}

// SetReadDeadline implements net.Conn.
func (l *line) SetReadDeadline(t time.Time) error {
	err := l.Conn.SetReadDeadline(t)
	l.set(func() { l.deadline = t })
	return err
}

// Close implements net.Conn.
func (l *line) Close() error {
	err := l.Conn.Close()
	l.set(func() { l.closed = true })
	return err
}

// mostLate limits the bytes queued for one connection. Further bytes wait at the sender.
const mostLate = 1 << 20

// late is the queue of one connection's received but unread bytes.
type late struct {
	mu     sync.Mutex
	chunks []chunk
	size   int
	// over says that collect has ended.
	over bool
}

type chunk struct {
	came  time.Time
	bytes []byte
	err   error
}

// add appends received bytes and reports whether the queue is full.
func (q *late) add(b []byte, err error, over bool) (full bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.chunks = append(q.chunks, chunk{time.Now(), b, err})
	q.size += len(b)
	q.over = over
	return q.size >= mostLate
}

func (q *late) full() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.size >= mostLate
}

// drained reports whether collect has ended and the queue is empty, so that direct reads can resume.
func (q *late) drained() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.over && len(q.chunks) == 0
}

// take copies the oldest bytes into b if they are due under the fault f. Otherwise it returns when they are due, or
// zero if that is unknown.
func (q *late) take(b []byte, f *lease) (n int, due time.Time, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.chunks) == 0 {
		return 0, due, nil
	}
	c := &q.chunks[0]
	if f != nil && f.Delay == 0 {
		return 0, due, nil
	}
	if f != nil {
		if due = c.came.Add(f.Delay); time.Now().Before(due) {
			return 0, due, nil
		}
	}
	n = copy(b, c.bytes)
	c.bytes = c.bytes[n:]
	q.size -= n
	if len(c.bytes) == 0 {
		if err = c.err; err == nil || n == 0 {
			q.chunks = q.chunks[1:]
		} else {
			err = nil // the next call returns the error
		}
	}
	return n, due, err
}
