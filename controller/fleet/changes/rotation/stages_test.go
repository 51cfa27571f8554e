package rotation

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// stagedRing has two data centres with three racks each, and old connections on every member.
func stagedRing(nodes int) View {
	v := View{Phase: phases.Reissued, RackWidth: ring.RackWidth, Racks: 6}
	for i := range nodes {
		name := fmt.Sprint("n", i)
		v.Members = append(v.Members, Member{Name: name, Node: name, Address: fmt.Sprintf("10.0.%d.%d", i/250, i%250+1), Active: true, Up: true,
			State: "normal", Datacenter: fmt.Sprint("dc", i%2), Rack: fmt.Sprint("r", i/2%3), OldLinks: 2 * (nodes - 1),
			closing: closingState{followsOrders: true, encryption: "all"}})
	}
	return v
}

func asEmergency(v View) View {
	v.Emergency, v.Relaxed, v.SweepsLast = true, relaxable, true
	return v
}

// afterRetire is an emergency whose members have all dropped the old CA.
func afterRetire(v View) View {
	v.Phase = phases.Retire
	return asEmergency(v)
}

// closeAll answers each request at once, and calls see for it. No member's connections end before the last stage.
func closeAll(t *testing.T, v View, see func(ring.LinkStage, []Member)) View {
	t.Helper()
	for range 10 * len(v.Members) {
		stage, asked := nextToClose(v)
		if len(asked) == 0 {
			return v
		}
		see(stage, asked)

		for i := range v.Members {
			if m := &v.Members[i]; slices.ContainsFunc(asked, func(a Member) bool { return a.Node == m.Node }) {
				m.Redialled, m.closing.stage, m.closing.isDone = true, stage, true
				if stage == ring.Remaining || stage == ring.PeerByPeer {
					m.OldLinks = 0
				}
			}
		}
	}
	t.Fatal("the requests do not end")
	return v
}

func linkReasons(v View) []Reason { return eachMember(linksGate)(v, "") }

func TestARoutineRotationRedialsOnePeerInEachDatacenter(t *testing.T) {
	const nodes = 120
	v, redialled, peers := stagedRing(nodes), 0, 0
	if got := len(linkReasons(v)); got != nodes {
		t.Fatalf("members that hold the retire at first: got %d, want %d", got, nodes)
	}

	v = closeAll(t, v, func(stage ring.LinkStage, asked []Member) {
		if limit := min(ring.RackWidth, max(redialled, 1)); stage != ring.Redial || len(inRackOf(asked[0], asked)) > limit {
			t.Fatalf("got stage %d for %d members, want a redial of at most %d", stage, len(asked), limit)
		}
		redialled += len(inRackOf(asked[0], asked))

		for _, m := range asked {
			all := v.peersToRedial(m)
			if peers += len(all); len(inRackOf(m, all)) > 0 || all[0].Datacenter == all[1].Datacenter {
				t.Errorf("%s in %s: got peers in %s and %s, want another rack of each data centre", m.Name, m.rack(), all[0].rack(), all[1].rack())
			}
		}
	})

	if redialled != nodes || peers != 2*nodes {
		t.Errorf("got %d members that redial %d peers, rack by rack; want %d and %d", redialled, peers, nodes, 2*nodes)
	}
	if got := linkReasons(v); len(got) > 0 {
		t.Errorf("after the redials: got %v, want an open gate", got[0])
	}
	if stage, asked := nextToClose(asEmergency(v)); len(asked) > 0 {
		t.Errorf("an emergency before the retire: got stage %d, want none while an intruder can connect again", stage)
	}
}

func TestARedialUsesOnlyEncryptedLinksToPeersThatAreUp(t *testing.T) {
	v := stagedRing(6)
	m := v.Members[0]
	m.closing.encryption = "dc"
	v.Members[1].Up, v.Members[3].State = false, "joining"
	v.Members[5].closing.listen = netip.MustParseAddr("192.168.0.6")

	got := v.ordersFor(m, ring.Redial, nil).Groups
	want := [][]byte{{10, 0, 0, 6}, {192, 168, 0, 6}}
	if len(got) != 1 || !slices.EqualFunc(got[0].Addresses, want, slices.Equal) {
		t.Errorf("got %v, want only the addresses %v", got, want)
	}
}

func TestAnEmergencyChoosesTheSafestOrderThatEndsWithinAnHour(t *testing.T) {
	byRack := []ring.LinkStage{ring.WithinRack, ring.BetweenRacks, ring.Remaining}
	atOnce, pairwise := []ring.LinkStage{ring.Remaining}, []ring.LinkStage{ring.PeerByPeer}

	for name, c := range map[string]struct {
		nodes  int
		change func(*View)
		want   []ring.LinkStage
	}{
		"each rack holds one replica":  {120, func(*View) {}, byRack},
		"one agent has not reported":   {120, func(v *View) { v.Members[0].closing.followsOrders = false }, append(byRack, ring.PeerByPeer)},
		"a small ring without racks":   {maxPairwiseRing, func(v *View) { v.RackWidth = 1 }, pairwise},
		"a large ring without racks":   {120, func(v *View) { v.RackWidth = 1 }, atOnce},
		"the operator keeps the width": {120, func(v *View) { v.RackWidth, v.Relaxed = 1, nil }, pairwise},
		"very many racks":              {120, func(v *View) { v.Racks = maxSweptRacks + 1 }, atOnce},
	} {
		v := afterRetire(stagedRing(c.nodes))
		c.change(&v)
		if got := len(sweepOrEnter(v, phases.Done).Reasons); got != c.nodes {
			t.Errorf("%s: members that hold the end at first: got %d, want %d", name, got, c.nodes)
		}

		var got []ring.LinkStage
		v = closeAll(t, v, func(stage ring.LinkStage, asked []Member) {
			got = append(got, stage)
			if stage == ring.BetweenRacks && len(inRackOf(asked[0], asked)) != len(asked) {
				t.Errorf("%s: several racks close their links with other racks at once", name)
			}
		})

		if got = slices.Compact(got); !slices.Equal(got, c.want) {
			t.Errorf("%s: got the stages %v, want %v", name, got, c.want)
		}
		if d := sweepOrEnter(v, phases.Done); d.Action != Enter {
			t.Errorf("%s: got %s for %v, want the end", name, d.Action, d.Reasons[0])
		}
	}
}

func TestNoFurtherLinkIsClosedWhileThatIsUnsafe(t *testing.T) {
	redialled := func(v *View) {
		for i := range v.Members {
			v.Members[i].Redialled, v.Members[i].closing.stage, v.Members[i].closing.isDone = true, ring.Redial, true
		}
	}

	for name, change := range map[string]func(*View){
		"the first redial runs": func(v *View) { v.Members[3].Cycling, v.Members[3].closing.stage = true, ring.Redial },
		"a member cannot dial":  func(v *View) { v.Members[3].closing.cannotDial, v.Members[3].Links = true, "no answer" },
		"a sweep runs":          func(v *View) { v.Phase, v.Members[3].Cycling = phases.Retire, true },
		"an operator's own request": func(v *View) {
			redialled(v)
			v.Members[2].Redialled, v.Members[3].Cycling, v.Members[3].closing.stage = false, true, 0
		},
	} {
		v := asEmergency(stagedRing(12))
		change(&v)
		if stage, asked := nextToClose(v); len(asked) > 0 {
			t.Errorf("%s: got stage %d for %d members, want no request", name, stage, len(asked))
		}
	}
}

func TestAnEmergencyEndsWithoutASweepOnlyIfCSMCannotOrMayNotSweep(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*View)
		want   Action
	}{
		"a count from before the reload": {func(v *View) { v.Members[0].OldLinks = 0 }, Cycle},
		"an unknown count":               {func(v *View) { v.Members[0].OldLinks = -1 }, Wait},
		"a host that cannot close":       {func(v *View) { v.Members[0].closing.isUncuttable = true }, Enter},
		"a member that is set aside":     {func(v *View) { v.Members[0].Aside, v.Members[0].Up = "broken", false }, Enter},
		"--except links":                 {func(v *View) { v.LinksAccepted = true }, Enter},
		"--except closing":               {func(v *View) { v.ByRestart = true }, Enter},
	} {
		v := afterRetire(stagedRing(1))
		c.change(&v)
		if got := sweepOrEnter(v, phases.Done).Action; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// README.md quotes these times.
func TestThePlanEstimatesTheRedialsAndTheSweep(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, datacenters, racks, width int
		redials, sweep                   string
	}{
		"1,000 nodes in nine racks":   {1000, 3, 9, 31, "5 minutes", "4 minutes"},
		"the same, placement unknown": {1000, 3, 9, 1, "8 minutes", "9 seconds"},
		"a rack for each node":        {20, 1, 20, ring.RackWidth, "90 seconds", "20 minutes"},
	} {
		v := asEmergency(stagedRing(c.nodes))
		v.Racks, v.RackWidth = c.racks, c.width
		for i := range v.Members {
			v.Members[i].Datacenter, v.Members[i].Rack = fmt.Sprint("dc", i%c.datacenters), fmt.Sprint("r", i%c.racks)
		}

		notes := v.stageNotes(nil)
		for i, want := range []string{c.redials, c.sweep} {
			if !strings.Contains(notes[i], "about "+want) {
				t.Errorf("%s: got %q, want about %s", name, notes[i], want)
			}
		}
	}

	oneByOne := stagedRing(1000)
	oneByOne.RackWidth, oneByOne.Members[0].Datacenter = 1, "dc2"
	if got, want := duration.About(oneByOne.redialTime(oneByOne.Members, nil)), "2 hours"; got != want {
		t.Errorf("a routine rotation, node by node: got %s, want %s", got, want)
	}
}

func TestRacksTakeTwoTurnsIfANodeDialsFromAnotherAddress(t *testing.T) {
	v := asEmergency(stagedRing(12))
	first := v.Members[0]

	for source, want := range map[string]int{first.Address: 15, "192.168.0.1": 15, "127.0.0.1": 30} {
		links := map[string]ring.NodeLinks{first.Node: {Listen: netip.MustParseAddr("192.168.0.1"), Sources: []string{source}}}
		if got := v.rackSweeps(links); got != want {
			t.Errorf("from %s: got %d turns, want %d", source, got, want)
		}
	}
}
