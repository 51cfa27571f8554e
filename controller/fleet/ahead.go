package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// aheadFor is how long a refused agent stays in NodesAhead. An agent retries each controller every few seconds, so a
// longer silence means that another controller accepted it or that it was stopped.
const aheadFor = 3 * time.Minute

// aheadNodes records when each node's agent last presented a generation that this state never had. It is not
// replicated, because these agents contact every controller.
type aheadNodes struct {
	mu   sync.Mutex
	seen map[string]time.Time
}

// IsAhead reports whether a node's agent has seen a higher generation than its current target, and remembers the answer
// for NodesAhead. Generations never decrease, so true means that the state was rolled back. The caller must first make
// sure that this controller is not just lagging.
func (f *Fleet) IsAhead(ctx context.Context, node string, highest uint64) (bool, error) {
	generation, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (uint64, error) {
		return targetGeneration(ctx, q, node)
	})
	if err != nil {
		return false, err
	}
	f.ahead.mu.Lock()
	defer f.ahead.mu.Unlock()
	if highest <= generation {
		delete(f.ahead.seen, node)
		return false, nil
	}
	if f.ahead.seen == nil {
		f.ahead.seen = map[string]time.Time{}
	}
	f.ahead.seen[node] = f.clock.Now()
	return true, nil
}

// NodesAhead lists, sorted, the nodes that IsAhead has recently found.
func (f *Fleet) NodesAhead() []string {
	f.ahead.mu.Lock()
	defer f.ahead.mu.Unlock()
	now := f.clock.Now()
	maps.DeleteFunc(f.ahead.seen, func(_ string, at time.Time) bool { return now.Sub(at) > aheadFor })
	return slices.Sorted(maps.Keys(f.ahead.seen))
}
