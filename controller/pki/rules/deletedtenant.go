package rules

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// DeleteTenant deletes all versions of the templates and policies of a tenant that is being deleted.
func DeleteTenant(a *state.Apply, tenant string) error {
	names, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (string, error) {
		var kind Kind
		var name string
		err := r.Scan(&kind, &name)
		return kind.Resource(tenant, name), err
	}, `SELECT kind, name FROM rules WHERE tenant = ? AND version = 1 ORDER BY kind, name`, tenant)
	if err != nil {
		return err
	}
	for _, name := range names {
		a.Touch(state.Deleted, name)
	}
	if _, err := a.Exec(`DELETE FROM rules WHERE tenant = ?`, tenant); err != nil {
		return err
	}
	_, err = a.Exec(`DELETE FROM rulebooks WHERE tenant = ?`, tenant)
	return err
}
