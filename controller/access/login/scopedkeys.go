package login

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// DeleteScopedAPIKeys deletes the API keys that are limited to a scope, and calls forget with the subject of each.
func DeleteScopedAPIKeys(a *state.Apply, scope string, forget func(*state.Apply, string) error) error {
	ids, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT id FROM login_api_keys WHERE scope = ? ORDER BY id`, scope)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if _, err := (Hooks{Forget: forget}).deleteAPIKey(a, &clusterv1.DeleteAPIKey{Id: id}); err != nil {
			return err
		}
	}
	return nil
}
