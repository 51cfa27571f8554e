package rollout

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func decideAdvance(in *state.Deciding, c *clusterv1.AdvanceRollout) (*resultsv1.RolloutStep, error) {
	r, err := readRow(in.Context(), in.Querier(), c.Rollout)
	if err != nil {
		return nil, err
	}
	return decideStep(in, r)
}

func decideStep(in *state.Deciding, r row) (*resultsv1.RolloutStep, error) {
	if !isLive(r.state) {
		return &resultsv1.RolloutStep{Rollout: r.name}, nil
	}
	f, from, err := decisiveFacts(in.Context(), in.Querier(), r, in.Now)
	if err != nil {
		return nil, err
	}
	f.storesReleasedNotes = !in.InForce(state.Release13)
	return stepOf(r, f, from), nil
}

// stepOf returns what a live rollout does next. It is pure.
func stepOf(r row, f Facts, from sources) *resultsv1.RolloutStep {
	step := &resultsv1.RolloutStep{Rollout: r.name}
	if f.gone { // a node that rejoined needs no move, because it got a certificate when it joined
		for _, g := range goneStores(r, from.stores, from.nodes) {
			step.Droppings = append(step.Droppings, &resultsv1.RolloutStep_Dropping{Node: g.node, Store: g.store, Why: g.why, WithdrawsRequest: g.idle})
		}
		step.Continues = true
		return step
	}

	switch act, reasons := decide(f); act.Do {
	case AskHealth: // if no agent reports health, the rollout continues at once
		wave, _ := f.currentWave()
		step.HealthWave, step.Continues = new(int32(wave)), true
	case Open:
		addOpenings(step, r, from, act.Nodes)
		step.Awaits = new("")
	case Halt:
		step.State, step.Note = Halted, act.Why
	case Finish:
		step.State, step.Note, step.Withdrawals = Done, finalNote(f), failedStores(from.stores)
		if r.back {
			step.State = RolledBack
		}
	case Abort:
		step.State, step.Note, step.Withdrawals = Aborted, r.note, failedStores(from.stores)
	default:
		if key := reasonsKey(reasons); key != r.awaits {
			step.Awaits = &key
		}
	}
	return step
}

// addOpenings lets nodes begin.
func addOpenings(step *resultsv1.RolloutStep, r row, from sources, nodes []string) {
	stores := storesByName(from.nodes)
	for _, x := range from.stores {
		if x.state != storePending || !contains(nodes, x.node) {
			continue
		}

		before := stores[resource.Store(x.node, x.store)]
		if r.spec.Kind == Back && !before.Kept {
			step.Droppings = append(step.Droppings,
				&resultsv1.RolloutStep_Dropping{Node: x.node, Store: x.store, Why: "it has the certificate of before already"})
			continue
		}

		o := &resultsv1.RolloutStep_Opening{Node: x.node, Store: x.store, Move: moveKinds[r.spec.Kind], Authority: r.spec.Authority,
			Reason: r.spec.Kind + " by rollout " + resource.Last(r.name), PreviousGeneration: before.Generation, PreviousNamedAuthority: before.Named,
			TakeOver: r.spec.Kind == Leaf && r.spec.Owner != ""} // only a rotation replaces the leaf of another CA
		if r.back {
			o.Move, o.Authority, o.Reason = agentv1.MoveKind_MOVE_KIND_RENEW, x.authority, "rollback of "+resource.Last(r.name)
		}
		step.Openings = append(step.Openings, o)
	}
}

// failedStores returns their full names.
func failedStores(stores []storeRow) (names []string) {
	for _, x := range stores {
		if x.state == storeFailed || x.state == storeBroken {
			names = append(names, resource.Store(x.node, x.store))
		}
	}
	return names
}

// finalNote returns the final note of a rollout.
func finalNote(f Facts) string {
	n := map[string]int{}
	for _, x := range f.Nodes {
		n[x.Phase]++
	}
	out := fmt.Sprintf("%d of %s proved", n[Proved], describeCount(len(f.Nodes), "node"))
	if n[Failed] > 0 {
		out += fmt.Sprintf(", %d failed and serve what they served before", n[Failed])
	}
	if n[Gone] > 0 {
		out += fmt.Sprintf(", %d are gone, set aside or joined anew", n[Gone])
	}
	return out
}

type goneStore struct {
	storeRow
	why string
	// idle is true if the node still matches the plan, so that its move request must be withdrawn.
	idle bool
}

// goneStores returns the stores to drop from the rollout. Either their node no longer matches the plan, or their move was
// cancelled before it changed anything. It is pure.
func goneStores(r row, stores []storeRow, nodes []storeupdate.NodeStatus) (out []goneStore) {
	byName := indexStatuses(nodes)
	for _, x := range stores {
		if x.state != storePending && x.state != storeOpen {
			continue
		}
		switch n := byName.of(x.node); {
		case n.Incarnation != x.incarnation:
			out = append(out, goneStore{x, fmt.Sprintf("joined anew as incarnation %d", n.Incarnation), false})
		case n.Agent == fleetdb.Revoked:
			out = append(out, goneStore{x, "its agent was revoked", false})
		case !hasStore(n, x.store):
			out = append(out, goneStore{x, "its cassandra.yaml no longer names store " + x.store, false})
		case contains(r.spec.Aside, x.node) && !hasOpenClaim(x, n):
			out = append(out, goneStore{x, "set aside while it is down", true})
		case r.state == Aborting && x.state == storeOpen && awaitsClaim(x, n):
			out = append(out, goneStore{x, "not begun: it was aborted", true})
		case r.back && x.state == storePending && requestIsOpen(n, x) && awaitsClaim(x, n):
			out = append(out, goneStore{x, "not begun: it has nothing to take back", true})
		}
	}
	return out
}

func hasOpenClaim(x storeRow, n storeupdate.NodeStatus) bool {
	return n.Claim != nil && n.Claim.Store == x.store
}

// awaitsClaim reports whether a node has neither started nor finished its requested move. It is pure.
func awaitsClaim(x storeRow, n storeupdate.NodeStatus) bool {
	x.state = storeOpen
	phase, _ := phaseOf(x, n)
	return phase == Told
}

// requestIsOpen reports whether this rollout's last request for the store is still current and not yet installed. It is pure.
func requestIsOpen(n storeupdate.NodeStatus, x storeRow) bool {
	return slices.ContainsFunc(n.Stores, func(s storeupdate.StoreStatus) bool {
		return s.Store == x.store && s.Generation == x.generation && s.Installed < x.generation
	})
}

func hasStore(n storeupdate.NodeStatus, store string) bool {
	for _, s := range n.Stores {
		if s.Store == store {
			return true
		}
	}
	return false
}

// moveKinds maps each kind of rollout to the kind of move that its stores make.
var moveKinds = map[string]agentv1.MoveKind{
	Renew: agentv1.MoveKind_MOVE_KIND_RENEW, Leaf: agentv1.MoveKind_MOVE_KIND_RENEW, Trust: agentv1.MoveKind_MOVE_KIND_TRUST,
	Shrink: agentv1.MoveKind_MOVE_KIND_SHRINK,
	Back:   agentv1.MoveKind_MOVE_KIND_GIVE_BACK,
}
