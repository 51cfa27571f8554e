package node

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/agent/links"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// drainCheckFor bounds the helper's answer.
const drainCheckFor = 10 * time.Second

// drainCheck is the helper's answer to whether it can drain connections.
type drainCheck struct {
	// pid and request are Cassandra's process and the cycle request at the time of the answer.
	pid     int
	request uint64
	err     error
}

// checkDrain asks the helper once for each start of Cassandra, so that a plan can warn of resets, and again for each request.
func (n *Node) checkDrain(ctx context.Context, request uint64) {
	p, ok := n.internode()
	if !ok || !n.mayAskCutter() {
		n.links.drain = nil
		return
	}
	if c := n.links.drain; c != nil && c.pid == p.PID && c.request == request {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, drainCheckFor)
	defer cancel()
	n.links.drain = &drainCheck{pid: p.PID, request: request, err: n.o.Cutter.Drainable(ctx, n.o.Instance.Config)}

	// Another node, or this agent before a restart, may just have closed connections.
	n.links.settled = n.o.Clock.Now()
}

// mustReset is true only after a clear answer: a helper that failed to answer is no reason to lose messages.
func (c *drainCheck) mustReset() bool { return c != nil && links.IsUndrainable(c.err) }

// addDrainFacts reports how the agent would close connections.
func (n *Node) addDrainFacts(f *agentv1.LinkFacts) {
	c := n.links.drain
	f.Drains = c != nil && c.err == nil
	if c.mustReset() && n.inst != nil {
		f.Undrainable = clip.Bytes(fault.From(c.err).Message, 500)
		f.SpacingMs = uint32(n.inst.RequestTimeout.Milliseconds())
	}
}

func (n *Node) mayAskCutter() bool {
	switch {
	case n.o.Cutter == nil:
		return false
	case n.mode() != agentv1.Mode_MODE_MANAGE: // an agent that only observes starts no privileged helper
		return false
	}
	return n.presence.Normal()
}
