package rotation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

const (
	// evictEvery is the least time between two automatic rotations, unless a key is stolen.
	evictEvery = 24 * time.Hour
	// routineBake is the pause between two waves, unless a key is stolen. It is short, because the former node has its access meanwhile,
	// but lets gossip mark a broken node as down.
	routineBake = 20 * time.Second
	// evictAgainAfter follows a failed start, which may have left an unused key behind.
	evictAgainAfter = time.Minute
)

// An Evictor starts the automatic rotations, and reports the former peers until they are shut out.
type Evictor struct {
	Rotations *Rotations

	// failures holds the last startFailure by cluster.
	failures sync.Map
}

type startFailure struct {
	err  error
	time time.Time
}

// eviction holds all that decides about a cluster's automatic rotation.
type eviction struct {
	cluster string
	now     time.Time
	former  []peers.FormerPeer
	// newest is the cluster's last rotation, running or not. It is zero if there was none.
	newest row
	// lastStart is when the last automatic rotation began.
	lastStart time.Time
	// renewal names an operator's rollout that has not ended.
	renewal                string
	isManaged, isMigrating bool
}

func isStolen(p peers.FormerPeer) bool { return p.Why == removal.Stolen }

func (e eviction) hasTheft() bool  { return slices.ContainsFunc(e.former, isStolen) }
func (e eviction) isRunning() bool { return e.newest.name != "" && !e.newest.phase.Ended() }

// isOurs reports whether an automatic rotation runs.
func (e eviction) isOurs() bool { return e.isRunning() && e.newest.isAutomatic() }

// An evictorStep is what the leader does about a cluster's automatic rotation.
type evictorStep int

const (
	leaveEviction evictorStep = iota
	startEviction
	hurryEviction
	stopEviction
)

// nextStep is pure.
func (e eviction) nextStep() evictorStep {
	switch {
	case e.isOurs() && !e.isManaged:
		return stopEviction
	case e.isOurs() && e.hasTheft() && e.newest.bake > 0:
		return hurryEviction
	case !e.isManaged, e.whyNotNow() != nil:
		return leaveEviction
	}
	return startEviction
}

// isUrgent reports whether a theft calls for a rotation now. It does not if the last one had its chance, so that a CA which no rotation
// can remove, or an operator's rollback, causes no endless series.
func (e eviction) isUrgent() bool {
	return slices.ContainsFunc(e.former, func(p peers.FormerPeer) bool {
		hadItsChance := e.newest.isAutomatic() && e.newest.created.After(p.Since) && e.newest.created.After(p.NewestTruster)
		return isStolen(p) && !hadItsChance
	})
}

// whyNotNow returns why no automatic rotation starts now, or nil. It is pure.
func (e eviction) whyNotNow() *cause.Cause {
	switch next := e.lastStart.Add(evictEvery); {
	case e.isRunning():
		return &cause.Cause{Code: cause.EvictsAfterRotation, Name: shortName(e.newest.name)}
	case e.renewal != "":
		return &cause.Cause{Code: cause.EvictsAfterRollout, Name: e.renewal}
	case e.isUrgent():
		return nil
	case e.isMigrating:
		return &cause.Cause{Code: cause.EvictsAfterMigration}
	case e.now.Before(next):
		return &cause.Cause{Code: cause.EvictsAfterADay, Time: next}
	}
	return nil
}

func (e eviction) startCommand() *clusterv1.StartEviction {
	c := &clusterv1.StartEviction{Cluster: e.cluster, Reason: "shut out " + listFormer(e.former), BakeMs: routineBake.Milliseconds()}
	if e.hasTheft() {
		c.BakeMs = 0
	}
	return c
}

func listFormer(former []peers.FormerPeer) string {
	var names []string
	for _, p := range former {
		names = append(names, fmt.Sprintf("%s (%s)", shortName(p.Node), p.Why))
	}
	return strings.Join(few.Items(names, 3), ", ")
}

// readEvictions returns the clusters that have former peers or an automatic rotation.
func readEvictions(ctx context.Context, q state.Querier, now time.Time) (out []eviction, _ error) {
	ends, err := removal.Ends(ctx, q, "tenants", now)
	if err != nil || len(ends) == 0 {
		return nil, err
	}
	byCluster := map[string][]removal.End{}
	for _, end := range ends {
		byCluster[resource.Parent(end.Node)] = append(byCluster[resource.Parent(end.Node)], end)
	}

	clusters, err := state.Collect(ctx, q, state.Text, `SELECT name FROM clusters ORDER BY name`)
	if err != nil {
		return nil, fmt.Errorf("list the clusters: %w", err)
	}

	for _, cluster := range clusters {
		if len(byCluster[cluster]) == 0 {
			continue
		}

		e, err := readEviction(ctx, q, cluster, byCluster[cluster], now)
		if err != nil {
			return nil, fmt.Errorf("read the former peers of %s: %w", cluster, err)
		}
		if len(e.former) > 0 || e.isOurs() {
			out = append(out, e)
		}
	}
	return out, nil
}

func readEviction(ctx context.Context, q state.Querier, cluster string, ends []removal.End, now time.Time) (e eviction, err error) {
	e = eviction{cluster: cluster, now: now}
	if e.former, err = peers.FormerAfter(ctx, q, ends, now); err != nil {
		return e, err
	}

	newest, err := queryRows(ctx, q, `WHERE cluster = ? ORDER BY ended_ms = 0 DESC, created_ms DESC, generation DESC LIMIT 1`, cluster)
	if err != nil {
		return e, err
	}
	if len(newest) > 0 {
		e.newest = newest[0]
	}

	var lastStart int64
	if err := q.QueryRowContext(ctx, `SELECT coalesce(max(created_ms), 0), EXISTS (SELECT 1 FROM ring_migrations WHERE cluster = ?1 AND end_ms = 0)
		FROM rotations WHERE cluster = ?1 AND NOT emergency AND relaxed <> '[]'`, cluster).Scan(&lastStart, &e.isMigrating); err != nil {
		return e, err
	}
	e.lastStart = state.Time(lastStart)

	if e.renewal, err = rollout.ActiveRenewal(ctx, q, cluster); err != nil {
		return e, err
	}
	life, err := trust.LifecycleOf(ctx, q, cluster)
	if err != nil || life.Released > 0 {
		return e, err
	}
	e.isManaged, err = hasAgents(ctx, q, cluster)
	return e, err
}

// Run starts, speeds up or stops each automatic rotation that is due. The leader calls it.
func (x *Evictor) Run(ctx context.Context) error {
	r := x.Rotations
	all, err := state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) ([]eviction, error) {
		return readEvictions(ctx, q, r.clock.Now())
	})

	for _, e := range all {
		if !tenantscope.Covers(ctx, e.cluster) {
			continue
		}
		if problem := x.advance(ctx, e); problem != nil {
			err = errors.Join(err, fmt.Errorf("replace the peer CA of %s: %w", e.cluster, problem))
		}
	}
	return err
}

const evictorActor = "former peers"

func (x *Evictor) advance(ctx context.Context, e eviction) error {
	r, c := x.Rotations, e.startCommand()
	switch step := e.nextStep(); {
	case step == stopEviction:
		return r.propose(ctx, e.cluster, evictorActor, "", &clusterv1.StopEviction{Name: e.newest.name})
	case step == hurryEviction:
		return r.propose(ctx, e.cluster, evictorActor, c.Reason, c)
	case step == leaveEviction, x.recentFailure(e) != "":
		return nil
	}

	p, err := state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (RotationPlan, error) { return r.planEviction(ctx, q, e) })
	if err != nil || len(p.Blockers) > 0 { // the condition names them
		return err
	}

	if err = r.preparePeers(ctx, automatic(e.cluster), p.Hash); err != nil {
		x.failures.Store(e.cluster, startFailure{err, e.now})
		return err
	}
	x.failures.Delete(e.cluster)
	return r.propose(ctx, e.cluster, evictorActor, c.Reason, c)
}

func (r *Rotations) planEviction(ctx context.Context, q state.Querier, e eviction) (RotationPlan, error) {
	p, _, err := newViewLoader(ctx, q, e.now, row{cluster: e.cluster}).buildPlan(automatic(e.cluster), r.gates)
	return p, err
}

// recentFailure says why the last start has failed, or returns "" if it is time to try again.
func (x *Evictor) recentFailure(e eviction) string {
	stored, _ := x.failures.Load(e.cluster)
	if f, _ := stored.(startFailure); e.now.Sub(f.time) < evictAgainAfter {
		return f.err.Error()
	}
	return ""
}
