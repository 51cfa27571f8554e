package rotation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// labelNotable marks, in the index, a node whose stores may close a gate or need a move request. The index also marks
// nodes with clients that the canary may wait for. Their label is the matching exception: exceptSeen or exceptUnseen.
const labelNotable = "notable"

// allowsBySubset is the fast path of MayMove: it checks a claim against only the nodes that could close a gate. If it
// returns false, the caller must check all nodes, which also yields the reasons.
func (g MoveGuard) allowsBySubset(ctx context.Context, q state.Querier, now time.Time, r row, mv storeupdate.Moving) (bool, error) {
	s, marks, err := g.gates.subsetLoader(ctx, q, now, r, mv.Node, r.canary)
	if err != nil || s == nil {
		return false, err
	}
	v, err := s.ringView(nil)
	if err != nil {
		return false, err
	}

	x, _ := s.claimedStore(mv)
	step, _ := stepOf(r, x, mv.Kind)
	if step != "" && step != r.claimStep() { // the subset was chosen for the gates of claimStep
		return false, nil
	}
	if g.checkClaim(r, v, x, mv) != nil {
		return false, nil
	}
	if step != StepLeaf { // no other step waits for clients
		return true, nil
	}

	// While the canary is up, only its own clients matter. Otherwise the clients of any node do.
	if v.canaryUp() && len(v.Seen) < maxClients {
		return true, nil
	}

	named, err := exceptionsOf(ctx, q, r.name)
	if err != nil {
		return false, err
	}
	covered := func(label string) bool { return named[label] || len(marks.First(label, 1)) == 0 }
	return covered(exceptSeen) && covered(exceptUnseen), nil
}

// claimStep returns the step that the claims of this phase's waves must pass.
func (r row) claimStep() Step {
	switch r.phase {
	case phases.Reissue, phases.Reissued:
		return StepLeaf
	case phases.Retire:
		return StepShrink
	case phases.Withdrawing:
		return StepUnshrink
	}
	return StepBack
}

// subsetLoader returns a loader for a subset of the ring: the given nodes, those that may close a gate of claimStep, and those
// that may need a move request outside the waves. It returns nil if no subset is enough, because the result for a node
// depends on the time or on other nodes.
func (g Gates) subsetLoader(ctx context.Context, q state.Querier, now time.Time, r row,
	nodes ...string) (*viewLoader, derived.Marks, error) {
	if r.kind == Takeover && r.phase.Undo() { // each node must trust the previous leaves of all others
		return nil, nil, nil
	}
	if missed, err := r.missedEarlier(ctx, q); err != nil || len(missed) > 0 {
		return nil, nil, err
	}

	asides, err := r.effectiveAsides(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	for _, a := range asides {
		nodes = append(nodes, a.Node)
	}
	members, err := ring.NotableNodes(ctx, q, r.cluster)
	if err != nil {
		return nil, nil, err
	}
	index, err := g.notableIndex(ctx, q, now, r)
	if err != nil {
		return nil, nil, err
	}
	marks, err := index.Of(ctx, q, r.cluster)
	return newViewLoader(ctx, derived.Excerpt(q, slices.Concat(nodes, members, marks.All(labelNotable))), now, r), marks, err
}

func (g Gates) notableIndex(ctx context.Context, q state.Querier, now time.Time, r row) (x derived.Index, err error) {
	withdrawn, err := trust.WithdrawnAnchors(ctx, q, r.trust)
	if err != nil {
		return x, err
	}
	bundles, err := bundle.OfCluster(ctx, q, r.cluster)
	if err != nil {
		return x, err
	}
	x = derived.Index{Name: "rotation",
		Key: fmt.Sprint(r.name, r.phase, r.generation, withdrawn, bundleRoles(bundles)),
		From: map[string]string{"clusters": "name", "nodes": "name", "agents": "node", "ring_seen": "node", "stores": "node",
			"port_proofs": "node", "moves": "node", "certificates": "node", "clients_seen": "node", "clients_looked": "node"}}
	x.Mark = func(ctx context.Context, q state.Querier) (marks []derived.Mark, err error) {
		s := newViewLoader(ctx, q, now, r)
		stores, err := s.loadStores()
		if err != nil {
			return nil, err
		}
		var members []Member
		for _, n := range s.statuses {
			m := Member{Node: n.Node, Active: true, Up: true, State: "normal", Stores: stores[n.Node]}
			if members = append(members, m); n.Incarnation > 0 && g.isNotable(r, m) {
				marks = append(marks, derived.Mark{Label: labelNotable, Child: n.Node})
			}
		}
		if r.phase != phases.Reissue || (View{Emergency: r.emergency, Relaxed: r.relaxed}).relaxes(relaxCanary) {
			return marks, nil
		}
		clients, err := s.applicationClients()
		return append(marks, r.clientMarks(clients, bundles, cqlNodes(members))...), err
	}
	return x, nil
}

// isNotable reports whether the stores of an otherwise healthy member close a gate of claimStep or need a move request.
// It is pure.
func (g Gates) isNotable(r row, m Member) bool {
	weighsLeaves := r.phase == phases.Reissued || r.phase == phases.Retire || r.phase == phases.Withdrawing
	for _, s := range m.Stores {
		// The index notices changes in the ledger only for leaves that were issued for this node.
		if weighsLeaves && s.Leaf != s.Files {
			return true
		}
		if r.moveRequest(m, s).Move != agentv1.MoveKind_MOVE_KIND_UNSPECIFIED {
			return true
		}
	}
	// Skip one-version: ring.NotableNodes already includes one node of each Cassandra version.
	return len(g.Without("one-version").Ask(r.claimStep(), View{Phase: r.phase, Kind: r.kind, Members: []Member{m}}, "")) > 0
}

// clientMarks marks the nodes that may have a client in View.Seen. It is pure.
func (r row) clientMarks(all ring.SeenClients, bundles []bundle.Bundle, speak map[string]bool) (marks []derived.Mark) {
	since, isMarked := r.created.Add(-seenWindow), map[string]bool{}
	for _, c := range withoutBundles(all.Clients, bundles) {
		for _, x := range c.Sights {
			if isMarked[x.Node] {
				continue
			}
			if c.TLS != "" && !x.Last.Before(since) {
				isMarked[x.Node] = true
				marks = append(marks, derived.Mark{Label: exceptSeen, Child: x.Node})
			}
		}
	}

	if unseen := unseenClients(all.Looks, speak); unseen != nil {
		for _, node := range unseen.Nodes {
			marks = append(marks, derived.Mark{Label: exceptUnseen, Child: node})
		}
	}
	return marks
}
