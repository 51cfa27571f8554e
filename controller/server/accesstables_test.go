package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// decideNoAccess are the tables of the modules about access whose rows admit no request.
var decideNoAccess = map[string]string{
	"holder_logins":       "it holds the times of use",
	"tenant_issue_counts": "Apply checks the quota",
	"login_links":         "only a login reads it, which catches up first",
	"login_moved_factors": "only a login reads it, which catches up first",
	"credential_origins":  "only the end of a person reads it, in Apply",
	"credential_makers":   "only the decision of an approval reads it, in Apply",
}

func tablesOf(m state.Module) []string {
	tables := strings.Fields(m.SystemTables)
	for _, d := range m.TenantData {
		tables = append(tables, d.TableNames()...)
	}
	return tables
}

func TestEachTableAboutAccessOutdatesAuthorizations(t *testing.T) {
	for _, m := range Modules() {
		listed, own := strings.Fields(m.AccessTables), tablesOf(m)
		if len(listed) == 0 {
			continue
		}

		for _, table := range listed {
			if !slices.Contains(own, table) {
				t.Errorf("module %s has no table %s", m.Name, table)
			}
		}
		for _, table := range own {
			if _, exempt := decideNoAccess[table]; exempt == slices.Contains(listed, table) {
				t.Errorf("table %s must be in either AccessTables of module %s or decideNoAccess", table, m.Name)
			}
		}
	}
}
