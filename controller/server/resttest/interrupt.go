package resttest

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// LoseAnswer makes the nth command from now take effect but lose its answer, as if the leader were killed at that
// moment.
func (w *World) LoseAnswer(n int) { w.Quorum.untilLoss.Store(int64(n)) }

// Propose applies a command through World.Log.
func (q *Quorum) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	if !state.OnlyTries(ctx) {
		q.learnMissed()
	}
	res, err := q.world.Log.Propose(ctx, p)
	if q.untilLoss.Add(-1) == 0 {
		return state.Result{}, fault.New(fault.Unknown, "outcome-unknown", "the leader was lost while it had the write")
	}
	return res, err
}
