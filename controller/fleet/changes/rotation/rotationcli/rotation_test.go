package rotationcli

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestAPlanDoesNotGrowWithItsClients(t *testing.T) {
	planWith := func(clients int) string {
		return describePlan(api.RotationPlan{Clients: make([]api.PlanClient, clients),
			Relaxed: []api.Relaxation{{Code: "seen", Who: make([]string, clients)}}})
	}

	few, many := planWith(maxPlanClients+1), planWith(300)
	if got, want := strings.Count(many, "\n"), strings.Count(few, "\n"); got != want {
		t.Errorf("got %d lines, want %d", got, want)
	}
	if !strings.Contains(many, "and 295 more") {
		t.Errorf("the plan does not count the clients that it leaves out:\n%s", many)
	}
}
