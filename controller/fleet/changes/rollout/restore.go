package rollout

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// AbortRestored ends the cluster's rollout at once, and withdraws its requests. An ordinary abort would wait for outcomes
// that were reported in the lost period. Call it only in Apply, after the claims have lapsed.
func AbortRestored(a *state.Apply, cluster, note string) error {
	r, err := liveRow(a.Context(), a.Querier(), cluster)
	if err != nil || r == nil {
		return err
	}
	if err := withdrawUnclaimed(a, r); err != nil {
		return err
	}
	return setState(a, r, Aborted, note)
}
