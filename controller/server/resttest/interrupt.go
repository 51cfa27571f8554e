package resttest

import (
	"context"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// LoseAnswer makes the nth command from now take effect but lose its answer, as if the leader were killed at that
// moment.
func (w *World) LoseAnswer(n int) { w.untilLoss.Store(int64(n)) }

type losingLog struct {
	state.Log
	left *atomic.Int64
}

func (l losingLog) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	res, err := l.Log.Propose(ctx, p)
	if l.left.Add(-1) == 0 {
		return state.Result{}, fault.New(fault.Unknown, "outcome-unknown", "the leader was lost while it had the write")
	}
	return res, err
}
