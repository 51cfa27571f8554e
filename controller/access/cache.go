package access

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// cache keeps a value that is computed from this package's tables, until one of them changes. A hit takes no lock.
type cache[T any] struct {
	read Reader
	load func(ctx context.Context, q state.Querier) (T, error)
	// outdated reports whether a value has ended by time alone.
	outdated func(T) bool

	current atomic.Pointer[cached[T]]
	// loading lets one caller reload while the others wait for its result.
	loading sync.Mutex
}

type cached[T any] struct {
	value T
	watch *state.Watch
}

func (c *cache[T]) fresh(e *cached[T]) bool {
	return e != nil && e.watch.Version() == 0 && (c.outdated == nil || !c.outdated(e.value))
}

// get returns the current value. The state signals watches before it acknowledges a change, so a call made after this
// controller acknowledged a revocation sees it.
func (c *cache[T]) get(ctx context.Context) (value T, err error) {
	if e := c.current.Load(); c.fresh(e) {
		return e.value, nil
	}
	c.loading.Lock()
	defer c.loading.Unlock()
	old := c.current.Load()
	if c.fresh(old) {
		return old.value, nil
	}
	watch := c.read.Watch(rest.AccessChanged, resource.Admin("")) // before reading, so that no change is missed
	if value, err = state.Read(ctx, c.read, c.load); err != nil {
		watch.Close()
		return value, err
	}
	c.current.Store(&cached[T]{value, watch})
	if old != nil {
		old.watch.Close()
	}
	return value, nil
}
