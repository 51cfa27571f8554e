package systemca

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CheckIdle returns a fault while a system CA rotation runs. It guards operations that must not overlap with one.
// An automatic rotation does not count during the months in which it only waits for its retire.
func CheckIdle(ctx context.Context, q state.Querier, _ time.Time) error {
	var name string
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT name FROM system_rotations
		WHERE ended_ms = 0 AND NOT (actor = ? AND phase = ?)`, systemActor, string(phases.Reissued)).Scan(&name))
	if !found {
		return err
	}
	return fault.New(fault.Refused, "rotation-runs", "the rotation %s of the system CA has not ended", resource.Last(name)).
		Do("finish it or roll it back: `csm rotation status --system`")
}
