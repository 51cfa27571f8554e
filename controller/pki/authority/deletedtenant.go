package authority

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// retireTenant retires the authorities and issuers of a tenant that is being deleted. Their rows stay, because another
// tenant may hold the same CA, and its revocation lists must keep the entries of these issuers.
func retireTenant(a *state.Apply, tenant string) error {
	names, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT name FROM authorities WHERE tenant = ? ORDER BY name`, tenant)
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, err := a.Exec(`UPDATE authorities SET state = ?, revision = ? WHERE name = ?`, Retired, a.Index, name); err != nil {
			return err
		}
		if _, err := a.Exec(`UPDATE issuers SET state = ?, revision = ? WHERE authority = ?`, Retired, a.Index, name); err != nil {
			return err
		}
		a.Touch(state.Updated, name)
	}
	return nil
}
