package forecast

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/rehearsal"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RenewalForecast is the forecast for the next renewal of one store.
type RenewalForecast struct {
	Name     string         `json:"name" example:"tenants/default/clusters/prod-eu/nodes/n1/stores/node"`
	Node     string         `json:"node" example:"tenants/default/clusters/prod-eu/nodes/n1"`
	DueTime  time.Time      `json:"dueTime"`
	NotAfter time.Time      `json:"notAfter" doc:"when the installed certificate expires"`
	Verdict  string         `json:"verdict" enum:"fails,at-risk,passes" doc:"what happens if nothing changes"`
	Causes   []FailureCause `json:"causes,omitempty" doc:"certain causes first"`
	// BaselineWarns is the verdict of the trivial baseline.
	BaselineWarns bool `json:"-"`
	// warns says that the leader raises a warning. An agent's first day away is mostly maintenance, and has its own alert.
	warns bool
}

// scheduledStore is a store whose certificate CSM renews.
type scheduledStore struct {
	name, node, cluster, authority, region string
	due, notAfter                          time.Time
	lifetime                               time.Duration
}

// managedSQL is the condition that node n with agent g was neither removed nor released.
const managedSQL = `g.state <> '` + fleetdb.Revoked + `'
	AND NOT EXISTS (SELECT 1 FROM cluster_lives l WHERE l.cluster = n.cluster AND l.released_ms > 0)`

// scheduledStores returns the stores in a scope that are due before a time, earliest first.
func (f *Forecaster) scheduledStores(ctx context.Context, in Scope, before time.Time) ([]scheduledStore, error) {
	scan := func(r state.Scanner) (s scheduledStore, err error) {
		var due, notAfter, lifetime int64
		err = r.Scan(&s.name, &s.node, &s.cluster, &s.authority, &s.region, &due, &notAfter, &lifetime)
		s.due, s.notAfter, s.lifetime = state.Time(due), state.Time(notAfter), time.Duration(lifetime)*time.Millisecond
		return s, err
	}
	all, err := state.Read(ctx, f.Store, func(ctx context.Context, q state.Querier) ([]scheduledStore, error) {
		// The ledger may have archived an expired certificate. Its store then counts with the default lifetime.
		// A store that cannot be read expires with the last certificate that was issued for it.
		return state.Collect(ctx, q, scan, `SELECT s.name, s.node, c.name, `+storeupdate.AuthorityOf+`, c.region, s.renew_at_ms,
			coalesce(nullif(s.not_after_ms, 0), (SELECT not_after FROM certificates WHERE sha256 = s.wanted_sha256), 0),
			coalesce(x.not_after - x.create_time, ?)
			FROM stores s JOIN nodes n ON n.name = s.node JOIN clusters c ON c.name = n.cluster
			JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation LEFT JOIN certificates x ON x.sha256 = s.leaf_sha256
			WHERE s.renew_at_ms > 0 AND s.renew_at_ms < ? AND `+managedSQL+` ORDER BY s.renew_at_ms, s.name`,
			(90 * day).Milliseconds(), before.UnixMilli())
	})
	return slices.DeleteFunc(all, func(s scheduledStore) bool { return !in(s.node) }), err
}

// Renewals rehearses the renewals in a scope that are overdue or due within a time, earliest first. It changes nothing.
func (f *Forecaster) Renewals(ctx context.Context, in Scope, within time.Duration) ([]RenewalForecast, error) {
	now := f.Clock.Now()
	stores, err := f.scheduledStores(ctx, in, now.Add(within))
	if err != nil || len(stores) == 0 {
		return nil, err
	}
	disksFull, err := f.disksFull(ctx)
	if err != nil {
		return nil, err
	}
	var all []RenewalForecast
	clusters := map[string]*clusterFacts{}
	for _, s := range stores {
		if clusters[s.cluster] == nil {
			if clusters[s.cluster], err = f.readCluster(ctx, s.cluster, now); err != nil {
				return nil, err
			}
		}
		c := clusters[s.cluster]
		node, exists := c.nodes[s.node]
		if !exists {
			continue
		}
		e := evidence{now: now, store: s, node: node, cluster: c, disksFull: disksFull}
		if err := f.rehearse(ctx, &e); err != nil {
			if e.refusal = fault.From(err); !isRefusal(e.refusal) {
				return nil, err
			}
		}
		all = append(all, judge(e))
	}
	return all, nil
}

// isRefusal tells an answer of the checks from a failure to run them.
func isRefusal(f *fault.Error) bool {
	return f.Code == fault.Refused || f.Code == fault.Invalid || f.Code == fault.NotFound ||
		slices.Contains([]string{"no-issuer", "issuer-expiring", "signer"}, f.Reason)
}

// rehearse passes the request that the node's agent will make through the checks of issuance.
func (f *Forecaster) rehearse(ctx context.Context, e *evidence) error {
	s, n, at := e.store, e.node, later(e.store.due, e.now)
	issuer, issuerEnd, err := f.Authorities.IssuerAt(ctx, s.authority, s.region, at)
	if err != nil {
		return err
	}
	r, err := rehearsal.Renewal{Node: n.Name, UID: n.UID, Incarnation: n.Incarnation, Authority: s.authority, Region: s.region,
		Store: resource.Last(s.name), Names: n.Names}.Request(ctx, f.Authorities)
	if err != nil {
		return err
	}

	e.issuerEnd = issuerEnd
	e.newNotAfter, err = f.Issuance.Rehearse(ctx, r, at, issuer, issuerEnd)
	return err
}

// disksFull returns when the last controller's disk is expected to be full, or zero if one has space for longer. Until
// then, a controller with space can lead.
func (f *Forecaster) disksFull(ctx context.Context) (last time.Time, err error) {
	disks, err := f.gaugeTrends(ctx, nil, Everything)
	for _, d := range disks {
		if d.ExpectedTime.IsZero() {
			return time.Time{}, nil
		}
		last = later(last, d.ExpectedTime)
	}
	return last, err
}

// clusterFacts are read once for all renewals of a cluster.
type clusterFacts struct {
	nodes     map[string]registry.Node
	obstacles map[string][]registry.Obstacle
	freezes   freeze.List
	// installs holds the last historyLength installs of each node, newest first.
	installs   map[string][]install
	ringErrors map[string]string
	// stalled is a node that holds up the others because its new certificate cannot be proved.
	stalled string
}

type install struct {
	node, detail string
	failed       bool
}

func (f *Forecaster) readCluster(ctx context.Context, cluster string, now time.Time) (*clusterFacts, error) {
	c := &clusterFacts{nodes: map[string]registry.Node{}, installs: map[string][]install{}}
	hasObstacle := false
	for page := (registry.Page{Size: 500}); ; {
		nodes, next, err := f.Fleet.ListNodes(ctx, cluster, page)
		if err != nil {
			return nil, err
		}
		for _, n := range nodes {
			c.nodes[n.Name], hasObstacle = n, hasObstacle || n.Obstacle != nil
			unproved := slices.ContainsFunc(n.Stores, func(s registry.Store) bool { return s.Unproved })
			if unproved && n.State != fleetdb.Revoked && awayFor(n, now) >= grace {
				c.stalled = n.Name
			}
		}
		if page.Token = next; next == "" {
			break
		}
	}
	return c, f.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if hasObstacle {
			if c.obstacles, err = registry.Obstacles(ctx, q, now, cluster); err != nil {
				return err
			}
		}
		if c.freezes, err = freeze.ListAt(ctx, q, now); err != nil {
			return err
		}
		if c.ringErrors, err = readRingErrors(ctx, q, cluster); err != nil {
			return err
		}
		installs, err := readInstalls(ctx, q, cluster)
		for _, i := range installs {
			c.installs[i.node] = append(c.installs[i.node], i)
		}
		return err
	})
}

// readInstalls ignores the installs on machines that were replaced since.
func readInstalls(ctx context.Context, q state.Querier, cluster string) ([]install, error) {
	scan := func(r state.Scanner) (i install, err error) {
		err = r.Scan(&i.node, &i.detail, &i.failed)
		return i, err
	}
	return state.Collect(ctx, q, scan, `SELECT node, detail, outcome NOT IN (?, ?) FROM (
		SELECT m.node, m.detail, m.outcome, row_number() OVER (PARTITION BY m.node ORDER BY m.opened DESC) AS age
		FROM moves m JOIN nodes n ON n.name = m.node AND n.incarnation = m.incarnation WHERE m.cluster = ? AND m.state = ?
	) WHERE age <= ? ORDER BY node, age`, int(agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN),
		int(agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN), cluster, fleetdb.MoveClosed, historyLength)
}
