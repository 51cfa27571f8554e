package agentapi

import (
	"github.com/cassandra-security-manager/csm/controller/platform/supported"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Protocol is the newest version of the agents' protocol that this controller speaks.
const Protocol = 1

// checkRelease refuses an agent that this controller cannot serve. Only Join and Sync call it: a refused agent still renews its
// identity and ends its open move, so that a newer program can take over its folder.
func checkRelease(agent *agentv1.AgentFacts) error {
	if v := agent.GetProtocol(); v > Protocol {
		return fault.New(fault.Refused, "protocol-newer", "the agent speaks version %d of the protocol, this controller %d", v, Protocol).
			Do("update the controllers before the agents")
	}
	if supported.IsTooOld(agent.GetVersion()) {
		return fault.New(fault.Refused, "agent-too-old", "csm-agent %s is too old: upgrade it to %s or later", agent.GetVersion(), supported.Oldest).
			Do("install the new package on this node; Cassandra needs no restart")
	}
	return nil
}
