package securing

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Placement returns how a decision sees each node, as its rack and the size of its data centre, and how many may restart at once.
func (m Migrations) Placement(ctx context.Context, s Spec) (nodes []string, width int, err error) {
	f, err := state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (facts, error) { return readFacts(ctx, q, s, m.Clock.Now()) })
	for _, n := range f.nodes {
		nodes = append(nodes, fmt.Sprint(f.rackOf(n.Node), ":", f.datacenterSizes[n.Node]))
	}
	return nodes, f.width, err
}
