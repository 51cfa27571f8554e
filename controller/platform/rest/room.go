package rest

import (
	"container/list"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// roomPerCore is how many requests are processed at a time per core.
const roomPerCore = 8

const (
	// freshFor is how long a waiting request is served in first-in, first-out order.
	freshFor = 5 * time.Second
	// waitFor is the longest wait for a slot. Each request waits a random 50 to 100% of it, so that a burst is not
	// rejected all at once.
	waitFor = 28 * time.Second
)

// A rejected client is told to retry after crowdedFor plus a random part of crowdedSpread. This keeps a burst from
// returning all at once and delaying the clients that arrive on schedule.
const (
	crowdedFor    = 5 * time.Second
	crowdedSpread = 55 * time.Second
)

// room is the admission queue. It limits concurrent requests, because thousands at once would starve the goroutine that
// applies the log. A request releases its slot while it waits for its body, the log or the signer. When it returns, it
// goes ahead of all new requests.
//
// New requests younger than freshFor are served first in, first out. Older ones follow, newest first. Under overload, a
// client that retries at its assigned time is thus neither stuck behind an old backlog nor overtaken by later arrivals.
type room struct {
	mu   sync.Mutex
	free int
	// The queues, each in arrival order: returning requests, new requests, and requests older than freshFor.
	inside, fresh, stale list.List // of *waiter
}

type waiter struct {
	since time.Time
	in    *list.List
	place *list.Element // position in the list in
	turn  chan struct{} // closed when the waiter gets a slot
}

func (w *waiter) stand(l *list.List) {
	if w.in != nil {
		w.in.Remove(w.place)
	}
	w.in, w.place = l, l.PushBack(w)
}

// enter waits for a slot. again marks a returning request. leave releases the slot and may be called more than once.
func (r *room) enter(ctx context.Context, again bool) (leave func(), err error) {
	r.mu.Lock()
	if r.free > 0 {
		r.free--
		r.mu.Unlock()
		return sync.OnceFunc(r.leave), nil
	}
	w := &waiter{since: time.Now(), turn: make(chan struct{})}
	if again {
		w.stand(&r.inside)
	} else {
		w.stand(&r.fresh)
	}
	r.mu.Unlock()
	enough := time.NewTimer(waitFor - rand.N(waitFor/2))
	defer enough.Stop()
	select {
	case <-w.turn:
		return sync.OnceFunc(r.leave), nil
	case <-enough.C:
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	select {
	case <-w.turn: // the slot arrived just as we gave up, so pass it on
		r.next()
	default:
		w.in.Remove(w.place)
	}
	return nil, fault.New(fault.Unavailable, "crowded", "so many requests wait here that this one was not read").
		Do("ask again later, or another controller").
		After(crowdedFor + rand.N(crowdedSpread))
}

func (r *room) leave() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next()
}

// next gives a slot to the next waiter, or frees it. The caller must hold r.mu.
func (r *room) next() {
	for old := time.Now().Add(-freshFor); r.fresh.Len() > 0; {
		w := r.fresh.Front().Value.(*waiter)
		if w.since.After(old) {
			break
		}
		w.stand(&r.stale)
	}
	for _, place := range []*list.Element{r.inside.Front(), r.fresh.Front(), r.stale.Back()} {
		if place != nil {
			w := place.Value.(*waiter)
			w.in.Remove(place)
			close(w.turn)
			return
		}
	}
	r.free++
}
