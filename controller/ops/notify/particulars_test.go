package notify

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

func TestAMessageCountsTheResourcesOfABulkAction(t *testing.T) {
	e := events.Event{OnBehalfOf: "user:ada", Touched: []string{"MODIFIED system/access", "MODIFIED system/ledger",
		"ADDED tenants/a/findings/1", "MODIFIED tenants/a/findings/1", "ADDED tenants/a/findings/2"}}
	m := withParticulars(sender.Message{Summary: "opened"}, e)
	if m.Summary != "opened (on behalf of user:ada; 2 findings in all)" || len(m.Items) != 2 || len(m.Touched) != 5 {
		t.Errorf("%+v", m)
	}
}
