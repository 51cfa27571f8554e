package uses

import (
	"context"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"
)

func TestHealthChecksKeepOnlyASlowAnswerAndOnlyForAMinute(t *testing.T) {
	for name, c := range map[string]struct {
		takes, pause time.Duration
		wantSearches int
	}{
		"quick":        {time.Millisecond, 0, 2},
		"slow":         {time.Second, 0, 1},
		"slow and old": {time.Second, time.Minute, 2},
	} {
		t.Run(name, func(t *testing.T) {
			clock, searches := clockwork.NewFakeClock(), 0
			recent := Finder(func(context.Context, string) ([]AuthorityUse, error) {
				searches++
				clock.Advance(c.takes)
				return []AuthorityUse{{Kind: Internode}}, nil
			}).Recent(clock)

			for range 2 {
				if got, err := recent(t.Context(), "root"); err != nil || len(got) != 1 {
					t.Fatalf("got %v, %v; want one use", got, err)
				}
				clock.Advance(c.pause)
			}

			if searches != c.wantSearches {
				t.Errorf("got %d searches, want %d", searches, c.wantSearches)
			}
		})
	}
}
