package rollout

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
)

// The labels of a rollout's index. labelPending and labelProved get a suffix from the wave, which sorts the next
// pending and the most recently proved nodes first.
const (
	labelNotable = "notable"
	labelPending = "pending/"
	labelProved  = "proved/"
	maxWave      = 999_999
)

// decisiveFacts returns facts that lead to the same decisions as those of factsOf. Where possible it reads only a subset
// of the nodes.
func decisiveFacts(ctx context.Context, q state.Querier, r row, now time.Time) (Facts, sources, error) {
	f, from, ok, err := subsetFacts(ctx, q, r, now)
	if ok || err != nil {
		return f, from, err
	}
	return factsOf(ctx, q, r, now)
}

// subsetFacts returns the facts of only those nodes that can affect a decision. ok is false between two waves and after
// the last, when the decision depends on every node.
func subsetFacts(ctx context.Context, q state.Querier, r row, now time.Time) (f Facts, from sources, ok bool, err error) {
	nodes, err := decisiveNodes(ctx, q, r, now)
	if err != nil {
		return f, from, false, err
	}
	if f, from, err = factsOf(ctx, derived.Excerpt(q, nodes), r, now); err != nil {
		return f, from, false, err
	}
	if _, ok = f.currentWave(); ok && derived.Verifies(q) {
		all, _, err := factsOf(ctx, q, r, now)
		if brief, full := allDecisions(f), allDecisions(all); err != nil || !reflect.DeepEqual(brief, full) {
			panic(fmt.Sprintf("rollout: the nodes %v decide otherwise than all (%v):\n%+v\n%+v", nodes, err, brief, full))
		}
	}
	return f, from, ok, nil
}

// allDecisions returns everything that Apply and the leader derive from f, so that subsetFacts can compare it with the
// full result.
func allDecisions(f Facts) []any {
	act, reasons := decide(f)
	out := []any{f.gone, act, reasons}
	for _, n := range f.Nodes {
		if n.isInFlight() {
			claimed := f
			claimed.Nodes = slices.Clone(f.Nodes)
			out = append(out, claimBlockers(claimed, n.Name))
		}
	}
	return out
}

// decisiveNodes returns the nodes that may give a reason to wait, those that may begin next, and up to Width proved
// ones, which a gradual rollout counts. Every other node is healthy, and is proved, gone, outside the plan, or too far
// back in the queue.
func decisiveNodes(ctx context.Context, q state.Querier, r row, now time.Time) ([]string, error) {
	cluster := r.spec.Cluster
	members, err := ring.NotableNodes(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	claimants, err := storeupdate.Claimants(ctx, q, cluster, now)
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
	marks, err := r.nodeIndex(now).Of(ctx, q, cluster)
	return slices.Concat(members, claimants, frozen, marks.All(labelNotable),
		marks.First(labelPending, r.spec.Width+spareCandidates+len(frozen)), marks.First(labelProved, r.spec.Width)), err
}

func (r row) nodeIndex(now time.Time) derived.Index {
	return derived.Index{Name: "rollout", Key: fmt.Sprint(r.name, r.state, r.back, r.spec.Aside),
		From: map[string]string{"clusters": "name", "nodes": "name", "agents": "node", "ring_seen": "node", "stores": "node",
			"rollout_stores": "node"},
		Mark: func(ctx context.Context, q state.Querier) ([]derived.Mark, error) {
			stores, err := storesOf(ctx, q, r.name)
			if err != nil {
				return nil, err
			}
			nodes, err := storeupdate.NodeStatuses(ctx, q, r.spec.Cluster, now)
			for i := range nodes {
				nodes[i].Claim = nil // claims expire without a write, so decisiveNodes adds their nodes
			}
			return r.markNodes(stores, nodes), err
		}}
}

// markNodes labels nodes for decisiveNodes. It is pure.
func (r row) markNodes(stores []storeRow, nodes []storeupdate.NodeStatus) (out []derived.Mark) {
	mark := func(label, node string) { out = append(out, derived.Mark{Label: label, Child: node}) }
	for _, n := range nodes {
		if isUnavailable(n) {
			mark(labelNotable, n.Node)
		}
	}
	for _, g := range goneStores(r, stores, nodes) {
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

func isUnavailable(n storeupdate.NodeStatus) bool {
	switch {
	case slices.ContainsFunc(n.Stores, func(s storeupdate.StoreStatus) bool { return s.Unproved }):
		return true
	case n.Incarnation == 0: // it has never joined
		return false
	}
	return !n.Running || !n.Connected
}
