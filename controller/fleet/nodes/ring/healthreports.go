package ring

import (
	"bytes"
	"context"
	"crypto/sha256"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// HealthSchema creates the tables of each node's latest health report and the clients that it saw.
//   - "look" is the log index of the request that the report answers, so freshness can be checked without a clock.
//   - "seen_ms" is when the report was recorded.
//   - "fresh_leaf" is the node's newest leaf under which the client was seen to open a connection, at "fresh_ms".
const HealthSchema = `
CREATE TABLE ring_health (
	node TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	incarnation INTEGER NOT NULL,
	look INTEGER NOT NULL,
	health BLOB NOT NULL,
	seen_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX ring_health_cluster ON ring_health (cluster, node);
CREATE TABLE ring_looks (
	cluster TEXT PRIMARY KEY,
	look INTEGER NOT NULL,
	actor TEXT NOT NULL,
	asked_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE clients_seen (
	cluster TEXT NOT NULL,
	node TEXT NOT NULL,
	address TEXT NOT NULL,
	user TEXT NOT NULL,
	driver TEXT NOT NULL,
	driver_version TEXT NOT NULL,
	tls TEXT NOT NULL,
	protocol INTEGER NOT NULL,
	connections INTEGER NOT NULL,
	first_ms INTEGER NOT NULL,
	last_ms INTEGER NOT NULL,
	fresh_leaf BLOB NOT NULL,
	fresh_ms INTEGER NOT NULL,
	PRIMARY KEY (cluster, node, address, user, driver, driver_version, tls, protocol)
) STRICT, WITHOUT ROWID;
CREATE INDEX clients_seen_last ON clients_seen (node, last_ms);
CREATE TABLE clients_looked (
	node TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	facts BLOB NOT NULL,
	looked_ms INTEGER NOT NULL,
	reason TEXT NOT NULL,
	unseen TEXT NOT NULL,
	truncated INTEGER NOT NULL,
	fresh_unseen TEXT NOT NULL,
	seen_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

// EncodeHealth encodes health and clients into the command. They change with each report, so they are kept apart from the
// facts that are stored with the node.
func EncodeHealth(c *clusterv1.AgentReported, i *agentv1.InstanceFacts) (err error) {
	if i.GetHealth() != nil {
		if c.Health, err = (proto.MarshalOptions{Deterministic: true}).Marshal(i.Health); err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-facts", "the health of the ring cannot be encoded")
		}
	}
	if i.GetClients() != nil {
		if c.Clients, err = (proto.MarshalOptions{Deterministic: true}).Marshal(i.Clients); err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-facts", "the clients cannot be encoded")
		}
	}
	return nil
}

// ReportHealth stores a node's health report if it has changed. An identical report keeps the earlier timestamp. ownLook is the
// newest request that went to this node without the whole ring, or 0.
func ReportHealth(a *state.Apply, n Reporter, c *clusterv1.AgentReported, ownSeq uint64) error {
	if len(c.Health) == 0 {
		return nil
	}
	var was []byte
	_, err := state.Found(a.QueryRow(`SELECT health FROM ring_health WHERE node = ? AND incarnation = ?`, n.Node, n.Incarnation).
		Scan(&was))
	if err != nil || bytes.Equal(was, c.Health) {
		return err
	}
	var h agentv1.HealthFacts
	if err := proto.Unmarshal(c.Health, &h); err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-facts", "the health of the ring cannot be read")
	}
	// An agent cannot answer a request that has not been made yet.
	asked, err := LastHealthRequest(a.Context(), a.Querier(), n.Cluster)
	if err != nil {
		return err
	}
	if asked > 0 && h.Look >= asked {
		a.Touch(state.Signalled, HealthSignal)
	}
	asked = max(asked, ownSeq)
	_, err = a.Exec(`INSERT INTO ring_health (node, cluster, incarnation, look, health, seen_ms) VALUES (?,?,?,?,?,?) ON CONFLICT (node) DO UPDATE SET
		cluster = excluded.cluster, incarnation = excluded.incarnation, look = excluded.look, health = excluded.health, seen_ms = excluded.seen_ms`,
		n.Node, n.Cluster, n.Incarnation, min(h.Look, asked), c.Health, a.Now.UnixMilli())
	return err
}

// HasReport reports whether the state already has the view, the health and the clients of a report.
func HasReport(ctx context.Context, q state.Querier, node string, c *clusterv1.AgentReported) (bool, error) {
	var view, health, clients, list []byte
	err := q.QueryRowContext(ctx, `SELECT (SELECT sha256 FROM ring_seen WHERE node = ?1 AND incarnation = ?2),
		(SELECT health FROM ring_health WHERE node = ?1 AND incarnation = ?2), (SELECT facts FROM clients_looked WHERE node = ?1),
		(SELECT sha256 FROM client_lists WHERE node = ?1)`, node, c.Incarnation).Scan(&view, &health, &clients, &list)

	for _, part := range []struct{ held, reported []byte }{
		{view, c.RingSha256}, {health, c.Health}, {clients, c.Clients}, {list, c.ClientListSha256},
	} {
		if len(part.reported) > 0 && !bytes.Equal(part.held, part.reported) {
			return false, err
		}
	}
	return true, err
}

// LastHealthRequest returns the number of a cluster's newest health request, or 0 if there is none.
func LastHealthRequest(ctx context.Context, q state.Querier, cluster string) (seq uint64, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT look FROM ring_looks WHERE cluster = ?`, cluster).Scan(&seq))
	return seq, err
}

// HealthRequestInterval is the minimum time between the health requests of an operation that waits for the ring. Without a request,
// reports can be ten minutes old, which is too long to wait for a member that has recovered.
const HealthRequestInterval = time.Minute

// MayRequestHealth reports whether a cluster's last health request is at least HealthRequestInterval old.
func MayRequestHealth(ctx context.Context, q state.Querier, cluster string, now time.Time) (bool, error) {
	var asked int64
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT asked_ms FROM ring_looks WHERE cluster = ?`, cluster).Scan(&asked))
	return now.Sub(state.Time(asked)).Abs() >= HealthRequestInterval, err
}

// HealthResponseTime returns how long a cluster's agents took to answer the newest health request. It returns zero if there was
// no request or the duration is no longer known.
func HealthResponseTime(ctx context.Context, q state.Querier, cluster string) (time.Duration, error) {
	var ms int64
	_, err := state.Found(q.QueryRowContext(ctx,
		`SELECT coalesce(max(h.seen_ms) - l.asked_ms, 0) FROM ring_looks l JOIN ring_health h ON h.cluster = l.cluster AND h.look = l.look WHERE l.cluster = ?
		GROUP BY l.cluster`, cluster).Scan(&ms))
	if d := time.Duration(ms) * time.Millisecond; d < HealthRequestInterval {
		return max(d, 0), err
	}
	return 0, err // later periodic reports carry the same number and hide the duration
}

// HealthSignal fires when an agent answers the newest health request. It is not a resource.
const HealthSignal = "signals/looks"

// RequestHealth records a health request for a cluster. Answers to this request, or to a later one, carry at least the returned
// number.
func RequestHealth(a *state.Apply, cluster string) (seq uint64, err error) {
	_, err = a.Exec(`INSERT INTO ring_looks (cluster, look, actor, asked_ms) VALUES (?,?,?,?) ON CONFLICT (cluster) DO UPDATE SET
		look = excluded.look, actor = excluded.actor, asked_ms = excluded.asked_ms`, cluster, a.Index, a.Envelope.GetActor(),
		a.Now.UnixMilli())
	return a.Index, err
}

// healthReport is a node's latest health report.
type healthReport struct {
	node string
	seq  uint64
	seen time.Time
	// counts is true if the report is evidence: it is from the current incarnation, the agent is active and connected, and
	// Cassandra is running.
	counts bool
	facts  *agentv1.HealthFacts
	// keyspaces is the hash of their list. Most reports have the same.
	keyspaces [sha256.Size]byte
}

var healthReports = derived.List[healthReport]{Name: "health", Read: readHealthReports,
	Child: func(t *healthReport) string { return t.node },
	From:  map[string]string{"nodes": "name", "agents": "node", "ring_health": "node"}}

func readHealthReports(ctx context.Context, q state.Querier, first, last string) ([]healthReport, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (t healthReport, err error) {
		var body []byte
		var seen int64
		if err := r.Scan(&t.node, &t.seq, &body, &seen, &t.counts); err != nil {
			return t, err
		}
		t.seen, t.facts = state.Time(seen), &agentv1.HealthFacts{}
		if err := proto.Unmarshal(body, t.facts); err != nil {
			return t, fault.Wrap(err, fault.Internal, "bad-row", "the ring view of %s cannot be read", t.node)
		}

		list, err := proto.MarshalOptions{Deterministic: true}.Marshal(t.facts.Keyspaces)
		t.keyspaces = sha256.Sum256(list)
		return t, err
	}, `SELECT h.node, h.look, h.health, h.seen_ms, h.incarnation = n.incarnation AND n.running = 1 AND g.state = 'active' AND g.connected = 1
		FROM ring_health h JOIN nodes n ON n.name = h.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE h.node BETWEEN ? AND ? ORDER BY h.node`,
		first, last)
}

func healthReportsOf(ctx context.Context, q state.Querier, cluster string) (map[string]healthReport, error) {
	rows, err := healthReports.Of(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	out := make(map[string]healthReport, len(rows))
	for _, t := range rows {
		out[t.node] = t
	}
	return out, nil
}
