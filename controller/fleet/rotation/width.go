package rotation

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// rackWide is the alteration since which leaves and the withdrawal go to several nodes of a rack at once where no two of them hold the same
// data. It changes no table.
const rackWide = 571

// wideLeaf is how many nodes of one rack may be on the move at once, fewestRacks how many racks a data centre has then at least: the replicas
// of the others are a quorum.
const (
	wideLeaf    = 16
	fewestRacks = 3
)

// racks are the fewest that any data centre has. odd is the node whose place is not known, if there is one. Pure.
func racks(nodes []fleet.Standing) (fewest int, datacenter, odd string) {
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

// abreast is how many nodes of a rack may take a leaf, or lose an anchor, at once without an emergency: as many of any range as when they
// go one after the other, which is one. why says what keeps it at one. Pure.
func abreast(nodes []fleet.Standing, p ring.Placement) (width int, why string) {
	fewest, datacenter, odd := racks(nodes)
	switch need := max(fewestRacks, p.Replicas); {
	case odd != "":
		return 1, "the rack of " + short(odd) + " is not known"
	case p.Replicas == 0:
		return 1, "no agent has read over CQL how replicas are placed"
	case len(p.Scattered) > 0:
		return 1, "replicas are placed without regard to racks in " + strings.Join(firstOf(p.Scattered, 3), ", ")
	case fewest < need:
		return 1, fmt.Sprintf("%s has %d racks, and %d are needed so that each holds one replica", datacenter, fewest, need)
	}
	return wideLeaf, ""
}

// pace tells people how fast leaves go.
func pace(nodes []fleet.Standing, p ring.Placement) string {
	width, why := abreast(nodes, p)
	if width == 1 {
		return "new certificates go to one node after the other: " + why
	}
	return fmt.Sprintf("new certificates go to at most %d nodes of one rack at once, never to more than have been proved: no two of them hold the same data", width)
}

// widen lets the nodes of a rack move together where that touches no more replicas of a range than one node does. It begins with one node.
// On the way back members may be down, so another replica may be missing: there one node follows the other.
func (w *Wave) widen(a *state.Apply, nodes []fleet.Standing) error {
	if w.Width > 0 || w.Kind == waveTrust || w.Undo || !a.InForce(rackWide) {
		return nil
	}
	p, err := ring.PlacementOf(a.Context(), a.Querier(), w.Cluster)
	if err != nil {
		return err
	}
	w.Width, _ = abreast(nodes, p)
	w.Gradual = true
	return nil
}
