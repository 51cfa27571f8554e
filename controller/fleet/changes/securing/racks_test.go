package securing_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// inRacks returns a ring to restart. Each word of places, such as "a1", is the data centre and the rack of a node.
func inRacks(t *testing.T, origin nodeconfig.Settings, places string) *ring {
	return inRacksOf(t, resttest.Start(statetest.Measured{TB: t}, resttest.Options{}), origin, places)
}

func inRacksOf(t *testing.T, w *resttest.World, origin nodeconfig.Settings, places string) *ring {
	r := ringOf(t, w, 0, origin)
	for place := range strings.FieldsSeq(places) {
		n := r.join(origin)
		n.Instance.Datacenter, n.Instance.Rack = place[:1], place[1:]
	}

	r.spec.Goal = securing.Restart
	r.relist()
	return r
}

// relist puts each member where its agent reports it, with three replicas in each data centre, and lets all agents notice.
func (r *ring) relist() {
	factors := map[string]bool{}
	for _, n := range r.nodes {
		n.place = topology.Place{Datacenter: n.Instance.Datacenter, Rack: n.Instance.Rack}
		factors[n.place.Datacenter+":3"] = true
	}

	everywhere := strings.Join(slices.Sorted(maps.Keys(factors)), " ")
	r.keyspaces = map[string]string{"shop": everywhere, "system_auth": everywhere}
	r.stop()
}

func byRack(t *testing.T, origin nodeconfig.Settings, places string) *ring {
	r := inRacks(t, origin, places)
	r.spec.ByRack = true
	return r
}

// batches returns the number of nodes that began to restart in each turn.
func (r *ring) batches() string {
	var sizes []string
	for _, batch := range r.restarts {
		sizes = append(sizes, fmt.Sprint(strings.Count(batch, "+")+1))
	}
	return strings.Join(sizes, " ")
}

func TestRestartsWidenFromOneNodeAsThePlanForesees(t *testing.T) {
	cases := tier.Sample(t, "whole racks: true")
	for _, c := range []struct {
		wholeRacks     bool
		batches, times string
	}{
		{false, "1 2 4 8 16 16 1 1 1", "about 18m, if a restart takes 2m; about 100m one node at a time"},
		{true, "1 4 16 27 1 1", "about 12m, if a restart takes 2m; about 100m one node at a time"},
	} {
		cases.Run(fmt.Sprint("whole racks: ", c.wholeRacks), func(t *testing.T) {
			t.Parallel()
			r := byRack(t, stock, strings.Repeat("a1 ", 48)+"a2 a3")
			r.spec.WholeRacks = c.wholeRacks

			if got := r.plan().Impact.Time; got != c.times {
				t.Errorf("the plan's time: got %q, want %q", got, c.times)
			}

			r.start()
			r.until(securing.Done)
			if got := r.batches(); got != c.batches {
				t.Errorf("nodes at once: got %s, want %s", got, c.batches)
			}
		})
	}
}

func TestAPlanForOneNodeAtATimeOffersTheRacks(t *testing.T) {
	r := inRacks(t, stock, "a1 a1 a1 a2 a2 a2 a3 a3 a3")
	if got, want := r.plan().Impact.Time, "about 18m, if a restart takes 2m; about 8m with --by-rack"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFreePlaceIsFilledAtOnceButOnlyFromItsRack(t *testing.T) {
	r := byRack(t, stock, "a1 a1 a1 a1 a1 a1 a2 a3")
	r.nodes[1].takes = 30
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n6"})
	r.stuckOn(cause.Cause{Code: cause.Restarting, Node: "n2"}, "n1 n2+n3 n4+n5 n6")

	r.until(securing.Done)
	r.restarted("n7 n8")
}

func TestASeedStaysUpUnlessItRestartsAlone(t *testing.T) {
	for name, c := range map[string]struct {
		seeds []int
		want  string
	}{
		"two in one rack": {[]int{2, 3}, "n1 n2+n4 n3 n5 n6"},
		"only one":        {[]int{2}, "n1 n2 n3+n4 n5 n6"},
		"in two racks":    {[]int{2, 5}, "n1 n2+n3 n4 n5 n6"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := byRack(t, stock, "a1 a1 a1 a1 a2 a3")
			for _, number := range c.seeds {
				r.nodes[number-1].facts.IsSeed = true
			}

			r.start()
			r.until(securing.Done)
			r.restarted(c.want)
		})
	}
}

func TestRacksWaitUntilSystemAuthIsReplicated(t *testing.T) {
	withLogins := stock
	withLogins.Authenticator = nodeconfig.Passwords

	r := byRack(t, withLogins, "a1 a1 a1 a2 a3")
	r.spec.Goal, r.keyspaces["system_auth"] = securing.Secure, "1"
	r.stop()

	plan := r.plan().Impact
	if want := "one node at a time while logins are on"; !strings.Contains(plan.Restarts, want) {
		t.Errorf("the plan's restarts: got %q, want %q in it", plan.Restarts, want)
	}
	if want := "about 26m"; !strings.HasPrefix(plan.Time, want) {
		t.Errorf("the plan's time: got %q, want %q", plan.Time, want)
	}

	r.start()
	r.stuckAt("needs your passwords", "n1 n2 n3 n4 n5")
	r.keyspaces["system_auth"] = "a:3"
	r.answer()
	r.stuckAt("needs your passwords", "n1 n2+n3 n4 n5 n1 n2+n3 n4 n5")
}

func TestCanariesRestartSinglyAlsoByRack(t *testing.T) {
	r := byRack(t, stock.After(nodeconfig.Require, false), "a1 a1 a2 a3 b1 b1 b1 b2 b3")
	r.spec.Goal, r.spec.Quiet, r.nodes[4].takes = securing.Secure, time.Minute, 5

	if got, want := r.course(), "n1 n5 ~ n2 n3 n4 n6+n7 n8 n9"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheNextRackWaitsForHintsForALimitedTime(t *testing.T) {
	r := byRack(t, stock, "a1 a1 a2 a2 a3")
	r.nodes[4].hintsFor = []int{0, 2}
	r.start()
	r.stuckOn(cause.Cause{Code: cause.HintsPending, Node: "n5", Others: "n1"}, "n1 n2")

	r.nodes[4].hintsFor = []int{2}
	r.stuckOn(cause.Cause{Code: cause.HintsPending, Node: "n5", Others: "n3"}, "n3+n4")

	r.w.Log.Clock.Advance(8 * time.Minute)
	r.stuckOn(cause.Cause{Code: cause.HintsPending, Others: "n3"}, "")
	r.w.Log.Clock.Advance(2 * time.Minute)
	r.until(securing.Done)
}

func TestAListOfHintsThatIsCutHoldsTheNextRack(t *testing.T) {
	r := byRack(t, stock, "a1 a1 a2 a2 a3")
	r.nodes[4].hintsFor = slices.Repeat([]int{3}, 16)
	r.start()
	r.stuckOn(cause.Cause{Code: cause.HintsPending, Node: "n5", Others: "many nodes"}, "n1 n2")
}

func TestARackWaitsOnceForItsRepairsAndRestartsTheOtherNodesFirst(t *testing.T) {
	r := byRack(t, stock, "a1 a1 a1 a1 a2 a3")
	r.nodes[5].works = []*agentv1.Work{{Kind: "repair", Participants: [][]byte{member(0).Address, member(1).Address, member(2).Address}}}
	r.start()
	r.stuckOn(cause.Cause{Code: cause.RepairRuns}, "n4")

	r.w.Log.Clock.Advance(10 * time.Minute)
	r.stuckOn(cause.Cause{Code: cause.RepairRuns, Node: "n6"}, "n1+n2 n3 n5")
}

func TestAFailureLetsNoFurtherNodeOfTheRackBegin(t *testing.T) {
	r := byRack(t, stock, "a1 a1 a1 a1 a1 a2 a3")
	r.nodes[1].fails, r.nodes[2].takes = true, 3
	r.start()
	r.stuckAt("n2 failed", "n1 n2+n3")
}

func TestANewKeyspaceThatIgnoresRacksNarrowsARun(t *testing.T) {
	r := byRack(t, stock, "a1 a1 a2 a2 a3 a3")
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})

	r.keyspaces["orders"] = "3"
	r.until(securing.Done)
	r.restarted("n1 n2 n3 n4 n5 n6")
}
