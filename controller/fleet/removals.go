package fleet

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// removalsSchema: nodes that their peers' gossip no longer holds, and the machines that were seen with one identity.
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

// removal is a node that is gone from the ring by its peers' word.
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
	return fmt.Sprintf("%s (host id %s) is gone from the ring, as %s see it: was it decommissioned?", resource.Short(r.node), r.hostID, strings.Join(who, " and "))
}

func (r removal) condition() Condition {
	return Condition{Type: "removal-proposed", Severity: "warning", Resource: r.node, Message: r.message(), Since: r.since,
		Remedy: fmt.Sprintf("if it is meant to be: `csm node remove %s --reason decommissioned --dry-run`, then with --plan; nothing is removed by itself", resource.Short(r.node))}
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

// proposeRemovals compares what the peers see with the nodes there are, and writes down what has changed. It removes
// nothing: that is a person's word. by is the node that has told what it sees: while it sees everybody, nobody is gone, and what all
// others see does not matter. A ring of hundreds that starts tells of itself hundreds of times.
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
		if _, err := a.Exec(`INSERT INTO removals (node, cluster, host_id, witnesses, since_ms) VALUES (?,?,?,?,?)`, node, cluster, r.hostID, strings.Join(who, ","), a.Now.UnixMilli()); err != nil {
			return err
		}
		a.Touch(state.Updated, node)
		a.Touch(state.Updated, cluster)
	}
	if len(said) == 0 {
		return nil
	}
	return RaiseAlarm(a, "removal-proposed", cluster, strings.Join(said, "; "))
}

// dropRemoval forgets a proposal: the node is seen again, or was removed or replaced.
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
