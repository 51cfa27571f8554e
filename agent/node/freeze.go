package node

import (
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// halted returns an error if a suspension, a lowered mode or a freeze forbids changes. The installer calls it before
// each change, so these stop a running move as a HOLD file does.
func (sh *shared) halted() error {
	sh.mu.Lock()
	f, suspended := decide.InForce(sh.frozenBy, sh.nowLocked()), sh.suspended
	sh.mu.Unlock()
	if suspended != "" {
		return fault.New(fault.Refused, "suspended", "the controllers suspended this agent: %s", suspended).
			Do("see `csm node get`; then `csm node resume`")
	}
	if m := sh.mode(); m != agentv1.Mode_MODE_MANAGE {
		return fault.New(fault.Refused, "mode-lowered", "the mode in agent.yaml is %s now", decide.ModeWord(m)).
			Do("write mode: manage and restart csm-agent when it may act again")
	}
	if f == nil {
		return nil
	}
	return fault.New(fault.Refused, "frozen", "%s", decide.FreezeWords(f)).
		Do("`csm status` shows the freeze; there is nothing to do on the node")
}

// mode returns the lower of the mode at startup and the current mode in agent.yaml. Raising it needs a restart.
func (sh *shared) mode() agentv1.Mode {
	m := sh.o.Config.AgentMode()
	if sh.o.Mode != nil {
		m = min(m, sh.o.Mode())
	}
	return m
}
