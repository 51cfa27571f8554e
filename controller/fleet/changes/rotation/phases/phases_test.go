package phases_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

func TestEachPhaseSaysWhetherItEndsOrTurnsBack(t *testing.T) {
	for p, want := range map[phases.Phase]struct {
		ended, undo bool
		number      int
	}{
		phases.Distribute: {false, false, 1}, phases.Reissue: {false, false, 2}, phases.Reissued: {false, false, 3},
		phases.Retire: {false, false, 4}, phases.Done: {true, false, 5},
		phases.Undoing: {false, true, -1}, phases.Withdrawing: {false, true, -2}, phases.RolledBack: {true, true, -3},
	} {
		if p.Ended() != want.ended || p.Undo() != want.undo || p.Number() != want.number {
			t.Errorf("%s: ended %v, undo %v, number %d", p, p.Ended(), p.Undo(), p.Number())
		}
	}
}
