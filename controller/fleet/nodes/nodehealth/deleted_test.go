package nodehealth

import (
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestADeletedStoreIsACondition(t *testing.T) {
	n := Facts{Name: "tenants/default/clusters/prod/nodes/n1", State: "active",
		Findings: []Finding{{Code: "store-deleted", Severity: health.Warning, Message: "another program keeps deleting store node"}}}

	got := n.Conditions(time.Unix(2e9, 0))
	if !slices.ContainsFunc(got, func(c health.Condition) bool { return c.Type == "store-deleted" }) {
		t.Errorf("got %v, want store-deleted among them", got)
	}
}
