package migration

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// AbortRestored ends the cluster's migration. Its pass may be behind the nodes, so continuing could turn plaintext back on.
// A new plan starts from the settings that the nodes have. Call it only in Apply.
func AbortRestored(a *state.Apply, cluster, note string) error {
	runs, err := readRuns(a.Context(), a.Querier(), `cluster = ? AND end_ms = 0`, cluster)
	if err != nil || len(runs) == 0 {
		return err
	}
	r := runs[0]
	r.setState(Aborted, note, a.Now)
	a.Touch(state.Updated, r.name)
	return r.write(a)
}
