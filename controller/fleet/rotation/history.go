package rotation

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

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
