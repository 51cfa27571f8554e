package rotation

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// From schemaRackWide on, several nodes of a rack may move at once if they share no replicas. It changes no table.
const schemaRackWide = 571

// wideLeaf is how many nodes of one rack may move at once. That needs fewestRacks racks in each data centre, so that
// the other racks hold a quorum.
const (
	wideLeaf    = 16
	fewestRacks = 3
)

// From schemaWideRings on, the width grows with a ring of more than 512 nodes. It changes no table.
const schemaWideRings = 1351

// nodesPerMove sets the width in a large ring: one node in 32 moves at once, as in a ring of 512 nodes.
var nodesPerMove = 32

// ringWidth returns how many nodes move at once, provided that the replica placement allows more than one.
func ringWidth(ctx context.Context, q state.Querier, nodes []move.Standing) (int, error) {
	width := min(len(nodes)/nodesPerMove, wideTrust)
	if width <= wideLeaf {
		return wideLeaf, nil
	}
	if on, err := state.InForce(ctx, q, schemaWideRings); err != nil || !on {
		return wideLeaf, err
	}
	return width, nil
}

// countRacks returns the smallest number of racks in any data centre. odd names a node whose rack is unknown, if there is
// one.
func countRacks(nodes []move.Standing) (fewest int, datacenter, odd string) {
	all := map[string]map[string]bool{}
	for _, n := range nodes {
		if n.Incarnation == 0 {
			continue
		}
		if n.Datacenter == "" || n.Rack == "" {
			return 0, "", cmp.Or(n.Node, "a node")
		}
		if all[n.Datacenter] == nil {
			all[n.Datacenter] = map[string]bool{}
		}
		all[n.Datacenter][n.Rack] = true
	}
	for dc, r := range all {
		if datacenter == "" || len(r) < fewest || len(r) == fewest && dc < datacenter {
			fewest, datacenter = len(r), dc
		}
	}
	return fewest, datacenter, ""
}

// maxParallelNodes returns how many nodes of a rack may get a leaf or lose an anchor at once, so that at most one
// replica of any range moves. If the answer is one, why explains it.
func maxParallelNodes(nodes []move.Standing, p ring.Placement) (width int, why string) {
	fewest, datacenter, odd := countRacks(nodes)
	switch need := max(fewestRacks, p.Replicas); {
	case odd != "":
		return 1, "the rack of " + shortName(odd) + " is not known"
	case p.Replicas == 0:
		return 1, "no agent has read over CQL how replicas are placed"
	case len(p.Scattered) > 0:
		return 1, "replicas are placed without regard to racks in " + strings.Join(firstOf(p.Scattered, 3), ", ")
	case fewest < need:
		return 1, fmt.Sprintf("%s has %d racks, and %d are needed so that each holds one replica", datacenter, fewest, need)
	}
	return wideLeaf, ""
}

// RackWidth returns how many nodes of a rack may restart at once. Like a failed move, a restart makes a replica unavailable.
func RackWidth(nodes []move.Standing, p ring.Placement) (width int, why string) {
	return maxParallelNodes(nodes, p)
}

// SafeWidth returns the width at which a rotation would replace the leaves of a cluster now.
func (r *Rotations) SafeWidth(ctx context.Context, cluster string) (rollout.SafeWidth, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (safe rollout.SafeWidth, err error) {
		nodes, err := move.Standings(ctx, q, cluster, r.clock.Now())
		if err != nil {
			return safe, fmt.Errorf("read the nodes of %s: %w", cluster, err)
		}
		placement, err := ring.PlacementOf(ctx, q, cluster)
		if err != nil {
			return safe, fmt.Errorf("read how %s places its replicas: %w", cluster, err)
		}

		if safe.Nodes, safe.Why = maxParallelNodes(nodes, placement); safe.Nodes > 1 {
			safe.Nodes, err = ringWidth(ctx, q, nodes)
		}
		return safe, err
	})
}

// paceNote returns the plan's note on how many nodes get a leaf at once.
func paceNote(nodes []move.Standing, p ring.Placement, width int) string {
	if most, why := maxParallelNodes(nodes, p); most == 1 {
		return "new certificates go to one node after the other: " + why
	}
	return fmt.Sprintf("new certificates go to at most %d nodes of one rack at once, never to more than have been proved: no two of them hold the same data", width)
}

// setWidth sets the width of the waves. Nodes of a rack move together if that affects at most one replica of each range,
// and the waves start with one node. A rollback stays at one node, because other replicas may be down.
func (w *Wave) setWidth(a *state.Apply, nodes []move.Standing) error {
	if w.Width > 0 || w.Undo || !a.InForce(schemaRackWide) {
		return nil
	}
	width, err := ringWidth(a.Context(), a.Querier(), nodes)
	if w.Width = width; err != nil || w.Kind == waveTrust {
		return err
	}
	p, err := ring.PlacementOf(a.Context(), a.Querier(), w.Cluster)
	if err != nil {
		return err
	}
	if most, _ := maxParallelNodes(nodes, p); most == 1 {
		w.Width = 1
	}
	w.Gradual = true
	return nil
}
