package agentapi_test

import (
	"slices"
	"testing"
	"time"
)

func TestAnAgentThatHasSeenALaterStateIsRefusedAndReported(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	generation := a.open().Generation
	w.join("n2") // the log is now longer than what n1 has seen, as on a busy system after a restore

	a.hello.HighestGeneration = generation + 1
	a.dial()
	wantReason(t, next(t, a.ended, "refusal"), "state-rolled-back")
	if got := w.fleet.NodesAhead(); !slices.Equal(got, []string{a.node}) {
		t.Errorf("nodes ahead: %v", got)
	}

	a.hello.HighestGeneration = generation
	a.open()
	if got := w.fleet.NodesAhead(); len(got) > 0 {
		t.Errorf("nodes ahead after the agent was accepted: %v", got)
	}
}

func TestAnAgentAheadOfTheWholeLogIsRefusedAfterAWait(t *testing.T) {
	w := newWorld(t).listen()
	a := w.join("n1")
	a.hello.HighestGeneration = 1 << 20
	a.dial()
	for len(a.ended) == 0 {
		w.log.Clock.Advance(time.Second)
		time.Sleep(time.Millisecond)
	}
	wantReason(t, <-a.ended, "state-rolled-back")
	w.log.Clock.Advance(time.Hour)
	if got := w.fleet.NodesAhead(); len(got) > 0 {
		t.Errorf("an agent that stopped asking is still reported: %v", got)
	}
}
