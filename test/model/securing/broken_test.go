//go:build unix

package securing

import (
	"slices"
	"strings"
	"testing"
)

// A node that has failed its checks still counts as up. The promises fail if another node restarts beside it.
func TestNoNodeRestartsBeforeABrokenOneHasPassedItsChecks(t *testing.T) {
	type strike struct {
		at     string
		mishap func(*world)
	}

	for name, c := range map[string]struct {
		run     string
		strikes []strike
	}{
		"a node that is down holds its retry": {"restart-by-rack", []strike{{"n4 is down", (*world).crash}, {"n6 is down", (*world).breakStart}}},
		"a new run begins after a restore":    {"uneven-racks", []strike{{"n4:restarting", (*world).backUpAndRestore}, {"n4:done", (*world).breakStart}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runs[slices.IndexFunc(runs, func(r run) bool { return r.name == c.run })]
			w, left := newWorld(t, startController(t, r), r), c.strikes

			w.play(func() {
				if len(left) > 0 && strings.Contains(w.situation, left[0].at) {
					w.strike(mishap{name: left[0].at, strike: left[0].mishap})
					left = left[1:]
				}
			})
			if len(left) > 0 {
				t.Errorf("the run has not come to %q", left[0].at)
			}
		})
	}
}
