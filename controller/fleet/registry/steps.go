package registry

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// A StepReader returns what runs are doing on purpose.
type StepReader func(ctx context.Context, q state.Querier, now time.Time) (health.Steps, error)

// FollowRuns sets the source of Steps. Call it before the first read. By default no run explains a condition.
func (f *Fleet) FollowRuns(read StepReader) { f.steps = read }

// Steps returns what runs are doing on purpose now. Their effects are no problems.
func (f *Fleet) Steps(ctx context.Context) (health.Steps, error) {
	if f.steps == nil {
		return nil, nil
	}
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (health.Steps, error) {
		return f.steps(ctx, q, f.clock.Now())
	})
}

// dropPlannedRestart takes the effects of a run's restart out of a node's conditions. It reads the runs only for a node that
// looks restarted, because a watch loads a node at each report.
func (r *nodeLoader) dropPlannedRestart(ctx context.Context, n *Node) (isRestarting bool, err error) {
	looksRestarted := slices.ContainsFunc(n.Conditions, func(c Condition) bool { return c.During&health.NodeRestart != 0 })
	if !looksRestarted || r.f.steps == nil {
		return false, nil
	}

	if r.steps == nil {
		if r.steps, err = r.f.steps(ctx, r.q, r.now); err != nil {
			return false, err
		}
	}
	if !r.steps.Restarts(n.Name) {
		return false, nil
	}

	n.Conditions = r.steps.Unexplained(n.Conditions)
	return true, nil
}
