package rollout

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// keepRollouts is how many of a cluster's newest rollouts are never pruned. Estimates of duration use them.
const keepRollouts = 10

// PruneOne deletes the oldest rollout that ended more than fleetdb.HistoryKept ago, and returns 1 if there was one. It
// spares those whose name or owner is in needed. Call it only in Apply.
func PruneOne(a *state.Apply, needed []string) (int64, error) {
	old, err := state.Collect(a.Context(), a.Querier(), func(row state.Scanner) (r [2]string, err error) {
		err = row.Scan(&r[0], &r[1])
		return r, err
	}, `SELECT name, owner FROM rollouts r WHERE end_ms > 0 AND end_ms < ? AND created_ms <
		(SELECT created_ms FROM rollouts WHERE cluster = r.cluster ORDER BY created_ms DESC LIMIT 1 OFFSET ?)
		ORDER BY end_ms, name`, a.SteadyNow().Add(-fleetdb.HistoryKept).UnixMilli(), keepRollouts-1)
	i := slices.IndexFunc(old, func(r [2]string) bool { return !slices.Contains(needed, r[0]) && !slices.Contains(needed, r[1]) })
	if err != nil || i < 0 {
		return 0, err
	}
	name := old[i][0]
	for _, rows := range []string{"rollout_stores WHERE rollout", "rollout_waves WHERE rollout", "rollouts WHERE name"} {
		if _, err := a.Exec(`DELETE FROM `+rows+` = ?`, name); err != nil {
			return 0, err
		}
	}
	a.Touch(state.Deleted, name)
	return 1, nil
}
