package securing_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// whileWorking starts a rolling restart of three nodes, of which the last never ends this work.
func whileWorking(t *testing.T, work *agentv1.Work) *ring {
	r := newRing(t, 3, plaintext)
	r.spec.Goal, r.nodes[2].works = securing.Restart, []*agentv1.Work{work}
	r.start()
	return r
}

func TestARestartWaitsOnlyForTheRepairsOfItsNode(t *testing.T) {
	for name, c := range map[string]struct {
		work           *agentv1.Work
		held, restarts string
	}{
		"a participant":        {&agentv1.Work{Kind: "repair", Participants: [][]byte{member(1).Address}}, "n2", "n1"},
		"unknown participants": {&agentv1.Work{Kind: "repair"}, "n1", ""},
		"a stream":             {&agentv1.Work{Kind: "stream", Detail: "Repair with [/10.0.1.9:7000]: start"}, "n3", "n1 n2"},
		"a stream of 4.0":      {&agentv1.Work{Kind: "repair", Detail: "streams of Repair 5a1c0e20"}, "n3", "n1 n2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := whileWorking(t, c.work)
			r.stuckOn(cause.Cause{Code: cause.RepairRuns, Node: c.held}, c.restarts)

			r.nodes[2].works = nil
			r.until(securing.Done)
		})
	}
}

func TestEachRestartWaitsForRepairsAsLongAsThePlanSays(t *testing.T) {
	r := whileWorking(t, &agentv1.Work{Kind: "repair"})
	if got, want := r.plan().Impact.Restarts, "up to 10m"; !strings.Contains(got, want) {
		t.Errorf("the plan: got %q, want %q in it", got, want)
	}

	r.untilCause(cause.Cause{Code: cause.RepairRuns, Node: "n1"})
	r.w.Log.Clock.Advance(8 * time.Minute)
	r.stuckOn(cause.Cause{Code: cause.RepairRuns, Node: "n1"}, "")

	r.w.Log.Clock.Advance(2 * time.Minute)
	r.stuckOn(cause.Cause{Code: cause.RepairRuns, Node: "n2"}, "n1")
}

func TestOtherStreamsHoldEveryRestartWithoutALimit(t *testing.T) {
	r := whileWorking(t, &agentv1.Work{Kind: "stream", Detail: "Rebuild with [/10.0.1.9:7000]: start"})
	r.until("Rebuild")

	r.w.Log.Clock.Advance(time.Hour)
	r.stuckAt("Rebuild", "")
}
