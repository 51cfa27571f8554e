// Package removal proposes to remove the nodes that have left the ring, according to their peers. Only an operator
// removes a host. Package pods removes pods.
//
// It also records when the access of a node has ended, and why. The packages that own a credential end it from that record.
package removal

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Schema holds the nodes that left their peers' gossip, and the machines that shared one identity.
const Schema = `
CREATE TABLE removals (
	node TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	host_id TEXT NOT NULL,
	witnesses TEXT NOT NULL,
	since_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX removals_cluster ON removals (cluster, node);
CREATE TABLE agent_copies (
	uid TEXT NOT NULL,
	incarnation INTEGER NOT NULL,
	machine BLOB NOT NULL,
	address TEXT NOT NULL,
	seen_ms INTEGER NOT NULL,
	PRIMARY KEY (uid, incarnation, machine)
) STRICT, WITHOUT ROWID;
`

// Proposal names a node that has left the ring, according to its peers.
type Proposal struct {
	node, hostID string
	witnesses    []string
	since        time.Time
}

func (r Proposal) message() string {
	var who []string
	for _, w := range r.witnesses {
		who = append(who, resource.Last(w))
	}
	return fmt.Sprintf("%s (host id %s) is gone from the ring, as %s see it: was it decommissioned?", resource.Short(r.node),
		r.hostID, strings.Join(who, " and "))
}

// Condition returns the proposal as a condition, with its remedy.
func (r Proposal) Condition() health.Condition {
	return nodehealth.RemovalProposed.On(r.node, "%s", r.message()).From(r.since).
		Fix("if the node has left permanently, run {}, then with --plan",
			"csm node remove "+resource.Short(r.node)+" --reason decommissioned --dry-run").Via(health.RemoveNode)
}

// List returns the proposals for a node, or for the nodes of a cluster.
func List(ctx context.Context, q state.Querier, name string) ([]Proposal, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (x Proposal, err error) {
		var who string
		var since int64
		err = r.Scan(&x.node, &x.hostID, &who, &since)
		x.witnesses, x.since = strings.Split(who, ","), state.Time(since)
		return x, err
	}, `SELECT node, host_id, witnesses, since_ms FROM removals WHERE node = ?1 OR cluster = ?1 ORDER BY node`, name)
}

// hostID is the identity that a node has in its ring.
type hostID struct{ node, id string }

// hostIDs is cached, because all nodes of a ring report when one of them goes down.
var hostIDs = derived.List[hostID]{Name: "host IDs", Child: func(h *hostID) string { return h.node },
	From: map[string]string{"nodes": "name", "agents": "node", "ring_seen": "node"},
	Read: func(ctx context.Context, q state.Querier, first, last string) ([]hostID, error) {
		return state.Collect(ctx, q, func(r state.Scanner) (h hostID, err error) {
			err = r.Scan(&h.node, &h.id)
			return h, err
		}, `SELECT s.node, s.host_id FROM ring_seen s JOIN nodes n ON n.name = s.node AND n.incarnation = s.incarnation
			JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
			WHERE s.node BETWEEN ? AND ? AND s.host_id <> '' AND g.state <> 'revoked' ORDER BY s.node`, first, last)
	}}

// Update compares the peers' views with the known nodes and updates the proposed removals. by is the node that just
// reported. If it sees every node and no removal is proposed, the other views are not read.
func Update(a *state.Apply, cluster, by string) error {
	known := map[string]bool{}
	old, err := List(a.Context(), a.Querier(), cluster)
	if err != nil {
		return err
	}
	if len(old) == 0 {
		if lacks, err := lacksAnyNode(a, cluster, by); err != nil || !lacks {
			return err
		}
	}

	nodes, err := hostIDs.Of(a.Context(), a.Querier(), cluster)
	if err != nil {
		return err
	}
	hosts := make(map[string]string, len(nodes))
	for _, n := range nodes {
		hosts[n.node] = n.id
	}
	for _, r := range old {
		known[r.node] = true
	}
	views, err := ring.Views(a.Context(), a.Querier(), cluster)
	if err != nil {
		return err
	}
	now := ring.GoneNodes(views, hosts)
	var said []string
	for _, n := range nodes {
		node := n.node
		who, is := now[node]
		if is == known[node] {
			continue
		}
		if !is {
			if err := Drop(a, node); err != nil {
				return err
			}
			continue
		}
		r := Proposal{node: node, hostID: hosts[node], witnesses: who}
		said = append(said, r.message())
		if err := r.insert(a, cluster); err != nil {
			return err
		}
	}
	return announce(a, cluster, said)
}

// lacksAnyNode reports whether the view of the node by lacks one of the cluster's nodes.
func lacksAnyNode(a *state.Apply, cluster, by string) (bool, error) {
	v, err := ring.ViewOf(a.Context(), a.Querier(), by)
	if err != nil {
		return false, err
	}
	return hostIDs.Any(a.Context(), a.Querier(), cluster, func(n hostID) bool { return v == nil || !v.Sees(n.id) })
}

// announce raises one alarm for all new proposals of a command.
func announce(a *state.Apply, cluster string, messages []string) error {
	if len(messages) == 0 {
		return nil
	}
	return fleetdb.RaiseAlarm(a, "removal-proposed", cluster, strings.Join(messages, "; "))
}

func (r Proposal) insert(a *state.Apply, cluster string) error {
	_, err := a.Exec(`INSERT INTO removals (node, cluster, host_id, witnesses, since_ms) VALUES (?,?,?,?,?)`,
		r.node, cluster, r.hostID, strings.Join(r.witnesses, ","), a.Now.UnixMilli())
	if err != nil {
		return err
	}

	a.Touch(state.Updated, r.node)
	a.Touch(state.Updated, cluster)
	return nil
}

// Drop deletes a proposed removal after the node was seen again, removed or replaced.
func Drop(a *state.Apply, node string) error {
	res, err := a.Exec(`DELETE FROM removals WHERE node = ?`, node)
	if err != nil {
		return err
	}
	if n, err := res.RowsAffected(); err != nil || n == 0 {
		return err
	}
	a.Touch(state.Updated, node)
	a.Touch(state.Updated, resource.Parent(node))
	return nil
}
