package rotation_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

// forSmallRings runs a test with one and with two members.
func forSmallRings(t *testing.T, test func(t *testing.T, size int)) {
	for _, size := range []int{1, 2} {
		t.Run(fmt.Sprint(size, " members"), func(t *testing.T) { test(t, size) })
	}
}

func TestASmallRingRotatesAndRetires(t *testing.T) {
	t.Parallel()
	forSmallRings(t, func(t *testing.T, size int) {
		for _, emergency := range []bool{false, true} {
			w := newWorld(t, size)
			w.emergency = emergency
			plan, err := w.rotations.Plan(ctx, w.wanted(young))
			w.must(err)
			r, err := w.rotations.Start(ctx, w.wanted(young), plan.Hash, 0, "a test", ann, "links")
			w.must(err)
			w.ends(r.Name, phases.Done, young, old)
		}
	})
}

func TestASmallRingRollsARotationBack(t *testing.T) {
	t.Parallel()
	forSmallRings(t, func(t *testing.T, size int) {
		w := newWorld(t, size)
		r := w.start(young)
		w.until(r.Name, phases.Reissued)
		w.must(w.turn(r.Name))
		w.ends(r.Name, phases.RolledBack, old, young)
	})
}

func TestASmallRingIsTakenOverGivenBackAndTakenOverAgain(t *testing.T) {
	t.Parallel()
	forSmallRings(t, func(t *testing.T, size int) {
		w := adoptedWith(t, size, "", rotation.Rollouts{})
		r := w.start(old)
		w.until(r.Name, phases.Reissued)
		w.must(w.turn(r.Name))
		w.ends(r.Name, phases.RolledBack, theirs, young)
		w.forget()
		w.ends(w.start(old).Name, phases.Done, old, young)
	})
}

func TestASmallRingWaitsForAMemberThatIsDownInAnyPhase(t *testing.T) {
	t.Parallel()
	forSmallRings(t, func(t *testing.T, size int) {
		for _, phase := range []phases.Phase{phases.Distribute, phases.Reissue, phases.Retire} {
			w := newWorld(t, size)
			r := w.start(young)
			w.until(r.Name, phase)
			last := w.nodes[size-1]
			w.stop(last)
			w.run(6)
			phaseIs(t, w.get(r.Name), phase)
			w.startCassandra(last)
			w.unbroken("after the restart")
			w.ends(r.Name, phases.Done, young, old)
		}
	})
}

// One witness is too few, so a ring of two cannot set a member aside. It has to become a ring of one.
func TestARingOfTwoGoesOnWhenItsLostMemberIsRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2)
	r := w.start(young)
	lost := w.nodes[1]
	w.stop(lost)
	w.run(4)
	namesTheWayOut := func(x rotation.Reason) bool { return strings.Contains(x.Remedy, "nodetool removenode") }
	if reasons := w.get(r.Name).Reasons; !slices.ContainsFunc(reasons, namesTheWayOut) {
		t.Errorf("no reason names the way out: %+v", reasons)
	}

	w.nodes = w.nodes[:1]
	w.gossip()
	w.must(w.fleet.Revoke(ctx, lost.name, "its host is lost", ann))
	w.ends(r.Name, phases.Done, young, old)
}
