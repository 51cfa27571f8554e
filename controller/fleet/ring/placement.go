package ring

import (
	"cmp"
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
	// Thin names a keyspace that loses QUORUM if a replica is down in each of its data centres. KnowsThin is false if no agent
	// reports that.
	Thin      string
	KnowsThin bool
	// AuthReplicas is the fewest replicas of system_auth in a data centre, 1 if they ignore racks, or 0 if that is not known.
	AuthReplicas int
}

// PlacementOf merges the reports of the connected members. It takes the maximum, because a member may have read the
// keyspaces before a new one was created.
func PlacementOf(ctx context.Context, q state.Querier, cluster string) (p Placement, err error) {
	all, err := healthReports.Of(ctx, q, cluster)
	if err != nil {
		return p, err
	}
	for _, t := range all {
		if x := t.facts.GetPlacement(); t.counts && x != nil {
			p.Replicas = max(p.Replicas, int(x.Replicas), 1)
			p.Scattered = append(p.Scattered, x.Scattered...)
			p.Thin, p.KnowsThin = cmp.Or(p.Thin, x.GetThin()), p.KnowsThin || x.Thin != nil
			if n := int(x.AuthReplicas); n > 0 {
				p.AuthReplicas = min(cmp.Or(p.AuthReplicas, n), n)
			}
		}
	}
	slices.Sort(p.Scattered)
	p.Scattered = slices.Compact(p.Scattered)
	return p, nil
}
