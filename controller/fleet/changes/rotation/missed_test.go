package rotation_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// missedOne returns a ring that moved from the CA old to young while one member was down. That member is still down.
func missedOne(t *testing.T) (w *world, m *member, first string) {
	w = newWorld(t, 4)
	return w, w.nodes[3], w.rotateWithout(w.nodes[3])
}

// rotateWithout stops a member and moves the others to the CA young.
func (w *world) rotateWithout(m *member) (rotation string) {
	w.t.Helper()
	rotation = w.start(young).Name
	w.stop(m)
	w.setAside(rotation, m)
	w.until(rotation, phases.Done)
	return rotation
}

// returns brings a member back, its agent first.
func (w *world) returns(m *member) {
	w.t.Helper()
	w.catchUp(m)
	w.startCassandra(m)
	w.unbroken("after its start")
}

func TestAMemberThatMissedARotationCatchesUpInEveryPhaseOfTheNext(t *testing.T) {
	t.Parallel()
	cases := tier.Sample(t, "retire, its agent first false", "undo-reissue, its agent first true")
	for _, comes := range []phases.Phase{phases.Distribute, phases.Reissue, phases.Reissued, phases.Retire, phases.Done,
		phases.Undoing, phases.Withdrawing, phases.RolledBack} {
		for _, agentFirst := range []bool{true, false} {
			cases.Run(fmt.Sprintf("%s, its agent first %v", comes, agentFirst), func(t *testing.T) {
				t.Parallel()
				w, m, first := missedOne(t)
				second := w.start(old).Name
				w.setAside(second, m)
				end, is, gone := phases.Done, old, young
				if comes.Undo() {
					end, is, gone = phases.RolledBack, young, old
					w.until(second, phases.Reissued)
					_, err := w.rotations.Control(ctx, second, "rollback", "clients complain", ann)
					w.must(err)
				}
				if w.until(second, comes); agentFirst {
					w.returns(m)
				} else {
					w.startCassandra(m)
				}
				w.ends(second, end, is, gone)
				if got := w.get(first).Asides; len(got) > 0 {
					t.Errorf("still set aside in the first rotation: %+v", got)
				}
			})
		}
	}
}

func TestAMemberThatMissedARotationHoldsTheNextUntilItReturns(t *testing.T) {
	t.Parallel()
	w, m, _ := missedOne(t)
	second := w.start(old).Name
	w.run(5)
	phaseIs(t, w.get(second), phases.Distribute)
	w.returns(m)
	w.ends(second, phases.Done, old, young)
}

func TestAMemberThatMissedARotationDropsItsAnchorAfterOneThatWithdrawsNone(t *testing.T) {
	t.Parallel()
	w, m, _ := missedOne(t)
	w.log.Clock.Advance(time.Hour)
	_, err := w.authorities.CreateIssuer(ctx, young, "eu", "test")
	w.must(err)
	second := w.start(young).Name
	w.returns(m)
	w.ends(second, phases.Done, young, old)
}

func TestThePlanNamesAMemberThatMissedTheRotationBefore(t *testing.T) {
	t.Parallel()
	w, m, first := missedOne(t)
	names := func() bool {
		p, err := w.rotations.Plan(ctx, w.wanted(old))
		w.must(err)
		return strings.Contains(strings.Join(p.Notes, "\n"), "n4 was set aside")
	}
	if !names() {
		t.Error("n4 is not named while it is away")
	}
	w.returns(m)
	if w.ends(first, phases.Done, young, old); names() {
		t.Error("n4 is named after it has caught up")
	}
}
