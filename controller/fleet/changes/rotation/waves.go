package rotation

import (
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
)

// Rollouts implements Waves with package rollout and its defaults for each kind.
type Rollouts struct{}

var _ Waves = Rollouts{}

// Plan decides on a rollout that belongs to the rotation.
func (Rollouts) Plan(in *state.Deciding, s rollout.Spec, raised []storeupdate.Request) (*resultsv1.RolloutStart, error) {
	return rollout.DecideStart(in, s, raised)
}

// Begin stores that rollout.
func (Rollouts) Begin(a *state.Apply, start *resultsv1.RolloutStart) error {
	return rollout.Begin(a, start)
}

// Set pauses, resumes or aborts a rollout. It does nothing if the rollout has ended or is aborting.
func (Rollouts) Set(a *state.Apply, name, verb, reason string) error {
	r, err := rollout.Get(a.Context(), a.Querier(), name, a.Now)
	if err != nil || !r.Live() || r.State == rollout.Aborting || verb == "pause" && r.State != rollout.Running {
		return err
	}
	return rollout.SetState(a, name, verb, reason)
}

// Excuse tells a rollout which members are set aside.
func (Rollouts) Excuse(a *state.Apply, name string, members []string) error {
	return rollout.SetExcused(a, name, members)
}

// Waive tells a rollout which waits are given up.
func (Rollouts) Waive(a *state.Apply, name string, waivers []string) error {
	return rollout.SetWaived(a, name, waivers)
}

// SetBake changes the pause between the waves of a rollout.
func (Rollouts) SetBake(a *state.Apply, name string, bake time.Duration) error {
	return rollout.SetBake(a, name, bake)
}

// Holds reports whether a rollout is moving a store or will move it.
func (Rollouts) Holds(ctx context.Context, q state.Querier, cluster, node, store string) (bool, error) {
	return rollout.ControlsStore(ctx, q, cluster, node, store)
}

// Status returns the state of a rollout, with its note and up to three reasons why it waits.
func (Rollouts) Status(ctx context.Context, q state.Querier, name string, now time.Time) (Rollout, error) {
	r, err := rollout.Get(ctx, q, name, now)
	if err != nil {
		return Rollout{}, err
	}
	var words []string
	if r.Note != "" {
		words = append(words, r.Note)
	}
	if len(r.Awaits) > 0 {
		words = append(words, rollout.Describe(r.Awaits))
	}
	return Rollout{Name: name, State: r.State, Detail: strings.Join(words, "; ")}, nil
}

// PruneRollouts is the archive.Pruner of old rollouts. It keeps each rotation's last rollout, and all those of a
// rotation that has not ended.
func PruneRollouts(a *state.Apply) (int64, error) {
	needed, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT rollout FROM rotations WHERE rollout <> ''
		UNION SELECT name FROM rotations WHERE ended_ms = 0 ORDER BY 1`)
	if err != nil {
		return 0, err
	}
	return rollout.PruneOne(a, needed)
}
