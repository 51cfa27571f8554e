package rollout

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

var (
	rolloutHalted = health.Define(health.Kind{Type: "rollout-halted", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckAgents, Advice: true, WaitsFor: "rollout:resume", Doc: "A rollout has halted, because a node failed."})
	rolloutBlocked = health.Define(health.Kind{Type: "rollout-blocked", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckAgents, Advice: true, WaitsFor: "rollout:resume", Doc: "A rollout waits for something that a person must correct."})
	rolloutPaused = health.Define(health.Kind{Type: "rollout-paused", Scope: health.Cluster, Severity: health.Info,
		Check: health.CheckAgents, Alerting: health.AdvanceNotice, WaitsFor: "rollout:resume", Doc: "A person has paused a rollout."})
)

// StalledAfter is how long a wait without a known end may last before it needs a person. It is longer than the ten minutes
// between Cassandra's own reloads.
const StalledAfter = 15 * time.Minute

// Blocker returns the first reason that only a person can end, or nil. waited is the time without progress. needsPerson
// holds the codes that never end by themselves.
func Blocker(reasons []Reason, waited time.Duration, needsPerson ...string) *Reason {
	if slices.ContainsFunc(reasons, func(r Reason) bool { return isFreeze(r) || r.Obstacle == "frozen" }) {
		return nil // a freeze is deliberate, and has its own condition
	}

	for _, r := range reasons {
		if r.NeedsPerson || r.Obstacle != "" || slices.Contains(needsPerson, r.Code) {
			return &r
		}
	}

	scheduled := slices.ContainsFunc(reasons, func(r Reason) bool { return !r.Until.IsZero() })
	if len(reasons) == 0 || scheduled || waited < StalledAfter {
		return nil
	}
	return &reasons[0]
}

// Blocker returns what a running rollout needs a person for, or nil.
func (r Rollout) Blocker(now time.Time) *Reason {
	return Blocker(r.Awaits, now.Sub(r.lastProgress()))
}

// lastProgress includes a change of the reasons, such as the end of the pause between two waves.
func (r Rollout) lastProgress() time.Time {
	if r.AwaitsSince.After(r.StateTime) {
		return r.AwaitsSince
	}
	return r.StateTime
}

// Unfinished returns the active rollouts that are no part of a rotation.
func (r *Rollouts) Unfinished(ctx context.Context) ([]Rollout, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (out []Rollout, err error) {
		rows, err := state.Collect(ctx, q, scanRow, rowColumns+`WHERE end_ms = 0 ORDER BY name`)
		if err != nil {
			return nil, fmt.Errorf("list active rollouts: %w", err)
		}

		for _, x := range rows {
			if x.spec.Owner != "" {
				continue
			}

			explained, err := Explain(ctx, q, x.name, r.clock.Now())
			if err != nil {
				return nil, fmt.Errorf("read rollout %s: %w", x.name, err)
			}
			out = append(out, explained)
		}
		return out, nil
	})
}

// Waits reports the rollouts that wait for a person.
func (r *Rollouts) Waits(ctx context.Context) (out []health.Condition, err error) {
	all, err := r.Unfinished(ctx)
	for _, x := range all {
		if c, waits := x.wait(r.clock.Now()); waits {
			out = append(out, c)
		}
	}
	return out, err
}

func (r Rollout) wait(now time.Time) (health.Condition, bool) {
	const resume = "csm rollout resume --reason ..."

	switch cluster, blocker := r.Spec.Cluster, r.Blocker(now); {
	case r.State == Paused:
		return rolloutPaused.On(cluster, "the rollout is paused until an operator resumes it: %s", r.Note).From(r.StateTime).Run(resume).
			Via(health.OpenCluster), true
	case r.State == Halted:
		return rolloutHalted.On(cluster, "the rollout has halted, and waits for an operator: %s", r.Note).From(r.StateTime).
			Fix("correct the cause, then run {}", resume).Via(health.OpenCluster), true
	case blocker != nil:
		return blocker.Advise(rolloutBlocked.On(cluster, "the rollout waits for an operator: %s", blocker.Message).From(r.lastProgress()),
			"csm rollout explain"), true
	}
	return health.Condition{}, false
}

// Advise gives a condition the reason's remedy, followed by the command that explains the wait.
func (r Reason) Advise(c health.Condition, explain string) health.Condition {
	if r.Remedy == "" {
		return c.Run(explain).Via(health.OpenCluster)
	}
	return c.Fix(r.Remedy+". For details, run {}", explain).Via(health.OpenCluster)
}
