//go:build linux

package netlab

import (
	"container/heap"
	"math/rand/v2"
	"sync"
	"time"
)

// maxPacket is the largest that a device gives: its MTU is 1500.
const maxPacket = 2048

// packet is on its way.
type packet struct {
	data     []byte
	from, to *Host
	due      time.Time
	number   uint64 // keeps the order of those that are due at once
}

// transit holds packets until they are due.
type transit struct {
	mu      sync.Mutex
	waiting packets
	number  uint64
	changed chan struct{} // holds one word: a packet is due earlier than all others
	closed  chan struct{}
	buffers sync.Pool
}

func newTransit() *transit {
	return &transit{changed: make(chan struct{}, 1), closed: make(chan struct{}),
		buffers: sync.Pool{New: func() any { return new([maxPacket]byte) }}}
}

func (t *transit) send(data []byte, from, to *Host, due time.Time) {
	b := t.buffers.Get().(*[maxPacket]byte)
	p := &packet{data: b[:copy(b[:], data)], from: from, to: to, due: due}
	t.mu.Lock()
	t.number++
	p.number = t.number
	heap.Push(&t.waiting, p)
	first := t.waiting[0] == p
	t.mu.Unlock()
	if first {
		select {
		case t.changed <- struct{}{}:
		default:
		}
	}
}

// grain is how much too early a packet may arrive: those that are due together take one wake-up.
const grain = 200 * time.Microsecond

// next returns a packet that is due, or how long nothing is.
func (t *transit) next(now time.Time) (*packet, time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.waiting) == 0 {
		return nil, time.Hour
	}
	if wait := t.waiting[0].due.Sub(now); wait > grain {
		return nil, wait
	}
	return heap.Pop(&t.waiting).(*packet), 0
}

// run delivers until the lab is closed.
func (t *transit) run(deliver func(*packet)) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		p, wait := t.next(time.Now())
		if p != nil {
			deliver(p)
			t.buffers.Put((*[maxPacket]byte)(p.data[:maxPacket]))
			continue
		}
		timer.Reset(wait)
		select {
		case <-t.closed:
			return
		case <-t.changed:
		case <-timer.C:
		}
	}
}

// packets is a heap: the first is due first.
type packets []*packet

func (p packets) Len() int { return len(p) }
func (p packets) Less(i, j int) bool {
	return p[i].due.Before(p[j].due) || p[i].due.Equal(p[j].due) && p[i].number < p[j].number
}
func (p packets) Swap(i, j int) { p[i], p[j] = p[j], p[i] }
func (p *packets) Push(x any)   { *p = append(*p, x.(*packet)) }
func (p *packets) Pop() any {
	last := len(*p) - 1
	x := (*p)[last]
	(*p)[last] = nil
	*p = (*p)[:last]
	return x
}

// read carries what a host sends until its device is closed.
func (l *Lab) read(from *Host) {
	defer l.readers.Done()
	buf := make([]byte, maxPacket)
	for {
		n, err := from.device.Read(buf)
		if err != nil {
			return
		}
		if n < 20 || buf[0]>>4 != 4 { // IPv6 looks for neighbours; there are none
			continue
		}
		now := time.Now()
		to, due, ok := l.route(from, buf[16:20], now, n)
		switch {
		case !ok:
		case due.After(now):
			l.transit.send(buf[:n], from, to, due)
		default:
			_, _ = to.device.Write(buf[:n])
		}
	}
}

// route finds the host by the second byte of the address, and asks the link to it.
func (l *Lab) route(from *Host, address []byte, now time.Time, size int) (to *Host, due time.Time, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := int(address[1]); address[0] == network && n >= 1 && n <= len(l.hosts) {
		to = l.hosts[n-1]
		due, ok = l.pipe(from, to).admit(now, size, rand.Float64())
	}
	return to, due, ok
}

// deliver drops what was on its way when its link was cut.
func (l *Lab) deliver(p *packet) {
	l.mu.Lock()
	cut := l.pipe(p.from, p.to).cut
	l.mu.Unlock()
	if !cut {
		_, _ = p.to.device.Write(p.data)
	}
}
