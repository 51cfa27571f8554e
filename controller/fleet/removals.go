package fleet

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// removalsSchema holds the nodes that left their peers' gossip, and the machines that shared one identity.
const removalsSchema = `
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

// removal is a node that has left the ring, according to its peers.
type removal struct {
	node, hostID string
	witnesses    []string
	since        time.Time
}

func (r removal) message() string {
	var who []string
	for _, w := range r.witnesses {
		who = append(who, resource.Last(w))
	}
	return fmt.Sprintf("%s (host id %s) is gone from the ring, as %s see it: was it decommissioned?", resource.Short(r.node),
		r.hostID, strings.Join(who, " and "))
}

func (r removal) condition() Condition {
	return Condition{Type: "removal-proposed", Severity: "warning", Resource: r.node, Message: r.message(), Since: r.since,
		Remedy: fmt.Sprintf("if it is meant to be: `csm node remove %s --reason decommissioned --dry-run`, then with --plan; nothing is removed by itself",
			resource.Short(r.node))}
}

func removals(ctx context.Context, q state.Querier, name string) ([]removal, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (x removal, err error) {
		var who string
		var since int64
		err = r.Scan(&x.node, &x.hostID, &who, &since)
		x.witnesses, x.since = strings.Split(who, ","), state.Time(since)
		return x, err
	}, `SELECT node, host_id, witnesses, since_ms FROM removals WHERE node = ?1 OR cluster = ?1 ORDER BY node`, name)
}

// proposeRemovals compares the peers' views with the known nodes and updates the proposed removals. Only an operator
// removes a node. by is the node that just reported. If it sees every node and no removal is proposed, the other views
// are not read. This matters when a ring of hundreds of nodes starts and sends hundreds of reports.
func proposeRemovals(a *state.Apply, cluster, by string) error {
	hosts := map[string]string{}
	names, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (string, error) {
		var node, id string
		err := r.Scan(&node, &id)
		hosts[node] = id
		return node, err
	}, `SELECT s.node, s.host_id FROM ring_seen s JOIN nodes n ON n.name = s.node AND n.incarnation = s.incarnation
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE s.cluster = ? AND s.host_id <> '' AND g.state <> 'revoked' ORDER BY s.node`, cluster)
	if err != nil {
		return err
	}
	known := map[string]bool{}
	old, err := removals(a.Context(), a.Querier(), cluster)
	if err != nil {
		return err
	}
	if len(old) == 0 {
		if v, err := ring.ViewOf(a.Context(), a.Querier(), by); err != nil || v != nil && v.SeesAll(hosts) {
			return err
		}
	}
	for _, r := range old {
		known[r.node] = true
	}
	views, err := ring.Views(a.Context(), a.Querier(), cluster)
	if err != nil {
		return err
	}
	now := ring.Gone(views, hosts)
	var said []string
	for _, node := range names {
		who, is := now[node]
		if is == known[node] {
			continue
		}
		if !is {
			if err := dropRemoval(a, node); err != nil {
				return err
			}
			continue
		}
		r := removal{node: node, hostID: hosts[node], witnesses: who}
		said = append(said, r.message())
		if _, err := a.Exec(`INSERT INTO removals (node, cluster, host_id, witnesses, since_ms) VALUES (?,?,?,?,?)`, node,
			cluster, r.hostID, strings.Join(who, ","), a.Now.UnixMilli()); err != nil {
			return err
		}
		a.Touch(state.Updated, node)
		a.Touch(state.Updated, cluster)
	}
	if len(said) == 0 {
		return nil
	}
	return record.RaiseAlarm(a, "removal-proposed", cluster, strings.Join(said, "; "))
}

// dropRemoval deletes a proposed removal after the node was seen again, removed or replaced.
func dropRemoval(a *state.Apply, node string) error {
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
