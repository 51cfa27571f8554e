package nodehealth

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestAnAgentsFindingGetsAnOperationByItsCode(t *testing.T) {
	t.Parallel()
	const cluster = "tenants/default/clusters/prod"
	for _, test := range []struct {
		code                string
		inPod               bool
		operation, resource string
	}{
		{"cql-plaintext", false, "secureMigration", cluster},
		{"name-not-certified", false, "setNodeNames", cluster + "/nodes/-"},
		{"name-not-certified", true, "renewNode", cluster + "/nodes/n1"},
		{"queries-fail", false, "getDatabase", cluster},
	} {
		n := wellNode()
		n.InPod, n.Findings = test.inPod, []Finding{{Code: test.code, Severity: health.Error}}

		got := n.Conditions(judged)[0].Command
		if got == nil || got.Operation != test.operation || got.Resource != test.resource {
			t.Errorf("%s: got the command %+v, want %s on %s", test.code, got, test.operation, test.resource)
		}
	}
}

func TestAFrozenNodesObstacleNamesTheScopeOfTheFreeze(t *testing.T) {
	t.Parallel()
	n := wellNode()
	n.Frozen = &ActiveFreeze{Scope: "tenants/default"}

	got := n.Obstacles()[0].Command
	if got == nil || got.Operation != "unfreezeTenant" || got.Resource != n.Frozen.Scope {
		t.Errorf("got the command %+v, want unfreezeTenant on %s", got, n.Frozen.Scope)
	}
}
