package bundle

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// MaxAnnounced keeps a hand-over below the resources that one command may touch. An open page shows further ones until it reloads.
const MaxAnnounced = 2000

// ForgetCluster deletes the records of a cluster's bundles, whose files keep their access. It returns their names, and runs in Apply.
func ForgetCluster(a *state.Apply, cluster string) ([]string, error) {
	names, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT name FROM bundles WHERE cluster = ? ORDER BY name`, cluster)
	if err != nil {
		return nil, fmt.Errorf("list the bundles of %s: %w", cluster, err)
	}

	for _, name := range names[:min(len(names), MaxAnnounced)] {
		a.Touch(state.Deleted, name)
	}
	if _, err := a.Exec(`DELETE FROM bundle_versions WHERE bundle IN (SELECT name FROM bundles WHERE cluster = ?)`, cluster); err != nil {
		return nil, err
	}
	_, err = a.Exec(`DELETE FROM bundles WHERE cluster = ?`, cluster)
	return names, err
}
