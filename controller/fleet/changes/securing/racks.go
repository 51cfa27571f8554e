package securing

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// With Spec.ByRack, several nodes of one rack restart at once. Each pass begins with one node, and each node that is back adds places.

// wholeRack is the width of Spec.WholeRacks.
const wholeRack = math.MaxInt

// A rack is named together with its data centre.
type rack struct{ datacenter, name string }

func (x rack) String() string { return x.datacenter + "/" + x.name }

// rackOf returns the zero rack for a node that the cluster does not have.
func (f facts) rackOf(node string) rack {
	if n := f.node(node); n != nil {
		return rack{n.Datacenter, n.Rack}
	}
	return rack{}
}

func (f facts) shareRack(a, b string) bool { return f.rackOf(a) == f.rackOf(b) }

// readTopology judges system_auth apart from the other keyspaces, because it matters only to passes with logins.
func (f *facts) readTopology(ctx context.Context, q state.Querier, cluster string) (err error) {
	if f.topology, err = ring.TopologyOf(ctx, q, cluster, f.now); err != nil {
		return err
	}
	f.placeNodes()

	f.hasWeakAuth = f.topology.RackHoldsLogins()
	f.hasLogins = slices.ContainsFunc(f.nodes, func(n storeupdate.NodeStatus) bool {
		s := cmp.Or(runningSettings(&n), fileSettings(&n))
		return s != nil && s.HasLogins()
	})

	f.judgeRacks(f.topology.WithoutLogins())
	return nil
}

func (f *facts) judgeRacks(p ring.Topology) {
	f.width, f.whyNarrow = ring.RackWidth, p.WhyOneByOne(storeupdate.Placed(f.nodes))
	if f.whyNarrow != "" {
		f.width = 1
	}
}

// placeNodes gives each node the place that the ring has for it. Its own agent may have started beside a stopped Cassandra.
func (f *facts) placeNodes() {
	for i := range f.nodes {
		if at, isPlaced := f.topology.PlaceOf(f.nodes[i].Node); isPlaced {
			f.nodes[i].Datacenter, f.nodes[i].Rack = at.Datacenter, at.Rack
		}
	}

	owners := slices.DeleteFunc(slices.Clone(f.nodes), func(n storeupdate.NodeStatus) bool { return f.ownsNoToken(n.Node) })
	f.datacenterSizes = protection.DatacenterSizes(owners)
	for _, n := range f.nodes {
		if f.ownsNoToken(n.Node) {
			f.datacenterSizes[n.Node] = f.topology.Size(n.Datacenter)
		}
	}
}

// ownsNoToken is true for a node that only coordinates queries, and for one that has left the ring.
func (f facts) ownsNoToken(node string) bool {
	return f.node(node).Met && f.topology.IsCoordinator(node)
}

// usesLogins reports whether a node may ask for logins during a pass.
func (r *run) usesLogins(f facts, pass int) bool {
	if f.hasLogins {
		return true
	}

	addsLogins := r.Secure != nil && r.Secure.runs(StageLogins)
	return addsLogins && pass >= nodeconfig.Require
}

// areRacksSafe reports whether no client needs two nodes of one rack during the current pass. If a rack held two replicas of a
// keyspace, restarting them together would fail quorum queries. The same holds for system_auth and logins, once a node asks for
// them.
func (r *run) areRacksSafe(f facts) bool {
	if f.hasWeakAuth && r.usesLogins(f, r.Level) {
		return false
	}
	return f.width > 1
}

// widthOf returns the most nodes that a Spec lets restart at once where racks are safe.
func (f facts) widthOf(s Spec) int {
	switch {
	case !s.ByRack:
		return 1
	case s.WholeRacks && f.width > 1:
		return wholeRack
	}
	return f.width
}

// goesByRack reports whether the current pass may restart several nodes at once.
func (r *run) goesByRack(f facts) bool { return r.Spec.ByRack && r.areRacksSafe(f) }

// countRestarted counts the members that have come back with the settings of this pass.
func (r *run) countRestarted() (count int) {
	for _, m := range r.members {
		if m.Done && m.Step != 0 {
			count++
		}
	}
	return count
}

// hasWidened reports whether the pass goes by rack, and has begun a second restart. The first is checked like any single one.
func (r *run) hasWidened(f facts) bool {
	return r.goesByRack(f) && r.countRestarted()+len(r.restartingMembers(f)) > 1
}

// continuesRack reports whether these members join or follow restarts in their own rack. The state of that rack then matters
// to no gate.
func (r *run) continuesRack(f facts, next []*member) bool {
	return f.shareRack(next[0].node, r.Last) && r.hasWidened(f)
}

// changesRack reports whether these members begin the turn of another rack.
func (r *run) changesRack(f facts, next []*member) bool {
	if f.node(r.Last) == nil { // no rack has had a turn
		return false
	}
	return r.Spec.ByRack && !f.shareRack(next[0].node, r.Last)
}

// widen returns the places that a pass has after some restarts. They double with each round, and quadruple towards a whole rack.
func widen(width, restarted int) int {
	if width == wholeRack {
		return 3*restarted + 1
	}
	return min(width, restarted+1)
}

// freePlaces returns how many more nodes may restart now.
func (r *run) freePlaces(f facts) int {
	restarting, width := r.restartingMembers(f), 1
	if r.goesByRack(f) && r.passInProgress() {
		width = widen(f.widthOf(r.Spec), r.countRestarted())
	}

	for _, m := range restarting {
		if m.Until == 0 { // a person restarts it, and may restart more
			return 0
		}
		if f.node(m.node).Migration.GetPhase() == agentv1.StepPhase_STEP_PHASE_RESTORING { // the same settings would fail again
			return 0
		}
		if !f.shareRack(m.node, r.Last) { // two racks hold two replicas
			return 0
		}
	}
	return width - len(restarting)
}

// fillPlaces chooses the members for the free places: from the rack that is restarting, or else from that of the first in order.
// A member in a repair goes only when no other can.
func (r *run) fillPlaces(f facts, order []*member) []*member {
	first := order[0].node
	if len(r.restartingMembers(f)) > 0 {
		first = r.Last
	} else if !r.goesByRack(f) || f.isMissing(first) {
		return order[:1]
	}

	candidates := slices.DeleteFunc(slices.Clone(order), func(m *member) bool { return !f.shareRack(m.node, first) || f.isMissing(m.node) })
	if len(candidates) == 0 {
		return nil
	}

	restart := step{run: r, facts: f, at: beforeRestart, subjects: candidates}
	mayWait := f.now.Before(restart.repairWaitEnds())

	next := r.takePlaces(f, candidates, func(m *member) bool { return mayWait && f.health.RepairWith(m.node, r.HealthSeq) != "" })
	if len(next) == 0 {
		next = r.takePlaces(f, candidates, func(*member) bool { return false })
	}
	return next
}

// takePlaces leaves a seed of the data centre up, unless that seed restarts alone.
func (r *run) takePlaces(f facts, candidates []*member, isHeld func(*member) bool) (next []*member) {
	places, restarting := r.freePlaces(f), r.restartingMembers(f)
	seeds, seedsUp := r.countSeeds(f, f.rackOf(candidates[0].node).datacenter)

	for _, m := range candidates {
		if len(next) >= places {
			break
		}

		left := seedsUp
		if f.node(m.node).Migration.GetIsSeed() {
			left--
		}

		isAlone := len(restarting)+len(next) == 0
		takesLastSeed := seeds > 0 && left <= 0
		if takesLastSeed && !isAlone {
			continue
		}
		if !isHeld(m) {
			next, seedsUp = append(next, m), left
		}
	}
	return next
}

func (r *run) countSeeds(f facts, datacenter string) (all, up int) {
	for _, m := range r.members {
		if n := f.node(m.node); n.Migration.GetIsSeed() && n.Datacenter == datacenter {
			if all++; !f.isMissing(m.node) && !f.isRestarting(m) {
				up++
			}
		}
	}
	return all, up
}
