package fleetapi

import (
	"context"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// conditions reports a rolled-back state, which is older than what agents have received from it. The conditions of
// nodes come from package fleet.
func (d Deps) conditions(context.Context) ([]health.Condition, error) {
	nodes := d.Fleet.NodesAhead()
	if len(nodes) == 0 {
		return nil, nil
	}
	var names []string
	for _, node := range nodes[:min(len(nodes), 3)] {
		names = append(names, resource.Short(node))
	}
	list := strings.Join(names, ", ")
	if more := len(nodes) - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return []health.Condition{{Type: "state-rolled-back", Severity: health.Error, Resource: "system",
		Message: "the state of the controllers went back, as after a disk snapshot was restored. Later changes are lost, " +
			"revocations included. Agents that have seen a later state are refused and renew nothing (" + list + ")",
		Remedy: "stop all controllers, then run `csm-controller recover --rolled-back` on one; read the runbook first"}}, nil
}
