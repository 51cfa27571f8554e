package fleetapi

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

var stateRolledBack = health.Define(health.Kind{Type: "state-rolled-back", Scope: health.System,
	Severity: health.Error, Check: health.CheckControllers, Runbook: "state-rolled-back", Observer: health.Witness,
	Doc: "Agents have seen a later state than the controllers have."})

// conditions reports a rolled-back state, which is older than what agents have received from it. The conditions of
// nodes come from package registry.
func (d Deps) conditions(context.Context) ([]health.Condition, error) {
	nodes := d.Fleet.NodesAhead()
	if len(nodes) == 0 {
		return nil, nil
	}
	var names []string
	for _, node := range nodes[:min(len(nodes), 3)] {
		names = append(names, resource.Short(node))
	}
	list := strings.Join(names, ", ") + few.AndMore(len(nodes)-len(names))
	return []health.Condition{stateRolledBack.On("system",
		"the state of the controllers went back, as after a disk snapshot was restored. Later changes are lost, "+
			"revocations included. Agents that have seen a later state are refused and renew nothing (%s)", list).
		Fix("stop all controllers, then run {} on one; read the runbook first", "csm-controller recover --rolled-back")}, nil
}
