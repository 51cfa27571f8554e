package consensus

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// agreeFor is how long the clocks must agree after a step of the state clock, before the leader confirms it.
const agreeFor = 24 * time.Hour

// keepStateClock runs on the leader. It makes the state clock follow ours without other writes, and closes a gap in time.
func (n *Node) keepStateClock(ctx context.Context) {
	every := time.NewTicker(probeEvery)
	defer every.Stop()

	for {
		if err := n.tendStateClock(ctx); err != nil && ctx.Err() == nil {
			n.cfg.Logger.Warn("failed to update the clock of the state; will retry", "error", err)
		}

		select {
		case <-every.C:
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) tendStateClock(ctx context.Context) (err error) {
	now, agreed := n.cfg.Clock.Now(), agreeFor
	if last := n.disagreed.Load(); last != nil {
		agreed = time.Since(*last)
	}

	switch fit := n.unfit("") == nil; {
	case fit && n.store.NeedsStep(now):
		n.cfg.Logger.Warn("the time has jumped", "from", n.store.Now(), "to", now.UTC())
		_, err = n.Propose(ctx, state.Proposal{Command: &clusterv1.StepClock{}, Actor: "system"})
	case fit && mayConfirm(n.store.Gap(), now, agreed):
		err = state.ConfirmClock(ctx, n.store, n, "system", "the clocks have agreed for a day")
	}
	return err
}

// mayConfirm reports whether a gap has lasted long enough. agreed is how long no clock has differed: the wrong clocks may be the majority.
func mayConfirm(g state.Gap, now time.Time, agreed time.Duration) bool {
	return g.IsOpen() && now.Sub(g.Stepped) >= agreeFor && agreed >= agreeFor
}
