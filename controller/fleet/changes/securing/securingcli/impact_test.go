package securingcli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestTheImpactNamesTheNodesThatNeedHands(t *testing.T) {
	changes := []api.KeyChange{{}}
	pass := api.PlannedPass{Nodes: []api.PlannedNode{
		{Node: "nodes/n1", Changes: changes},
		{Node: "nodes/n2", Changes: changes, ManageYaml: true},
		{Node: "nodes/n3", Changes: changes, ManageYaml: true, Hook: true},
	}}
	p := api.MigrationPlan{Impact: &api.PlanImpact{Restarts: "6"}, Secure: &api.SecurePlan{}, Passes: []api.PlannedPass{pass, pass}}

	if got, want := namedImpact(p).Restarts, "6; you edit n1; you restart n1, n2"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
