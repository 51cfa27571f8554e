package removal

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// From SchemaStopped on, a node's removal is also proposed when its agent or its Cassandra stops. It changes no table.
const SchemaStopped = 10030

// CheckStopped proposes the removal of a node whose agent or Cassandra has just stopped, if its peers no longer list it.
// Until now, the node's own outdated view may have spoken against that, and the peers' views will not change again.
func CheckStopped(a *state.Apply, node string) error {
	if !a.InForce(SchemaStopped) {
		return nil
	}
	cluster := resource.Parent(node)

	r, err := findIfGone(a, cluster, node)
	if err != nil {
		return fmt.Errorf("look for %s in its ring: %w", node, err)
	}
	if r == nil {
		return nil
	}

	proposed, err := List(a.Context(), a.Querier(), node)
	if err != nil || len(proposed) > 0 {
		return err
	}

	if err := r.insert(a, cluster); err != nil {
		return fmt.Errorf("propose the removal of %s: %w", node, err)
	}
	return record.RaiseAlarm(a, "removal-proposed", cluster, r.message())
}

// findIfGone returns nil unless the node has left the ring. It asks one peer first, so that an outage of a whole ring does not
// read all views for each node.
func findIfGone(a *state.Apply, cluster, node string) (*Proposal, error) {
	ctx, q := a.Context(), a.Querier()
	id, err := ring.HostIDOf(ctx, q, node)
	if err != nil || id == "" {
		return nil, err
	}

	var peer string
	hasPeer, err := state.Found(a.QueryRow(`SELECT node FROM agents WHERE connected = 1 AND node BETWEEN ? AND ? AND node <> ?
		ORDER BY node LIMIT 1`, cluster+"/", cluster+"0", node).Scan(&peer))
	if err != nil || !hasPeer {
		return nil, err
	}

	view, err := ring.ViewOf(ctx, q, peer)
	if err != nil {
		return nil, err
	}
	if view != nil && view.Sees(id) {
		return nil, nil
	}

	views, err := ring.Views(ctx, q, cluster)
	if err != nil {
		return nil, err
	}

	witnesses, isGone := ring.GoneNodes(views, map[string]string{node: id})[node]
	if !isGone {
		return nil, nil
	}

	// Older views lack a node that has just joined, too.
	var isNewer bool
	err = a.QueryRow(`SELECT w.seen_ms > own.seen_ms FROM ring_seen w, ring_seen own WHERE w.node = ? AND own.node = ?`,
		witnesses[0], node).Scan(&isNewer)
	if err != nil || !isNewer {
		return nil, err
	}
	return &Proposal{node: node, hostID: id, witnesses: witnesses}, nil
}
