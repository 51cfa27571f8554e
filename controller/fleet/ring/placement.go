package ring

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Placement says how the replicas of a ring are spread over racks, as its members tell.
type Placement struct {
	// Replicas is how many racks a data centre must have so that none holds two replicas of the same data; 0: nobody has told.
	Replicas int
	// Scattered are keyspaces whose replicas stand anywhere, several in one rack too.
	Scattered []string
}

// PlacementOf joins what those members have told that are heard now. A member may have read the keyspaces before another was made, so the
// most that any of them tells counts.
func PlacementOf(ctx context.Context, q state.Querier, cluster string) (p Placement, err error) {
	all, err := toldOf(ctx, q, cluster)
	if err != nil {
		return p, err
	}
	for _, t := range all {
		if x := t.facts.GetPlacement(); t.counts && x != nil {
			p.Replicas = max(p.Replicas, int(x.Replicas), 1)
			p.Scattered = append(p.Scattered, x.Scattered...)
		}
	}
	slices.Sort(p.Scattered)
	p.Scattered = slices.Compact(p.Scattered)
	return p, nil
}
