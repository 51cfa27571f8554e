package rollout

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// MaxCached is the most rings that a loop checks with state.ViewCached. With more, they would evict each other's cached lists.
const MaxCached = 12

// Watch advances each active rollout whose decision has changed. The leader calls it after StepSignal, and periodically.
func (r *Rollouts) Watch(ctx context.Context) error {
	names, err := state.Select(ctx, r.read, state.Text, `SELECT name FROM rollouts WHERE end_ms = 0 ORDER BY name`)
	for _, name := range names {
		if err == nil {
			err = r.watchOne(ctx, name, len(names) <= MaxCached)
		}
	}
	return err
}

func (r *Rollouts) watchOne(ctx context.Context, name string, cached bool) (err error) {
	var d pendingWork
	if cached {
		err = state.ViewCached(ctx, r.read, func(ctx context.Context, q state.Querier) (err error) {
			d, err = r.findWork(ctx, q, name, true)
			return err
		})
	}
	if err == nil && !d.known {
		d, err = state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (pendingWork, error) {
			return r.findWork(ctx, q, name, false)
		})
	}
	if cluster := resource.Parent(name); err == nil && d.look {
		_, err = state.Reply[*clusterv1.AskedHealth](ctx, r.log, state.Proposal{Command: &clusterv1.AskHealth{Cluster: cluster},
			Actor: "rollout watch", Tenant: resource.Segment(cluster, "tenants")})
	}
	if err == nil && d.advance {
		_, err = r.propose(ctx, name, "rollout watch", "", &clusterv1.AdvanceRollout{Rollout: name})
	}
	return err
}

// pendingWork is what the leader has to propose for one rollout.
type pendingWork struct {
	// known is false if subsetFacts was not enough to decide.
	known bool
	// advance is true if the decision has changed. look is true if the rollout waits for its ring and needs a new
	// health check.
	advance, look bool
}

func (r *Rollouts) findWork(ctx context.Context, q state.Querier, name string, brief bool) (d pendingWork, err error) {
	x, err := readRow(ctx, q, name)
	if d.known = true; err != nil || !isLive(x.state) {
		return d, err
	}
	var f Facts
	now := r.clock.Now()
	if brief {
		f, _, d.known, err = subsetFacts(ctx, q, x, now)
	} else {
		f, _, err = factsOf(ctx, q, x, now)
	}
	if err != nil || !d.known {
		return d, err
	}
	act, reasons := decide(f)
	d.advance = act.Do != Wait || reasonsKey(reasons) != x.awaits || f.gone
	if act.Do == Wait && slices.ContainsFunc(reasons, Reason.OfRing) {
		d.look, err = ring.MayRequestHealth(ctx, q, x.spec.Cluster, now)
	}
	return d, err
}

// IsRunning reports whether a rollout exists and is in state Running.
func IsRunning(ctx context.Context, q state.Querier, name string) (runs bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM rollouts WHERE name = ? AND state = ?)`, name, Running).Scan(&runs)
	return runs, err
}
