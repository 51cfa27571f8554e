package systemcli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestTheStatusIsNotHealthyAboveAnError(t *testing.T) {
	held := []api.Condition{{Type: "restore-held", Severity: health.Error}}

	for _, c := range []struct {
		status api.Status
		want   string
	}{
		{api.Status{State: "healthy", Conditions: []api.Condition{{Severity: health.Warning}}}, "healthy"},
		{api.Status{State: "healthy", Conditions: held}, "running, but needs attention"},
		{api.Status{State: "healthy", Nodes: []api.Trouble{{Severity: health.Error}}}, "running, but needs attention"},
		{api.Status{State: "healthy", Regions: []api.Region{{State: "read-only"}}}, "running, but needs attention"},
		{api.Status{State: "no-quorum", Controller: "csm2", Conditions: held}, "unknown: csm2 reaches no quorum"},
	} {
		if got := systemStateText(c.status); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
