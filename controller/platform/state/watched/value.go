// Package watched keeps values until a resource that they were read from changes. The state signals a change before it
// acknowledges it, so a caller never gets a value from before its own write.
package watched

import (
	"sync"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Store is the part of the state that signals changes.
type Store interface {
	Watch(names ...string) *state.Watch
}

// A Value is one cached value. Its zero value is ready, and it is safe for concurrent use.
type Value[T any] struct {
	// IsStale, if set, reports whether a value has ended for another reason than a change of its resources, such as the time.
	IsStale func(T) bool

	started sync.Once
	watch   *state.Watch

	// loading lets one caller load while the others wait for its result.
	loading sync.Mutex
	last    atomic.Pointer[loaded[T]]
}

type loaded[T any] struct {
	value   T
	version uint64
}

// Get returns the value, which the caller must not modify. It calls load at first, and after one of the named resources has
// changed. load gets the outdated value, if there is one, and must open its own transaction. Each call must pass the same names.
func (v *Value[T]) Get(s Store, names []string, load func(old T) (T, error)) (T, error) {
	v.start(s, names)
	if last := v.last.Load(); v.isCurrent(last) {
		return last.value, nil
	}

	v.loading.Lock()
	defer v.loading.Unlock()

	last := v.last.Load()
	if v.isCurrent(last) {
		return last.value, nil
	}
	if last == nil {
		last = &loaded[T]{}
	}

	version := v.watch.Version() // before the read, so that no change is missed
	value, err := load(last.value)
	if err == nil {
		v.last.Store(&loaded[T]{value, version})
	}
	return value, err
}

func (v *Value[T]) start(s Store, names []string) {
	v.started.Do(func() { v.watch = s.Watch(names...) })
}

func (v *Value[T]) isCurrent(l *loaded[T]) bool {
	if l == nil || l.version != v.watch.Version() {
		return false
	}
	return v.IsStale == nil || !v.IsStale(l.value)
}
