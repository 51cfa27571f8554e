package consensus

import (
	"context"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// appendDecided appends a stamped command with this leader's decision; see state.HandleDecided.
func (n *Node) appendDecided(ctx context.Context, e *clusterv1.Envelope, deadline time.Time) attempt {
	done := make(chan attempt, 1)
	if failure, ok := n.decideAndEnqueue(ctx, e, deadline, done); !ok {
		return failure
	}

	select {
	case a := <-done:
		return a
	case <-ctx.Done():
		return missed(unknown, "timeout", "the log did not take it in time")
	}
}

// decideAndEnqueue waits until all earlier writes are applied, and keeps later ones out until this one has its place in the log.
func (n *Node) decideAndEnqueue(ctx context.Context, e *clusterv1.Envelope, deadline time.Time, done chan<- attempt) (_ attempt, ok bool) {
	n.gather.Flush() // its batch would wait for the writers that are kept out
	if err := n.appending.Acquire(ctx, MaxInFlight); err != nil {
		return missed(notApplied, "overloaded", "earlier writes still wait at the leader"), false
	}
	held := int64(MaxInFlight)
	defer func() { n.appending.Release(held) }()

	if err := n.store.Decide(ctx, e, n.raft.LastIndex()+1); err != nil {
		return attempt{class: refused, why: fault.Wrap(err, fault.Internal, "internal", "%s failed; nothing was done", e.Kind)}, false
	}
	data, err := stamped(e)
	if err != nil {
		return attempt{class: refused, why: fault.Wrap(err, fault.Invalid, "bad-envelope", "the command cannot be encoded")}, false
	}

	// Like every write, it keeps a share until it is applied, so that the next decision waits for it.
	const share = 512
	future := n.raft.Apply(data, max(time.Until(deadline), time.Millisecond))
	held -= share
	go func() {
		var response any
		err := future.Error()
		if err == nil {
			response = future.Response()
		}
		n.appending.Release(share)
		done <- attemptOf(response, err)
	}()
	return attempt{}, true
}
