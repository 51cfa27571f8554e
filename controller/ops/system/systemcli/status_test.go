package systemcli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestTheStatusIsNotHealthyAboveAnError(t *testing.T) {
	held := []api.Condition{{Type: "restore-held", Severity: health.Error}}
	plaintext := []api.Trouble{{First: api.Condition{Severity: health.Warning, Resource: "tenants/default/clusters/dev/nodes/n1"}}}

	for _, c := range []struct {
		status api.Status
		want   string
	}{
		{api.Status{State: "healthy", Conditions: []api.Condition{{Severity: health.Warning}}}, "healthy"},
		{api.Status{State: "healthy", Conditions: held}, "running, but needs attention"},
		{api.Status{State: "healthy", Nodes: []api.Trouble{{Severity: health.Error}}}, "running, but needs attention"},
		{api.Status{State: "healthy", Regions: []api.Region{{State: "read-only"}}}, "running, but needs attention"},
		{api.Status{State: "degraded", Nodes: plaintext}, "degraded because of the cluster dev, not the controllers"},
		{api.Status{State: "degraded", Nodes: plaintext, Conditions: held}, "degraded"},
		{api.Status{State: "no-quorum", Controller: "csm2", Conditions: held}, "unknown: csm2 reaches no quorum"},
	} {
		if got := systemStateText(c.status); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestOnlyASoundControlPlaneGetsOneLine(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*api.Status)
		want   bool
	}{
		"all is well":              {func(*api.Status) {}, true},
		"no backup":                {func(s *api.Status) { s.Conditions = []api.Condition{{Resource: "system"}} }, true},
		"no quorum":                {func(s *api.Status) { s.Quorum = false }, false},
		"no writes":                {func(s *api.Status) { s.Writes = "impossible" }, false},
		"a silent controller":      {func(s *api.Status) { s.Controllers[0].Reachable = false }, false},
		"a pending controller":     {func(s *api.Status) { s.Controllers[0].State = "pending" }, false},
		"a controller's condition": {func(s *api.Status) { s.Conditions = []api.Condition{{Resource: "system/controllers/csm1"}} }, false},
		"a region without a CA":    {func(s *api.Status) { s.Regions[0].State = "writing" }, false},
	} {
		st := api.Status{Quorum: true, Leader: "csm1", Writes: "possible", Regions: []api.Region{{State: "issuing"}},
			Controllers: []api.Controller{{State: "leader", Reachable: true}}}
		tt.change(&st)

		if got := isControlPlaneSound(st); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
