package ring

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Placement describes how a ring's replicas are spread over racks, as its members report it.
type Placement struct {
	// Replicas is the number of racks that a data centre needs so that no rack holds two replicas of the same data. It
	// is 0 if no member has reported.
	Replicas int
	// Scattered lists the keyspaces that ignore racks and may have several replicas in one.
	Scattered []string
}

// PlacementOf merges the reports of the connected members. It takes the maximum, because a member may have read the
// keyspaces before a new one was created.
func PlacementOf(ctx context.Context, q state.Querier, cluster string) (p Placement, err error) {
	all, err := healthReportsOf(ctx, q, cluster)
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
