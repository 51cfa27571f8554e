package removal

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CheckStopped proposes the removal of a node whose agent or Cassandra has just stopped, if its peers no longer list it.
// Until now, the node's own outdated view may have spoken against that, and the peers' views will not change again.
func CheckStopped(a *state.Apply, node string) error {
	id, err := ring.HostIDOf(a.Context(), a.Querier(), node)
	if err != nil || id == "" {
		return err
	}

	// One peer is asked first, so that an outage of a whole ring does not read all views for each node.
	cluster := resource.Parent(node)
	var peer string
	hasPeer, err := state.Found(a.QueryRow(`SELECT node FROM agents WHERE connected = 1 AND node BETWEEN ? AND ? AND node <> ?
		ORDER BY node LIMIT 1`, cluster+"/", cluster+"0", node).Scan(&peer))
	if err != nil || !hasPeer {
		return err
	}

	view, err := ring.ViewOf(a.Context(), a.Querier(), peer)
	if err != nil {
		return fmt.Errorf("read the view of %s: %w", peer, err)
	}
	if view != nil && view.Sees(id) {
		return nil
	}

	return proposeIfGone(a, cluster, map[string]string{node: id})
}

// CheckReturned proposes the removals that lacked a witness while the node's agent or Cassandra was away.
// Unlike Update, it ends no proposal: after an outage, the first witness to return is alone.
func CheckReturned(a *state.Apply, node string) error {
	view, err := ring.ViewOf(a.Context(), a.Querier(), node)
	if err != nil {
		return fmt.Errorf("read the view of %s: %w", node, err)
	}
	if view == nil || !view.Counts {
		return nil
	}

	cluster := resource.Parent(node)
	nodes, err := hostIDs.Of(a.Context(), a.Querier(), cluster)
	if err != nil {
		return fmt.Errorf("read the host IDs of %s: %w", cluster, err)
	}

	unseen := map[string]string{}
	for _, n := range nodes {
		if !view.Sees(n.id) {
			unseen[n.node] = n.id
		}
	}
	return proposeIfGone(a, cluster, unseen)
}

// proposeIfGone takes host IDs by node, and modifies that map.
func proposeIfGone(a *state.Apply, cluster string, hosts map[string]string) error {
	proposed, err := List(a.Context(), a.Querier(), cluster)
	if err != nil {
		return fmt.Errorf("list the proposed removals of %s: %w", cluster, err)
	}
	for _, r := range proposed {
		delete(hosts, r.node)
	}
	if len(hosts) == 0 {
		return nil
	}

	views, err := ring.Views(a.Context(), a.Querier(), cluster)
	if err != nil {
		return fmt.Errorf("read the views of %s: %w", cluster, err)
	}
	witnesses := ring.GoneNodes(views, hosts)

	var messages []string
	for _, node := range slices.Sorted(maps.Keys(witnesses)) {
		// Older views lack a node that has just joined, too.
		var isNewer bool
		err := a.QueryRow(`SELECT w.seen_ms > own.seen_ms FROM ring_seen w, ring_seen own WHERE w.node = ? AND own.node = ?`,
			witnesses[node][0], node).Scan(&isNewer)
		if err != nil {
			return fmt.Errorf("compare the view of %s with a witness's: %w", node, err)
		}
		if !isNewer {
			continue
		}

		r := Proposal{node: node, hostID: hosts[node], witnesses: witnesses[node]}
		if err := r.insert(a, cluster); err != nil {
			return fmt.Errorf("propose the removal of %s: %w", node, err)
		}
		messages = append(messages, r.message())
	}
	return announce(a, cluster, messages)
}
