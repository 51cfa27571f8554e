package node

import (
	"net/netip"

	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// RelayTask implements connection.Handler.
func (st *streamHandler) RelayTask(t *agentv1.RelayTask) { st.relay.Ask(t.Task) }

// relayPort returns the node's CQL port if the agent may relay to it. A freeze does not forbid that: the controllers then only read.
func (sh *shared) relayPort() (port netip.AddrPort, err error) {
	sh.mu.Lock()
	inst, isAsked, isSuspended := sh.lastInst, sh.target.GetMigration().GetRelay(), sh.suspended != ""
	sh.mu.Unlock()

	var why string
	switch _, isHeld := install.Held(sh.o.Config.HoldFile); {
	case !isAsked:
		why = "no migration needs its relay"
	case isSuspended:
		why = "it is suspended"
	case sh.mode() != agentv1.Mode_MODE_MANAGE:
		why = "it is not in mode manage"
	case isHeld:
		why = "its HOLD file stops all changes"
	case sh.o.Instance.CQL.Off:
		why = "cql.off is set in agent.yaml"
	case inst == nil:
		why = "it cannot read cassandra.yaml"
	default:
		return netip.AddrPortFrom(inst.CQLPort().Address, inst.CQLPort().Port), nil
	}
	return port, fault.New(fault.Refused, "relay-refused", "%s", why)
}
