//go:build linux

package main

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAFailureNamesWhatCSMDidWhileTheQueryRan(t *testing.T) {
	at := func(second int) time.Time { return time.Date(2026, 1, 1, 0, 0, second, 0, time.UTC) }
	actions := actionsIn("n1", []byte(`{"time":"2026-01-01T00:00:01Z","msg":"begin","do":"renew"}
{"time":"2026-01-01T00:00:20Z","msg":"done"}
{"time":"2026-01-01T00:0
{"time":"2026-01-01T00:00:40Z","msg":"links cut","peer":"10.0.0.2","drained":true}
{"time":"2026-01-01T00:00:50Z","msg":"links cut","peer":"10.0.0.3"}
`), at(59))

	for second, want := range map[int][]string{
		15: {"n1 worked on its store (renew) 14.0 s earlier"},
		39: nil,
		42: {"n1 drained its connections with 10.0.0.2 2.0 s earlier"},
		55: {"n1 reset its connections with 10.0.0.3 5.0 s earlier"},
	} {
		f := failure{Time: at(second)}
		f.explain(actions, []event{{Time: at(0), Message: "earlier"}, {Time: at(58), Message: "later"}})
		if !slices.Equal(f.CSM, want) {
			t.Errorf("second %d: got %q, want %q", second, f.CSM, want)
		}
		if f.Drill != "earlier" {
			t.Errorf("second %d: got the event %q, want the earlier one", second, f.Drill)
		}
	}
}

func TestAFailedDrillEndsWithItsVerdict(t *testing.T) {
	var out strings.Builder
	d := &demo{story: stories["rotation"], screen: newScreen(&out, false), dir: "/drill",
		proofs:   []proof{{"a plan", nil}, {"no query failed", errors.New("1 failed")}},
		Failures: []failure{{Error: "refused", NodeDead: true}, {Datacenter: "dc1", Count: 1, Error: "timeout", Machine: "idle", Drill: "retire"}}}
	d.printVerdict()

	const want = `00:00:00.0 dc1: 1 failed: timeout
    CSM: no agent changed a store or closed a connection
    machine: idle
    drill: retire

NOT HELD: no query failed
Seen instead: 1 failed
Logs: /drill
`
	if got := out.String(); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestTheLoadFollowsTheMachine(t *testing.T) {
	for busy, want := range map[float64]int{0: mostRate, 0.125: 160, 0.5: 40, 1: leastRate} {
		if got := rateFor(busy); got != want {
			t.Errorf("%v busy: got %d queries/s, want %d", busy, got, want)
		}
	}
}
