package rotation_test

import (
	"context"
	"runtime"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// bytesPerMove rotates a ring, and returns for each phase the median of the bytes that a move and the leader's next
// look allocate. Every row that is read and every node that is weighed adds to them.
func bytesPerMove(t *testing.T, size int) map[phases.Phase]uint64 {
	w := newWorldWith(statetest.Measured{TB: t}, 0, "", rotation.Rollouts{})
	w.racks = 3
	w.grow(size)
	all := map[phases.Phase][]uint64{}
	w.rotate(w.start(young), func(phase phases.Phase, m *member) error {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := m.move()
		w.tick()
		runtime.ReadMemStats(&after)
		all[phase] = append(all[phase], after.TotalAlloc-before.TotalAlloc)
		return err
	})
	medians := map[phases.Phase]uint64{}
	for phase, bytes := range all {
		slices.Sort(bytes)
		medians[phase] = bytes[len(bytes)/2]
	}
	return medians
}

func TestTheWavesOfALargeRingAreWider(t *testing.T) {
	rotation.MoveOneIn(t, 1)
	w := emptyWorld(statetest.Measured{TB: t}, statetest.New, "", rotation.Rollouts{}, algorithm.P384)
	w.racks, w.keyspaces = 3, shopWith(3)
	w.grow(18)
	r := w.start(young)
	widthIn := func(phase phases.Phase) int {
		for range 20 {
			w.tick()
			if r = w.get(r.Name); r.Phase == phase && r.Rollout != "" {
				waves, err := state.Read(ctx, w.log.Store, func(ctx context.Context, q state.Querier) (rollout.Rollout, error) {
					return rollout.Get(ctx, q, r.Rollout, w.log.Clock.Now())
				})
				w.must(err)
				return waves.Spec.Width
			}
			w.lookAgain()
			w.run(1)
		}
		return 0
	}
	if got := widthIn(phases.Reissue); got != 18 {
		t.Errorf("got %d nodes at once, want 18", got)
	}
}

func TestAMoveCostsNoMoreInALargerRing(t *testing.T) {
	tier.Full(t)
	small, large := bytesPerMove(t, 18), bytesPerMove(t, 45)
	for _, phase := range []phases.Phase{phases.Reissue, phases.Retire} { // the small ring cannot fill a wave of trust
		t.Logf("%s: %d and %d bytes", phase, small[phase], large[phase])
		if small[phase] == 0 || large[phase] > small[phase]*11/10 {
			t.Errorf("%s: a move takes %d bytes among 18 nodes, and %d among 45", phase, small[phase], large[phase])
		}
	}
}
