package securing_test

import (
	"testing"
	"time"
)

func TestTheNextRackWaitsOnlyForTheHintsOfThePreviousOne(t *testing.T) {
	for name, c := range map[string]struct {
		byRack   bool
		hintsFor int
		down     []int
		next     string
	}{
		"hints for a later rack":        {true, 4, nil, "n3"},
		"hints for a node that is down": {true, 1, []int{2}, "n5"},
		"a run that goes one at a time": {false, 0, nil, "n3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := inRacks(t, stock, "a1 a1 a2 a3 b1 b2 b3")
			r.spec.ByRack, r.nodes[6].hintsFor = c.byRack, []int{c.hintsFor}
			r.stop(c.down...)
			r.start()

			began := r.Clock.Now()
			r.until(c.next + " restarts")
			if waited := r.Clock.Since(began); waited > 5*time.Minute {
				t.Errorf("%s has waited for %s, want no wait for hints", c.next, waited)
			}
		})
	}
}
