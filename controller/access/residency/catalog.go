// Package residency says what binding a tenant to regions protects, and what it does not.
//
// It owns no state: the keyring holds the bindings and enforces them. Its invariant is that every table of the
// replicated state is classified by its module, so that the list of what stays readable everywhere is complete.
package residency

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// Data is one kind of a tenant's data.
type Data struct {
	What   string   `json:"what" example:"Clusters and nodes: names, addresses and health"`
	Tables []string `json:"tables" doc:"tables of the replicated state that hold it"`
}

// Catalog returns what only controllers in a bound tenant's regions can read, and what every controller, snapshot and backup holds in
// readable form.
func Catalog(modules []state.Module) (protected, readable []Data) {
	for _, m := range modules {
		for _, d := range m.TenantData {
			if d.Protected != "" {
				protected = append(protected, Data{d.Protected, d.TableNames()})
			}
			if d.Readable != "" {
				readable = append(readable, Data{d.Readable, d.TableNames()})
			}
		}
	}
	return protected, readable
}
