package rollout_test

import (
	"slices"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestOldRolloutsArePrunedExceptTheNewestTenAndThoseInUse(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2", "r3")
	var names []string
	for range 13 {
		name := w.start(w.spec())
		w.nodes[0].must(w.rollouts.Set(ctx, name, rollout.AbortIt, "test", ann))
		w.tick()
		names = append(names, name)
		w.log.Clock.Advance(time.Second)
	}
	pruned := func() (gone []string) {
		for rows := uint32(1); rows > 0; {
			r, err := state.Reply[*clusterv1.PrunedHistory](ctx, w.log,
				state.Proposal{Command: &clusterv1.PruneHistory{}, Actor: ann, Reason: names[1]})
			w.nodes[0].must(err)
			rows = r.Rows
		}
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			_, err := w.rollouts.Get(ctx, name)
			return err == nil
		})
	}
	if gone := pruned(); len(gone) > 0 {
		t.Errorf("recent rollouts were pruned: %v", gone)
	}
	w.log.Clock = clockwork.NewFakeClockAt(w.log.Clock.Now().Add(fleetdb.HistoryKept + time.Hour))
	if gone := pruned(); !slices.Equal(gone, []string{names[0], names[2]}) {
		t.Errorf("pruned %v of %v", gone, names)
	}
}
