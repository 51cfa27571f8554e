package state

import (
	"container/heap"
	"context"
	"iter"
	"maps"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Everything is the name to watch for changes to all resources.
const Everything = "/"

// Watch signals changes to a set of resources. Several changes may coalesce into one wake-up, so read the state after
// each. Restoring a snapshot wakes every watch.
type Watch struct {
	c       chan struct{}
	version atomic.Uint64
	names   []string
	owner   *watches
}

// C returns the channel that is signalled after a commit. It buffers one wake-up and is never closed.
func (w *Watch) C() <-chan struct{} { return w.c }

// Version starts at 0 and increases with each change, before any watch is woken. A cache must use Version instead of C,
// or a loop that wakes first could get a stale value. Read the version before reading the state.
func (w *Watch) Version() uint64 { return w.version.Load() }

// Close ends the watch; it may be called twice.
func (w *Watch) Close() { w.owner.remove(w) }

// Watch watches resources by full name. A name that ends in "/" matches everything below it, except audit events.
// The watch sees every commit after the call returns. The caller must close it.
func (s *Store) Watch(names ...string) *Watch {
	w := &Watch{c: make(chan struct{}, 1), names: names, owner: &s.watches}
	s.watches.add(w)
	return w
}

// watches indexes watches by name or prefix. The cost of a change depends on the depth of its name and on the watches
// that it wakes, not on the total number of watches.
type watches struct {
	mu     sync.RWMutex
	byName map[string]map[*Watch]struct{}
}

func (ws *watches) add(w *Watch) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if ws.byName == nil {
		ws.byName = map[string]map[*Watch]struct{}{}
	}
	for _, n := range w.names {
		if ws.byName[n] == nil {
			ws.byName[n] = map[*Watch]struct{}{}
		}
		ws.byName[n][w] = struct{}{}
	}
}

func (ws *watches) remove(w *Watch) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, n := range w.names {
		delete(ws.byName[n], w)
		if len(ws.byName[n]) == 0 {
			delete(ws.byName, n)
		}
	}
}

func (w *Watch) wake() {
	select {
	case w.c <- struct{}{}:
	default:
	}
}

func (ws *watches) notify(resources map[string]struct{}) {
	if len(resources) == 0 {
		return
	}
	ws.mu.RLock()
	defer ws.mu.RUnlock()
	if len(ws.byName) == 0 {
		return
	}
	names := map[string]struct{}{Everything: {}}
	for r := range resources {
		names[r] = struct{}{}
		if r == events.Name { // nearly every command leaves an event, which changes nothing else below system/
			continue
		}
		for i := 0; ; {
			n := strings.IndexByte(r[i:], '/')
			if n < 0 {
				break
			}
			i += n + 1
			names[r[:i]] = struct{}{}
		}
	}
	ws.tell(maps.Keys(names))
}

func (ws *watches) notifyAll() {
	ws.mu.RLock()
	defer ws.mu.RUnlock()
	ws.tell(maps.Keys(ws.byName))
}

// tell increments the versions of all watches on these names before it wakes any. The caller must hold ws.mu.
func (ws *watches) tell(names iter.Seq[string]) {
	for n := range names {
		for w := range ws.byName[n] {
			w.version.Add(1)
		}
	}
	for n := range names {
		for w := range ws.byName[n] {
			w.wake()
		}
	}
}

// waiters holds the callers that wait for an index, lowest index first.
type waiters struct {
	mu      sync.Mutex
	queue   waitQueue
	reached uint64
	closed  bool
}

type waiter struct {
	index uint64
	done  chan struct{}
	at    int
}

// WaitApplied waits until index is applied and the watches for its changes have been woken, so the caller cannot get
// stale data from a cache afterwards. That is why it uses waiters, which are woken last, instead of Applied.
func (s *Store) WaitApplied(ctx context.Context, index uint64) error {
	w := s.waiters.add(index)
	if w == nil {
		if s.Applied() >= index {
			return nil
		}
		return errClosed
	}
	defer s.waiters.drop(w)
	select {
	case <-w.done:
		if s.Applied() < index {
			return errClosed
		}
		return nil
	case <-ctx.Done():
		return fault.Wrap(ctx.Err(), fault.Unavailable, "behind", "this controller has applied %d, not yet %d", s.Applied(), index).
			Do("try again, or ask another controller")
	}
}

// add registers a waiter. It returns nil if index was already reached or the store is closed.
func (ws *waiters) add(index uint64) *waiter {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if ws.closed || ws.reached >= index {
		return nil
	}
	w := &waiter{index: index, done: make(chan struct{})}
	heap.Push(&ws.queue, w)
	return w
}

func (ws *waiters) drop(w *waiter) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if w.at >= 0 {
		heap.Remove(&ws.queue, w.at)
	}
}

func (ws *waiters) wake(applied uint64) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.reached = applied
	for len(ws.queue) > 0 && ws.queue[0].index <= applied {
		close(heap.Pop(&ws.queue).(*waiter).done)
	}
}

func (ws *waiters) close() {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.closed = true
	for len(ws.queue) > 0 {
		close(heap.Pop(&ws.queue).(*waiter).done)
	}
}

type waitQueue []*waiter

func (q waitQueue) Len() int           { return len(q) }
func (q waitQueue) Less(i, j int) bool { return q[i].index < q[j].index }
func (q waitQueue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].at, q[j].at = i, j
}
func (q *waitQueue) Push(x any) {
	w := x.(*waiter)
	w.at = len(*q)
	*q = append(*q, w)
}
func (q *waitQueue) Pop() any {
	old := *q
	w := old[len(old)-1]
	old[len(old)-1] = nil
	*q, w.at = old[:len(old)-1], -1
	return w
}
