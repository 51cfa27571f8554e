package consensus

import (
	"context"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func (b *box) markAuthorizedAt(index uint64) error {
	_, err := b.node.Propose(context.Background(),
		state.Proposal{Actor: "tester", Timeout: patience, Command: &clusterv1.Marker{}, AuthorizedAt: index})
	return err
}

func TestTheLeaderRefusesACommandThatWasAuthorizedBeforeAccessChanged(t *testing.T) {
	w := newWorld(t)
	w.tokensAreAccess = true
	w.cluster("a", "b", "c")
	follower := w.follower()
	follower.mustWrite("first")
	follower.reads(w.leader())

	seen := follower.store.Applied()
	for range 2 { // the first marker changes no access
		if err := follower.markAuthorizedAt(seen); err != nil {
			t.Fatalf("without a change of access: %v", err)
		}
	}

	old := w.leader()
	old.mustWrite("second")
	wantReason(t, follower.markAuthorizedAt(seen), fault.Unavailable, state.AccessOutdated)

	old.kill()
	w.leader()
	wantReason(t, follower.markAuthorizedAt(seen), fault.Unavailable, state.AccessOutdated)
}

func TestLinearizeLeavesItsCallerTimeForAnotherController(t *testing.T) {
	w := newWorld(t)
	all := w.cluster("a", "b", "c")
	all[1].kill()
	all[2].kill()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	wantReason(t, all[0].node.Linearize(ctx), fault.Unavailable, "no-quorum")
	if ctx.Err() != nil {
		t.Error("Linearize waited until its caller's deadline")
	}
}
