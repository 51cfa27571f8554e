package ring

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// healthSchema: what each node last read of its ring, and the clients that it saw. "look" is the question that was answered:
// the index of the entry that asked it, so that whoever asks needs no clock to know a fresh answer. "seen_ms" is when the
// answer was recorded. "fresh_leaf" is the leaf of the node when a connection of the client was last seen that was made since that leaf
// is served, at "fresh_ms".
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

// TakeHealth moves health and clients out of the facts that are stored with the node, because they change with each report.
func TakeHealth(c *clusterv1.AgentReported, i *agentv1.InstanceFacts) (err error) {
	if i.GetHealth() != nil {
		if c.Health, err = (proto.MarshalOptions{Deterministic: true}).Marshal(answerable(i.Health)); err != nil {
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

// answerable leaves out the answers that say nothing of the ring. Where every replica of a range has answered (ALL), "unavailable" at a
// lower level is not of a replica but of the strategy: agents of the first release ask SimpleStrategy for LOCAL_QUORUM in several data
// centres, where some ranges can never have it. It is done before the command is formed, so that controllers of both releases apply the same.
func answerable(h *agentv1.HealthFacts) *agentv1.HealthFacts {
	out := proto.CloneOf(h)
	for _, p := range out.Probes {
		if slices.ContainsFunc(p.Answers, func(a *agentv1.ProbeAnswer) bool { return a.Ok && a.Consistency == "ALL" }) {
			p.Answers = slices.DeleteFunc(p.Answers, func(a *agentv1.ProbeAnswer) bool { return !a.Ok && strings.HasPrefix(a.Error, "unavailable") })
		}
	}
	return out
}

// ReportHealth stores what a node reports of its ring, if it has changed. An equal report keeps its time.
func ReportHealth(a *state.Apply, n Reporter, c *clusterv1.AgentReported) error {
	if len(c.Health) == 0 {
		return nil
	}
	var was []byte
	ok, err := state.Found(a.QueryRow(`SELECT health FROM ring_health WHERE node = ? AND incarnation = ?`, n.Node, n.Incarnation).Scan(&was))
	if err != nil || ok && bytes.Equal(was, c.Health) {
		return err
	}
	var h agentv1.HealthFacts
	if err := proto.Unmarshal(c.Health, &h); err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-facts", "the health of the ring cannot be read")
	}
	// An agent cannot answer a question that was not asked yet.
	asked, err := LookOf(a.Context(), a.Querier(), n.Cluster)
	if err != nil {
		return err
	}
	if asked > 0 && h.Look >= asked {
		a.Touch(state.Signalled, LookSignal)
	}
	_, err = a.Exec(`INSERT INTO ring_health (node, cluster, incarnation, look, health, seen_ms) VALUES (?,?,?,?,?,?) ON CONFLICT (node) DO UPDATE SET
		cluster = excluded.cluster, incarnation = excluded.incarnation, look = excluded.look, health = excluded.health, seen_ms = excluded.seen_ms`,
		n.Node, n.Cluster, n.Incarnation, min(h.Look, asked), c.Health, a.Now.UnixMilli())
	return err
}

// LookOf is the number of the newest question about a cluster's ring; 0 without one.
func LookOf(ctx context.Context, q state.Querier, cluster string) (look uint64, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT look FROM ring_looks WHERE cluster = ?`, cluster).Scan(&look))
	return look, err
}

// LookAgain is how old the newest question must be before something that waits for the ring asks again: what agents tell by
// themselves is up to ten minutes old, and a member that is back must not be waited for that long.
const LookAgain = time.Minute

// MayLookAgain says whether the last question about a cluster's ring is that old.
func MayLookAgain(ctx context.Context, q state.Querier, cluster string, now time.Time) (bool, error) {
	var asked int64
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT asked_ms FROM ring_looks WHERE cluster = ?`, cluster).Scan(&asked))
	return now.Sub(state.Time(asked)).Abs() >= LookAgain, err
}

// LookTook is how long the agents of a cluster took to answer the newest question about their ring; zero: nobody was asked, or
// it cannot be told any more.
func LookTook(ctx context.Context, q state.Querier, cluster string) (time.Duration, error) {
	var ms int64
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT coalesce(max(h.seen_ms) - l.asked_ms, 0) FROM ring_looks l JOIN ring_health h ON h.cluster = l.cluster AND h.look = l.look WHERE l.cluster = ?
		GROUP BY l.cluster`, cluster).Scan(&ms))
	if d := time.Duration(ms) * time.Millisecond; d > 0 && d < LookAgain {
		return d, err
	}
	return 0, err // a later, unasked answer carries the same number
}

// LookSignal wakes when an agent has answered the newest question about its ring. It is no resource.
const LookSignal = "signals/looks"

// Ask writes down a question about a cluster's ring. An answer to this one, or a newer one, carries at least the number that is returned.
func Ask(a *state.Apply, cluster string) (look uint64, err error) {
	_, err = a.Exec(`INSERT INTO ring_looks (cluster, look, actor, asked_ms) VALUES (?,?,?,?) ON CONFLICT (cluster) DO UPDATE SET
		look = excluded.look, actor = excluded.actor, asked_ms = excluded.asked_ms`, cluster, a.Index, a.Envelope.GetActor(), a.Now.UnixMilli())
	return a.Index, err
}

// told is what one node last said of its ring's health.
type told struct {
	node string
	look uint64
	seen time.Time
	// counts: it is of the present incarnation, and of an agent that is active and connected now.
	counts bool
	facts  *agentv1.HealthFacts
}

var toldRows = state.Derived[told]{Name: "health", Read: readTold, Child: func(t *told) string { return t.node },
	From: map[string]string{"nodes": "name", "agents": "node", "ring_health": "node"}}

func readTold(ctx context.Context, q state.Querier, first, last string) ([]told, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (t told, err error) {
		var body []byte
		var seen int64
		if err := r.Scan(&t.node, &t.look, &body, &seen, &t.counts); err != nil {
			return t, err
		}
		t.seen, t.facts = state.Time(seen), &agentv1.HealthFacts{}
		if err := proto.Unmarshal(body, t.facts); err != nil {
			return t, fault.Wrap(err, fault.Internal, "bad-row", "the ring view of %s cannot be read", t.node)
		}
		return t, nil
	}, `SELECT h.node, h.look, h.health, h.seen_ms, h.incarnation = n.incarnation AND n.running = 1 AND g.state = 'active' AND g.connected = 1
		FROM ring_health h JOIN nodes n ON n.name = h.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE h.node BETWEEN ? AND ? ORDER BY h.node`, first, last)
}

func toldOf(ctx context.Context, q state.Querier, cluster string) (map[string]told, error) {
	rows, err := toldRows.Of(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	out := make(map[string]told, len(rows))
	for _, t := range rows {
		out[t.node] = t
	}
	return out, nil
}
