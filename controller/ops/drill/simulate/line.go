package simulate

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// line is a connection whose incoming bytes a fault may hold back. What a controller sends always leaves it: a lost packet is one that did
// not arrive. Held bytes arrive when the fault has ended, as TCP would have sent them again.
type line struct {
	net.Conn
	s      *Simulator
	client bool
	// sender is the controller at the other end, once that is known.
	sender atomic.Pointer[string]
	// late is where bytes wait; nil while none did.
	late atomic.Pointer[late]

	mu       sync.Mutex
	deadline time.Time
	closed   bool
	// changed is closed to wake a waiting reader. It is nil while none waits, as without a fault.
	changed chan struct{}
}

// Line puts a connection between controllers under the faults of this one. known is told the sender's name after the handshake; before
// that, and without it, nothing is held back.
func (s *Simulator) Line(c net.Conn) (_ net.Conn, known func(controller string)) {
	l := &line{Conn: c, s: s}
	return l, func(name string) { l.sender.Store(&name) }
}

// Door puts the connections of a port for agents, people and programs under the faults of this controller.
func (s *Simulator) Door(l net.Listener) net.Listener { return door{l, s} }

type door struct {
	net.Listener
	s *Simulator
}

func (d door) Accept() (net.Conn, error) {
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

// Read reads the connection itself until a fault holds something back.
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

// collect reads ahead while a fault lasts, and until the next bytes after it, so that each wait counts from when they came.
func (l *line) collect(q *late) {
	for {
		changed, _ := l.change()
		b := make([]byte, 16<<10)
		n, err := l.Conn.Read(b)
		if n == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
			<-changed // the deadline is the reader's, who gets to know by himself
			continue
		}
		last := err != nil || l.held() == nil
		full := q.add(b[:n], err, last)
		l.wake()
		if last {
			return
		}
		for full { // as a full socket buffer: the sender has to wait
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

// wait gives the first bytes that are due.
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

// sleep returns at a change, at the end of a fault, or at a time unless that is zero.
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

// mostLate is how many bytes of one connection wait here; more wait at the sender.
const mostLate = 1 << 20

// late are the bytes of one connection that came and are not yet read, in order.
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

// add appends what came; it says whether no more has room.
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

// drained: all was read, and the connection can be read itself again.
func (q *late) drained() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.over && len(q.chunks) == 0
}

// take copies the first bytes if they are due under a fault, or says when they are; zero when that is not known.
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
			err = nil // with the next call
		}
	}
	return n, due, err
}
