package rules

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// announceDeletion tells watches and the audit log which templates and policies are deleted with a tenant.
func announceDeletion(a *state.Apply, tenant string) error {
	names, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (string, error) {
		var kind Kind
		var name string
		err := r.Scan(&kind, &name)
		return kind.Resource(tenant, name), err
	}, `SELECT kind, name FROM rules WHERE tenant = ? AND version = 1 ORDER BY kind, name`, tenant)
	for _, name := range names {
		a.Touch(state.Deleted, name)
	}
	return err
}
