package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// aheadFor is how long a refused agent counts. It asks each controller every few seconds, so a longer silence means that
// another controller has accepted it, or that it was stopped.
const aheadFor = 3 * time.Minute

// aheadNodes holds, by node, when its agent last came with a generation that this state never had. It is not replicated:
// each controller hears these agents itself.
type aheadNodes struct {
	mu   sync.Mutex
	seen map[string]time.Time
}

// IsAhead reports whether the agent of a node has seen a later generation than its target has now, and remembers the answer
// for NodesAhead. Generations never decrease, so the state was then rolled back. The caller must first make sure that this
// controller does not merely lag.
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
