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
func (lc *linkCloser) checkDrain(ctx context.Context, request uint64) {
	p, ok := lc.internode()
	if !ok || !lc.mayAskCutter() {
		lc.drain = nil
		return
	}
	if c := lc.drain; c != nil && c.pid == p.PID && c.request == request {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, drainCheckFor)
	defer cancel()
	lc.drain = &drainCheck{pid: p.PID, request: request, err: lc.o.Cutter.Drainable(ctx, lc.o.Instance.Config)}

	// Another node, or this agent before a restart, may just have closed connections.
	lc.settled = lc.o.Clock.Now()
}

// mustReset is true only after a clear answer: a helper that failed to answer is no reason to lose messages.
func (c *drainCheck) mustReset() bool { return c != nil && links.IsUndrainable(c.err) }

// addDrainFacts reports how the agent would close connections.
func (lc *linkCloser) addDrainFacts(f *agentv1.LinkFacts) {
	c := lc.drain
	f.Drains = c != nil && c.err == nil
	if c.mustReset() && lc.inst != nil {
		f.Undrainable = clip.Bytes(fault.From(c.err).Message, 500)
		f.SpacingMs = uint32(lc.inst.RequestTimeout.Milliseconds())
	}
}

func (lc *linkCloser) mayAskCutter() bool {
	switch {
	case lc.o.Cutter == nil:
		return false
	case lc.mode() != agentv1.Mode_MODE_MANAGE: // an agent that only observes starts no privileged helper
		return false
	}
	return lc.presence.Normal()
}
