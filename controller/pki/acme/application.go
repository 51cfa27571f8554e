package acme

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// ForgetApplication deletes the binding keys and accounts of an application. It runs in the command that deletes the application.
func ForgetApplication(a *state.Apply, application string) error {
	keys, err := state.Collect(a.Context(), a.Querier(), scanKey, selectKey+`application = ? ORDER BY directory, id`, application)
	if err != nil {
		return err
	}
	for _, k := range keys {
		if _, err := deleteKey(a, &clusterv1.DeleteAcmeKey{Directory: k.Directory, Id: k.ID}); err != nil {
			return err
		}
	}
	accounts, err := state.Collect(a.Context(), a.Querier(), scanAccount, selectAccount+`application = ? ORDER BY id`, application)
	if err != nil {
		return err
	}
	for _, c := range accounts {
		if _, err := deleteAccount(a, &clusterv1.DeleteAcmeAccount{Directory: c.Directory, Id: c.ID}); err != nil {
			return err
		}
	}
	return nil
}
