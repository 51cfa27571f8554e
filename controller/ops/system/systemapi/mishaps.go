package systemapi

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// movedConditions name the controllers that advertise another address than the members table has.
func movedConditions(members []consensus.MemberStatus) (out []fleet.Condition) {
	for _, m := range members {
		if m.RecordedAddress == "" {
			continue
		}
		out = append(out, fleet.Condition{Type: "controller-moved", Severity: "warning", Resource: resource.Controller(m.Name),
			Message: fmt.Sprintf("%s has advertise %s, but the controllers have recorded it at %s",
				m.Name, m.Address, m.RecordedAddress),
			Remedy: fmt.Sprintf("if this lasts a minute, check that the other controllers reach %s and that nothing answers at %s",
				m.Address, m.RecordedAddress)})
	}
	return out
}

// rollbackConditions report that the state is older than what agents received from it.
func (s *api) rollbackConditions() []fleet.Condition {
	nodes := s.Fleet.NodesAhead()
	if len(nodes) == 0 {
		return nil
	}
	var names []string
	for _, node := range nodes[:min(len(nodes), 3)] {
		names = append(names, resource.Short(node))
	}
	who := strings.Join(names, ", ")
	if more := len(nodes) - len(names); more > 0 {
		who += fmt.Sprintf(" and %d more", more)
	}
	return []fleet.Condition{{Type: "state-rolled-back", Severity: "error", Resource: "system",
		Message: "the state of the controllers went back, as after a disk snapshot was restored. Later changes are lost, " +
			"revocations included. Agents that have seen a later state are refused and renew nothing (" + who + ")",
		Remedy: "stop all controllers, then run `csm-controller recover --rolled-back` on one; read the runbook first"}}
}
