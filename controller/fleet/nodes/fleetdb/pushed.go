package fleetdb

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// PushedNodes returns the nodes of a cluster that are push targets. Their agents run only while there is work, so it is
// normal for them to be disconnected.
func PushedNodes(ctx context.Context, q state.Querier, cluster string) (map[string]bool, error) {
	nodes, err := state.Collect(ctx, q, state.Text, `SELECT node FROM push_targets WHERE cluster = ? ORDER BY node`, cluster)
	pushed := make(map[string]bool, len(nodes))
	for _, n := range nodes {
		pushed[n] = true
	}
	return pushed, err
}

// ForgetPush deletes the push target of a node, or the push settings and targets of a cluster.
func ForgetPush(a *state.Apply, name string) error {
	if _, err := a.Exec(`DELETE FROM push_targets WHERE node = ?1 OR cluster = ?1`, name); err != nil {
		return err
	}
	_, err := a.Exec(`DELETE FROM push_settings WHERE cluster = ?`, name)
	return err
}
