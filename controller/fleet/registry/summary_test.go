package registry

import (
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
)

func TestTroublesCountNodesAndNotConditions(t *testing.T) {
	t.Parallel()
	twice := Condition{Type: "leaf-expires", Severity: "warning"}
	bad := Condition{Type: "store-failed", Severity: "error"}
	later := Condition{Type: "leaf-expires", Severity: "warning", Message: "of the second node"}
	sum := troubleSum{}
	sum.add("tenants/t/clusters/a/nodes/2", []Condition{later})
	sum.add("tenants/t/clusters/a/nodes/1", []Condition{twice, twice})
	sum.add("tenants/t/clusters/b/nodes/1", []Condition{bad, {Severity: "info"}})
	got := sum.list()
	want := []Trouble{{Cluster: "tenants/t/clusters/b", Type: "store-failed", Severity: "error", Nodes: 1, First: bad},
		{Cluster: "tenants/t/clusters/a", Type: "leaf-expires", Severity: "warning", Nodes: 2, First: twice}}
	if !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestOnlyExpectedAgentsCountForAnUpgrade(t *testing.T) {
	t.Parallel()
	var active Node
	active.Agent.Version = "v1.0.0"
	revoked, released := active, active
	revoked.State, released.lifecycle.Released = fleetdb.Revoked, 1
	version := func(n Node) string { return verdictOf(n, time.Time{}).version }
	if version(active) != "v1.0.0" || version(revoked) != "" || version(released) != "" {
		t.Errorf("active %q, revoked %q, released %q", version(active), version(revoked), version(released))
	}
}
