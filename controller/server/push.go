package server

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/push/pushapi"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

func (s Services) push() feature.Feature {
	p := &push.Pusher{Env: s.Env, Config: s.Config.Push, Keyring: s.Keyring, Joining: s.Joining, Port: s.PushPort,
		Pin: s.SystemCA.Pin, Controllers: s.AgentAddresses}
	if s.Vault != nil { // a nil client in the interface would not be nil
		p.Vault = s.Vault
	}
	return pushapi.Feature(p)
}

// agentAddresses returns the agent ports of all controllers, sorted.
func (s *Server) agentAddresses() []string {
	all := []string{s.cfg.AgentsAddress()}
	for _, d := range s.dom.Node.Doors() {
		all = append(all, d.Address)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
