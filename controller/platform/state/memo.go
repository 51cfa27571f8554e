package state

import (
	"context"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
)

// memoKeptFor limits how long a Memo outlasts a change that is in no table, such as the time or a key that comes within reach.
const memoKeptFor = time.Minute

// A Memo keeps one value until a table that was read for it is written. Its zero value is ready, and it is safe for concurrent use.
type Memo[V any] struct {
	mu    sync.Mutex
	value V
	made  time.Time
	reads *derived.Reads
}

type readsKey struct{}

// Get returns the value, which the caller must not modify. build must read through the context that it gets, and use no other Memo.
func (m *Memo[V]) Get(ctx context.Context, v Viewer, now time.Time, build func(ctx context.Context) (V, error)) (V, error) {
	s, ok := v.(*Store)
	if !ok {
		return build(ctx)
	}

	s.mu.RLock()
	shared := &s.current.lists
	s.mu.RUnlock()

	if value, ok := m.current(shared, now); ok {
		return value, nil
	}

	reads := shared.BeginReads()
	value, err := build(context.WithValue(ctx, readsKey{}, reads))
	if err != nil {
		return value, err
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.value, m.made, m.reads = value, now, reads
	return value, nil
}

func (m *Memo[V]) current(shared *derived.Shared, now time.Time) (V, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	isRecent := !now.Before(m.made) && now.Sub(m.made) < memoKeptFor
	return m.value, m.reads != nil && isRecent && m.reads.AreCurrent(shared)
}
