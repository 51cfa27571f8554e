package rollout

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
)

// Labels of a rollout's index. The last two end with the wave, so that the next pending and the latest proved nodes
// come first.
const (
	labelNotable = "notable"
	labelPending = "pending/"
	labelProved  = "proved/"
	maxWave      = 999_999
)

// factsInApply returns facts that lead to the same decisions as those of factsOf, from few nodes where possible.
func factsInApply(a *state.Apply, r row) (Facts, sources, error) {
	f, from, ok, err := briefFacts(a.Context(), a.Querier(), r, a.Now)
	if ok || err != nil {
		return f, from, err
	}
	return factsOf(a.Context(), a.Querier(), r, a.Now)
}

// briefFacts returns the facts of only those nodes that can affect a decision. ok is false between two waves and after
// the last, when the decision depends on every node.
func briefFacts(ctx context.Context, q state.Querier, r row, now time.Time) (f Facts, from sources, ok bool, err error) {
	nodes, err := decisiveNodes(ctx, q, r, now)
	if err != nil {
		return f, from, false, err
	}
	if f, from, err = factsOf(ctx, derived.Excerpt(q, nodes), r, now); err != nil {
		return f, from, false, err
	}
	if _, ok = f.wave(); ok && derived.Verifies(q) {
		all, _, err := factsOf(ctx, q, r, now)
		if brief, full := decisions(f), decisions(all); err != nil || !reflect.DeepEqual(brief, full) {
			panic(fmt.Sprintf("rollout: the nodes %v decide otherwise than all (%v):\n%+v\n%+v", nodes, err, brief, full))
		}
	}
	return f, from, ok, nil
}

// decisions returns all that Apply and the leader conclude from facts.
func decisions(f Facts) []any {
	act, reasons := decide(f)
	out := []any{f.gone, act, reasons}
	for _, n := range f.Nodes {
		if n.flying() {
			claimed := f
			claimed.Nodes = slices.Clone(f.Nodes)
			out = append(out, mayBegin(claimed, n.Name))
		}
	}
	return out
}

// decisiveNodes returns the nodes that may give a reason to wait, those that may begin next, and as many proved ones as
// the width counts. Each other node is healthy, and is proved, gone, outside the plan, or too far back in the queue.
func decisiveNodes(ctx context.Context, q state.Querier, r row, now time.Time) ([]string, error) {
	cluster := r.spec.Cluster
	members, err := ring.Notable(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	claimants, err := move.Claimants(ctx, q, cluster, now)
	if err != nil {
		return nil, err
	}
	freezes, err := freeze.ListInForce(ctx, q, now)
	if err != nil {
		return nil, err
	}
	var frozen []string
	for _, z := range freezes {
		if strings.HasPrefix(z.Scope, cluster+"/") {
			frozen = append(frozen, z.Scope)
		}
	}
	marks, err := r.index(now).Of(ctx, q, cluster)
	return slices.Concat(members, claimants, frozen, marks.All(labelNotable),
		marks.First(labelPending, r.spec.Width+spareCandidates+len(frozen)), marks.First(labelProved, r.spec.Width)), err
}

func (r row) index(now time.Time) derived.Index {
	return derived.Index{Name: "rollout", Key: fmt.Sprint(r.name, r.state, r.back, r.spec.Aside),
		From: map[string]string{"clusters": "name", "nodes": "name", "agents": "node", "ring_seen": "node", "stores": "node",
			"rollout_stores": "node"},
		Mark: func(ctx context.Context, q state.Querier) ([]derived.Mark, error) {
			stores, err := storesOf(ctx, q, r.name)
			if err != nil {
				return nil, err
			}
			nodes, err := move.Standings(ctx, q, r.spec.Cluster, now)
			for i := range nodes {
				nodes[i].Claim = nil // claims expire without a write, so decisiveNodes adds their nodes
			}
			return r.marks(stores, nodes), err
		}}
}

// marks labels nodes for decisiveNodes. It is pure.
func (r row) marks(stores []storeRow, nodes []move.Standing) (out []derived.Mark) {
	mark := func(label, node string) { out = append(out, derived.Mark{Label: label, Child: node}) }
	for _, n := range nodes {
		if n.Incarnation > 0 && !(n.Running && n.Connected) ||
			slices.ContainsFunc(n.Stores, func(s move.StoreStanding) bool { return s.Unproved }) {
			mark(labelNotable, n.Node)
		}
	}
	for _, g := range gone(r, stores, nodes) {
		mark(labelNotable, g.node)
	}
	for _, n := range nodesOf(stores, nodes, false) {
		switch {
		case n.Phase == Gone:
		case n.Phase == Pending && n.Unable == "":
			mark(fmt.Sprintf("%s%06d", labelPending, n.Wave), n.Name)
		case n.Phase == Proved && !n.Fallen:
			mark(fmt.Sprintf("%s%06d", labelProved, maxWave-n.Wave), n.Name)
		default:
			mark(labelNotable, n.Name)
		}
	}
	return out
}
