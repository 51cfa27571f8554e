package securing

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// settleTime is how long after a restart the controllers' sessions and the agents' self-checks may still show it.
const settleTime = time.Minute

// ReadSteps returns what the live runs are doing on purpose.
func ReadSteps(ctx context.Context, q state.Querier, now time.Time) (health.Steps, error) {
	runs, err := readRuns(ctx, q, `end_ms = 0`)
	if err != nil {
		return nil, fmt.Errorf("read the live migrations: %w", err)
	}
	settling, err := readJustEnded(ctx, q, now)
	if err != nil {
		return nil, fmt.Errorf("read the migrations that have just ended: %w", err)
	}

	steps := health.Steps{}
	for _, cluster := range settling {
		steps[cluster] = health.Interruption
	}
	for _, r := range runs {
		restarting, err := r.readRestarting(ctx, q, now)
		if err != nil {
			return nil, fmt.Errorf("read the restarts of %s: %w", r.name, err)
		}

		steps[r.Spec.Cluster] |= r.clusterSteps(now)
		for _, node := range restarting {
			steps[node] = health.NodeRestart
			steps[r.Spec.Cluster] |= health.Interruption
		}
	}
	return steps, nil
}

// readJustEnded returns the clusters of the runs that have ended within settleTime, and were not aborted.
func readJustEnded(ctx context.Context, q state.Querier, now time.Time) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT cluster FROM ring_migrations WHERE end_ms > ? AND run ->> 'State' <> ?`,
		now.Add(-settleTime).UnixMilli(), Aborted)
}

// clusterSteps is zero for a run that is paused or halted, because its cluster may stay as it is.
func (r *run) clusterSteps(now time.Time) (steps health.Step) {
	if r.State != Running {
		return 0
	}

	if r.Spec.Goal != Restart {
		steps |= health.SettingsChange
	}
	if now.Sub(state.Time(r.Progress)) < settleTime {
		steps |= health.Interruption
	}
	if r.Secure == nil || r.Back {
		return steps
	}

	if !r.Secure.skips(StageLogins) && !r.Secure.skips(StagePermissions) {
		steps |= health.AccessSetup
	}
	if r.lacksRoles() {
		steps |= health.Interruption
	}
	return steps
}

// readRestarting returns the nodes whose restart is under way and not overdue. It reads the nodes only during a pass.
func (r *run) readRestarting(ctx context.Context, q state.Querier, now time.Time) (nodes []string, _ error) {
	if !r.passInProgress() && !r.hasPermit() {
		return nil, nil
	}

	f, err := readFacts(ctx, q, r.Spec, now)
	if err != nil {
		return nil, err
	}

	for _, m := range r.members {
		if f.node(m.node) != nil && r.isRestartOnTime(f, m) {
			nodes = append(nodes, m.node)
		}
	}
	return nodes, nil
}

func (r *run) isRestartOnTime(f facts, m *member) bool {
	isRecent := func(ms int64) bool { return f.now.Sub(state.Time(ms)) < rollout.StalledAfter }

	switch n := f.node(m.node); {
	case !n.Connected && !f.isPod(m.node): // a host's agent outlives the restart, so its absence is a fault
		return false
	case m.Until != 0:
		return isRecent(m.Until)
	case f.isPod(m.node):
		return r.isReplacing(f, m) && isRecent(r.Progress)
	default: // a restart by hand, which the agent reports as failed after its timeout
		return f.isRestarting(m)
	}
}
