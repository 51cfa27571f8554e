// Package signqueue orders requests for a signer with a rate limit, such as an HSM. When a whole fleet asks at once,
// the certificate that expires first is served first.
//
// It never exceeds the configured rate. A request that cannot be served in time is told at once when to retry, and
// keeps its place. The queue is bounded and in memory, so a restart empties it.
package signqueue

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// maxWait is the longest that a call waits in the queue, because it holds a connection meanwhile.
	maxWait = 10 * time.Second
	// workTime is the time that a call needs after its turn, to sign, verify and record.
	workTime = 2 * time.Second
	// maxWaiting limits the waiting requests, and maxReserved the places kept for requests that were told to retry.
	maxWaiting, maxReserved = 10_000, 100_000
	// grace is how long a place is kept after the time at which its request should retry.
	grace = time.Minute
	// catchUp limits how much unused rate may be made up in a burst after a delay.
	catchUp = 50 * time.Millisecond
)

// Options configures a Queue.
type Options struct {
	// Rate is the signer's limit in signatures per second. Zero or less disables the queue.
	Rate  float64
	Clock clockwork.Clock
	// Observe, if not nil, is called with the time that a request waited, or with turnedAway if it was told to retry.
	Observe func(waited time.Duration, turnedAway bool)
}

// Request asks for a turn.
type Request struct {
	// ID identifies a retry of the same request. Without it, no place is kept.
	ID string
	// Due is when the replaced certificate expires. Zero means now.
	Due time.Time
}

// Queue orders the requests for one signer. A nil Queue grants every turn at once. It is safe for concurrent use.
type Queue struct {
	o        Options
	every    time.Duration
	atOnce   int // the limit on concurrent turns
	mu       sync.Mutex
	waiting  line
	reserved line
	known    map[string]*place // the places in reserved, by ID
	seq      uint64
	busy     int       // turns that are granted and not ended
	next     time.Time // when the next turn may be granted
	timer    clockwork.Timer
	forgotAt time.Time
}

// New returns a Queue, or nil if o.Rate is not positive.
func New(o Options) *Queue {
	if o.Rate <= 0 {
		return nil
	}
	if o.Clock == nil {
		o.Clock = clockwork.NewRealClock()
	}
	if o.Observe == nil {
		o.Observe = func(time.Duration, bool) {}
	}
	return &Queue{o: o, every: time.Duration(float64(time.Second) / o.Rate), atOnce: max(1, int(math.Ceil(o.Rate))),
		known: map[string]*place{}}
}

// Take waits for a turn. Call done when the signer has answered. If the turn would come too late, Take fails with
// reason "signer-busy" and a RetryAfter. Retry with the same ID.
func (q *Queue) Take(ctx context.Context, r Request) (done func(), err error) {
	if q == nil {
		return func() {}, nil
	}
	began := q.o.Clock.Now()
	end := began.Add(maxWait)
	if d, ok := ctx.Deadline(); ok {
		// The deadline uses the system clock, and the queue may use another.
		end = began.Add(min(maxWait, time.Until(d)-workTime))
	}
	q.mu.Lock()
	p := q.newPlace(r, began)
	wait := q.estimateWait(p, began)
	if len(q.waiting) >= maxWaiting || wait > 0 && began.Add(wait).After(end) {
		defer q.mu.Unlock()
		return nil, q.turnAway(p, wait, began)
	}
	q.waiting.add(p)
	q.grantTurns()
	q.mu.Unlock()
	timer := q.o.Clock.NewTimer(end.Sub(began))
	defer timer.Stop()
	select {
	case <-p.turn:
	case <-timer.Chan():
		err = q.leave(p, true)
	case <-ctx.Done():
		if err = q.leave(p, false); err == nil { // the turn was just granted, but the caller has left
			q.endTurn()
			err = fault.From(ctx.Err())
		}
	}
	if err != nil {
		return nil, err
	}
	q.o.Observe(q.o.Clock.Since(began), false)
	return sync.OnceFunc(q.endTurn), nil
}

// Len returns the number of waiting requests, and of places kept for retries.
func (q *Queue) Len() (here, away int) {
	if q == nil {
		return 0, 0
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.dropExpired(q.o.Clock.Now())
	return len(q.waiting), len(q.reserved)
}

// newPlace returns the place for a request. A retry takes over the position that was kept for it.
func (q *Queue) newPlace(r Request, now time.Time) *place {
	q.dropExpired(now)
	q.seq++
	p := &place{id: r.ID, due: r.Due, seq: q.seq, turn: make(chan struct{})}
	if p.due.IsZero() {
		p.due = now
	}
	if old := q.known[r.ID]; old != nil && r.ID != "" {
		q.dropReserved(old)
		p.seq = old.seq
		if r.Due.IsZero() {
			p.due = old.due
		}
	}
	return p
}

// estimateWait estimates the time for all earlier turns, including those kept for retries.
func (q *Queue) estimateWait(p *place, now time.Time) time.Duration {
	return max(0, q.next.Sub(now)) + time.Duration(q.waiting.countAhead(p)+q.reserved.countAhead(p))*q.every
}

// leave removes a place from the queue. It returns nil if the turn was granted meanwhile.
func (q *Queue) leave(p *place, tell bool) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-p.turn:
		return nil
	default:
	}
	q.waiting.remove(p)
	if !tell {
		return fault.New(fault.Unavailable, "timeout", "gave up waiting for the signer").Do("try again with the same request id")
	}
	now := q.o.Clock.Now()
	return q.turnAway(p, q.estimateWait(p, now), now)
}

// turnAway keeps a place and returns a retry time shortly before its turn, so that the signer is never idle.
func (q *Queue) turnAway(p *place, wait time.Duration, now time.Time) error {
	back := max(time.Second, wait-maxWait/2).Round(time.Millisecond)
	if p.id != "" && len(q.reserved) < maxReserved {
		p.until = now.Add(back + grace)
		q.reserved.add(p)
		q.known[p.id] = p
	}
	q.o.Observe(0, true)
	return fault.New(fault.Unavailable, "signer-busy",
		"the signer makes %g signatures a second, and %d requests that end sooner are before this one", q.o.Rate,
		q.waiting.countAhead(p)+q.reserved.countAhead(p)).
		Do("try again with the same request id in %s; its place in the queue is reserved", back.Round(time.Second)).After(back)
}

// grantTurns grants as many turns as the rate and the limit on concurrent turns allow.
func (q *Queue) grantTurns() {
	for len(q.waiting) > 0 && q.busy < q.atOnce {
		now := q.o.Clock.Now()
		if q.next.After(now) {
			q.grantLater(q.next.Sub(now))
			return
		}
		if late := now.Add(-catchUp); q.next.Before(late) {
			q.next = late
		}
		q.next = q.next.Add(q.every)
		p := q.waiting[0]
		q.waiting = q.waiting[1:]
		q.busy++
		close(p.turn)
	}
}

// grantLater schedules a call of grantTurns, unless one is pending.
func (q *Queue) grantLater(after time.Duration) {
	if q.timer != nil {
		return
	}
	q.timer = q.o.Clock.AfterFunc(after, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.timer = nil
		q.grantTurns()
	})
}

func (q *Queue) endTurn() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.busy--
	q.grantTurns()
}

// dropExpired drops the places of requests that did not retry. It runs at most once a second.
func (q *Queue) dropExpired(now time.Time) {
	if now.Sub(q.forgotAt) < time.Second {
		return
	}
	q.forgotAt = now
	kept := q.reserved[:0]
	for _, p := range q.reserved {
		if now.Before(p.until) {
			kept = append(kept, p)
		} else if q.known[p.id] == p {
			delete(q.known, p.id)
		}
	}
	clear(q.reserved[len(kept):])
	q.reserved = kept
}

func (q *Queue) dropReserved(p *place) {
	q.reserved.remove(p)
	delete(q.known, p.id)
}
