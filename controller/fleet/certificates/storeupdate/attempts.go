package storeupdate

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// After MaxFailures within failureWindow, a store gets no more claims until an operator requests a renewal.
const (
	MaxFailures   = 5
	failureWindow = 24 * time.Hour
)

// checkFailureBudget refuses a store that keeps failing at the same generation. Moves that were refused before any write do not
// count, because the limit on issued certificates bounds those.
func checkFailureBudget(a *state.Apply, n fleetdb.Node, s fleetdb.Store) error {
	failed, err := CountFailures(a.Context(), a.Querier(), n.Name, s.Store, s.Generation, a.Now)
	if err != nil || failed < MaxFailures {
		return err
	}
	return fault.New(fault.Exhausted, "gave-up", "store %s of %s failed %d times in a day at generation %d", s.Store,
		resource.Short(n.Name), failed, s.Generation).
		Do("see why with `csm node get %s`, put it right, then `csm node renew %s`", resource.Short(n.Name), resource.Short(n.Name))
}

// CountFailures counts the failed and rolled back moves of a store at one generation in the last day.
func CountFailures(ctx context.Context, q state.Querier, node, store string, generation uint64, now time.Time) (failed int, err error) {
	err = q.QueryRowContext(ctx, `SELECT count(*) FROM moves
		WHERE node = ? AND store = ? AND generation = ? AND state = ? AND outcome IN (?,?) AND closed_ms > ?`,
		node, store, generation, fleetdb.MoveClosed, agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, agentv1.MoveOutcome_MOVE_OUTCOME_FAILED,
		now.Add(-failureWindow).UnixMilli()).Scan(&failed)
	return failed, err
}
