package registry

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Counts holds the values of the fleet's metrics. They are per cluster, so that 600 nodes do not create 600 series.
type Counts struct {
	// Agents counts agents by state: "connected", "disconnected" or "pushed" if active, else "pending", "suspended" or "revoked".
	Agents map[Subject]int
	// Expiring counts stores by the narrowest window in which their leaf expires: "expired", "24h", "7d" or "21d".
	Expiring map[Subject]int
	// Alarms counts alarms by kind, including pruned ones.
	Alarms map[string]int
	// List holds the freezes that are in force.
	List []freeze.Freeze
}

// Subject is the key of a count. Cluster is empty for the whole system.
type Subject struct{ Cluster, What string }

// expiryWindows are the windows of Counts.Expiring, narrowest first.
var expiryWindows = []struct {
	name string
	d    time.Duration
}{{"expired", 0}, {"24h", 24 * time.Hour}, {"7d", 7 * 24 * time.Hour}, {"21d", 21 * 24 * time.Hour}}

// Count reads the current counts.
func (f *Fleet) Count(ctx context.Context) (Counts, error) {
	now := f.clock.Now()
	t := Counts{Agents: map[Subject]int{}, Expiring: map[Subject]int{}}
	if err := f.eachVerdict(ctx, func(_ string, v *verdict) { t.add(v, now) }); err != nil {
		return t, err
	}

	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (Counts, error) {
		alarms, err := queryCounts(ctx, q, `SELECT '', kind, sum(count) FROM
			(SELECT kind, 1 AS count FROM fleet_alarms UNION ALL SELECT kind, count FROM pruned_alarms) GROUP BY 2`)
		if err != nil {
			return t, err
		}
		t.Alarms = map[string]int{}
		for k, n := range alarms {
			t.Alarms[k.What] = n
		}
		t.List, err = state.Collect(ctx, q, func(r state.Scanner) (freeze.Freeze, error) { return freeze.Scan(r) },
			freeze.Columns+` WHERE active = 1 AND (until_ms = 0 OR until_ms > ?) ORDER BY scope`, now.UnixMilli())
		return t, err
	})
}

// queryCounts runs a query whose rows are (Subject.Cluster, Subject.What, count).
func queryCounts(ctx context.Context, q state.Querier, query string) (map[Subject]int, error) {
	out := map[Subject]int{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (struct{}, error) {
		var k Subject
		var n int
		err := r.Scan(&k.Cluster, &k.What, &n)
		out[k] = n
		return struct{}{}, err
	}, query)
	return out, err
}

func (t Counts) add(v *verdict, now time.Time) {
	t.Agents[Subject{v.cluster, v.agentState}]++

	for _, end := range v.expiries {
		for _, w := range expiryWindows {
			if end.Sub(now) <= w.d {
				t.Expiring[Subject{v.cluster, w.name}]++
				break
			}
		}
	}
}

// agentState returns the key of a node in Counts.Agents.
func (n Node) agentState() string {
	switch {
	case n.State != fleetdb.Active:
		return n.State
	case n.Agent.Connected || n.Agent.orphaned:
		return "connected"
	case n.Agent.Pushed:
		return "pushed"
	}
	return "disconnected"
}

// Failure is a failed proof, or a rolled-back move if Port and Verdict are empty.
type Failure struct{ Cluster, Port, Verdict string }

// Mark is the position up to which Failures has counted.
type Mark struct {
	recorded uint64
	closedMs int64
}

// Failures counts the failures after a mark and returns the next mark. The zero Mark counts none, because other
// controllers counted what happened before this one started. Every possible failure of a cluster with nodes has an
// entry, even if 0: monitoring sees no increase in a counter that first appears with a non-zero value.
func (f *Fleet) Failures(ctx context.Context, after Mark) (out map[Failure]int, next Mark, err error) {
	if next, err = f.newestMark.Get(ctx, f.read, f.clock.Now(), f.readNewestMark); err != nil {
		return nil, after, err
	}
	next.recorded, next.closedMs = max(next.recorded, after.recorded, 1), max(next.closedMs, after.closedMs, 1)

	err = f.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		if out, err = zeroFailureCounts(ctx, q); err != nil || after == (Mark{}) || after == next {
			return err
		}
		proofs, err := state.Collect(ctx, q, func(r state.Scanner) (Failure, error) {
			var cluster string
			var kind agentv1.PortKind
			var verdict agentv1.Verdict
			err := r.Scan(&cluster, &kind, &verdict)
			return Failure{cluster, fleetdb.PortName(kind), fleetdb.VerdictName(verdict)}, err
		}, `SELECT n.cluster, p.kind, p.verdict FROM proof_tasks p JOIN nodes n ON n.name = p.node
			WHERE p.recorded > ? AND p.recorded <= ? AND p.verdict <> ?`, after.recorded, next.recorded, agentv1.Verdict_VERDICT_ACCEPTED)
		if err != nil {
			return err
		}
		moves, err := state.Collect(ctx, q, func(r state.Scanner) (f Failure, err error) { return f, r.Scan(&f.Cluster) },
			`SELECT cluster FROM moves WHERE closed_ms > ? AND closed_ms <= ? AND outcome = ?`,
			after.closedMs, next.closedMs, agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK)
		for _, f := range append(proofs, moves...) {
			out[f]++
		}
		return err
	})
	return out, next, err
}

func (f *Fleet) readNewestMark(ctx context.Context) (Mark, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (m Mark, err error) {
		err = q.QueryRowContext(ctx,
			`SELECT (SELECT coalesce(max(recorded), 0) FROM proof_tasks), (SELECT coalesce(max(closed_ms), 0) FROM moves)`).
			Scan(&m.recorded, &m.closedMs)
		return m, err
	})
}

// zeroFailureCounts returns a zero count for each failure that a cluster with nodes can have.
func zeroFailureCounts(ctx context.Context, q state.Querier) (map[Failure]int, error) {
	clusters, err := state.Collect(ctx, q, func(r state.Scanner) (c string, err error) { return c, r.Scan(&c) },
		`SELECT name FROM clusters c WHERE EXISTS (SELECT 1 FROM nodes WHERE cluster = c.name)`)
	out := map[Failure]int{}
	for _, c := range clusters {
		out[Failure{Cluster: c}] = 0
		for _, port := range []agentv1.PortKind{agentv1.PortKind_PORT_KIND_INTERNODE, agentv1.PortKind_PORT_KIND_CQL} {
			for _, v := range []agentv1.Verdict{agentv1.Verdict_VERDICT_REFUSED, agentv1.Verdict_VERDICT_UNKNOWN,
				agentv1.Verdict_VERDICT_WRONG_LEAF, agentv1.Verdict_VERDICT_DOWN} {
				out[Failure{c, fleetdb.PortName(port), fleetdb.VerdictName(v)}] = 0
			}
		}
	}
	return out, err
}

// AgentsByController counts the connected agents of each reachable controller.
func (f *Fleet) AgentsByController(ctx context.Context) (map[string]int, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (map[string]int, error) {
		out := map[string]int{}
		_, err := state.Collect(ctx, q, func(r state.Scanner) (struct{}, error) {
			var controller string
			var n int
			err := r.Scan(&controller, &n)
			if f.isReachable(controller) {
				out[controller] = n
			}
			return struct{}{}, err
		}, `SELECT controller, count(*) FROM agents WHERE connected = 1 GROUP BY controller`) // an index answers; only active agents are connected
		return out, err
	})
}

// StoreExpiry is when the certificate in one store of a cluster expires.
type StoreExpiry struct {
	Cluster  string
	NotAfter time.Time
}

// StoreExpiries returns the expiries in [from, to) of the certificates that are in the stores of nodes now.
func (f *Fleet) StoreExpiries(ctx context.Context, from, to time.Time) ([]StoreExpiry, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]StoreExpiry, error) {
		return state.Collect(ctx, q, func(r state.Scanner) (e StoreExpiry, err error) {
			var ms int64
			err = r.Scan(&e.Cluster, &ms)
			e.NotAfter = time.UnixMilli(ms)
			return e, err
		}, `SELECT n.cluster, s.not_after_ms FROM stores s JOIN nodes n ON n.name = s.node
			WHERE s.not_after_ms >= ? AND s.not_after_ms < ?`, from.UnixMilli(), to.UnixMilli())
	})
}
