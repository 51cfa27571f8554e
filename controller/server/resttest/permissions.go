package resttest

import (
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Permissions returns the permissions that the features declare, one in each key.
func (w *World) Permissions() rest.Permissions {
	all := rest.Permissions{}
	for _, f := range w.features {
		for names, roles := range f.Permissions {
			for name := range strings.FieldsSeq(names) {
				all[name] = roles
			}
		}
	}
	return all
}
