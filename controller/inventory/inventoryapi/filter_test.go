package inventoryapi

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

func TestARoleShowsOnlyThePlacesInItsScope(t *testing.T) {
	for scope, want := range map[string]int{"tenants/a": 3, "tenants/a/clusters/one": 1, "tenants/a/clusters/on": 0, "tenants/b": 0} {
		item := inventory.Item{Tenant: "a", SHA256: "ab", Owners: []string{"group:dba"}, Uses: []inventory.Use{
			{Resource: "tenants/a/clusters/one/nodes/n"}, {Resource: "tenants/a/clusters/two/nodes/n"}, {Resource: "tenants/a/scans/s"}}}
		visible := narrow(rest.Reach{scope}, &item)
		if visible != (want > 0) || len(item.Uses) != want || (item.Owners != nil) != (want == 3) {
			t.Errorf("%s: visible is %v: %+v", scope, visible, item)
		}
	}
}
