package agentapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// catchUp is how long a stream waits for a log entry that its agent has already seen. Even the leader may apply an
// entry later than the follower that sent it to the agent.
const catchUp = 10 * time.Second

// checkGeneration refuses an agent that has seen a newer target than the state has. Such an agent would ignore every
// target and renew nothing. A controller that is only lagging catches up first.
func (s *Server) checkGeneration(ctx context.Context, node string, highest uint64) error {
	if highest > s.Store.Applied() {
		if err := s.awaitIndex(ctx, highest); err != nil {
			return err
		}
	}
	ahead, err := s.Fleet.IsAhead(ctx, node, highest)
	if err != nil || !ahead {
		return err
	}
	f := fault.New(fault.Unavailable, "state-rolled-back",
		"the state of the controllers went back, as after a disk snapshot was restored: "+
			"%s has seen generation %d, which they have lost",
		resource.Short(node), highest).Do("run `csm doctor`, and follow docs/runbooks/state-rolled-back.md")
	s.rollbackLog.Do(func() { s.Logger.Error("refused an agent that has seen a later state", "node", node, "error", f) })
	return f
}

// awaitIndex returns nil when the index is applied here, or when a leader has confirmed that the log does not reach it.
func (s *Server) awaitIndex(ctx context.Context, index uint64) error {
	if err := s.Linearize(ctx); err != nil {
		return err
	}
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	defer s.Clock.AfterFunc(catchUp, cancel).Stop()
	if s.Store.WaitApplied(waiting, index) == nil {
		return nil
	}
	if ctx.Err() != nil {
		return fault.From(ctx.Err())
	}
	return s.Linearize(ctx)
}
