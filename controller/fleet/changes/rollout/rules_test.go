package rollout

import (
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// An outcome is a result and what it must be, compared as printed.
type outcome struct{ got, want any }

func checkOutcomes(t *testing.T, outcomes map[string]outcome) {
	t.Helper()
	for name, o := range outcomes {
		if got, want := fmt.Sprint(o.got), fmt.Sprint(o.want); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

// runningWith returns a running rollout of a canary and a wave of two, one node at a time.
func runningWith(change func(*Facts), phases ...string) Facts {
	f := Facts{Now: noon, State: Running, AskedHealth: true, Spec: Spec{Width: 1}, Nodes: three(phases...)}
	change(&f)
	return f
}

func asPlanned(*Facts) {}

func codesOf(reasons []Reason) (codes []string) {
	for _, r := range reasons {
		codes = append(codes, r.Code)
	}
	return codes
}

func TestANodeBeginsOnlyInItsTurnAndInAFreePlace(t *testing.T) {
	next := func(change func(*Facts), phases ...string) []string {
		act, reasons := decide(runningWith(change, phases...))
		out := []string{string(act.Do)}
		for _, n := range act.Nodes {
			out = append(out, resource.Last(n))
		}
		return append(out, codesOf(reasons)...)
	}
	bakes := func(f *Facts) { f.Spec.Bake = 30 * time.Minute }
	reloading := runningWith(func(f *Facts) { f.Nodes[0].Waits = noon }, Moving, Pending, Pending)

	checkOutcomes(t, map[string]outcome{
		"a told node takes a place": {next(asPlanned, Proved, Told, Pending), "[wait told]"},
		"so does an unproved one":   {next(func(f *Facts) { f.Spec.MaxUnavailable = 1 }, Proved, Unproved, Pending), "[wait unproved]"},
		"a full wave names what holds its claims": {next(func(f *Facts) { f.Nodes[1].Ring = []Reason{{Code: "busy"}} }, Proved, Told, Pending),
			"[wait busy told]"},
		"a node whose health is unknown waits":   {next(func(f *Facts) { f.Nodes[1].Later = true }, Proved, Pending, Pending), "[open n3]"},
		"the lowest wave is first, in any order": {next(func(f *Facts) { f.Nodes[0].Wave = 2 }, Pending, Pending, Pending), "[open n2]"},
		"a node that left does not begin a wave": {next(func(f *Facts) { f.AskedHealth = false }, Proved, Gone, Pending), "[look]"},
		"nor does it prolong the rest": {next(func(f *Facts) { bakes(f); f.Nodes[0].Since = noon }, Gone, Pending, Pending),
			"[open n2]"},
		"nor does a node that waits": {next(func(f *Facts) { bakes(f); f.Nodes[2].Since = noon }, Proved, Pending, Pending),
			"[open n2]"},
		"the rest follows the last node": {next(func(f *Facts) { bakes(f); f.Nodes[0].Since, f.Nodes[1].Wave = noon, 0 }, Proved, Proved,
			Pending),
			"[wait baking]"},
		"a gradual rollout widens with each proof": {runningWith(func(f *Facts) { f.Spec.Gradual, f.Spec.Width = true, 3 }, Proved, Proved,
			Pending).currentWidth(), 2},
		"an abort waits for no told node": {next(func(f *Facts) { f.State = Aborting }, Proved, Told, Gone), "[abort]"},
		"a waiver covers a node that fell back": {next(func(f *Facts) { f.Nodes[0].Fallen, f.Spec.Waived = true, []string{WaiveHealth} },
			Proved, Pending, Pending),
			"[open n2]"},
		"a node does not wait for its own other store": {next(func(f *Facts) { f.Nodes[1].Fallen = true }, Proved, Pending, Pending),
			"[open n2]"},
		"a node that is down and unproved counts once": {next(func(f *Facts) {
			f.Spec.Width, f.Spec.MaxUnavailable, f.Down = 2, 1, []Reason{{Node: f.Nodes[1].Name}}
		}, Proved, Unproved, Pending), "[open n3]"},
		"a wait for Cassandra's poll ends by itself": {reloading.inFlightReasons()[0].Until, noon},
	})
}

func TestAClaimWaitsForOtherNodesOnly(t *testing.T) {
	blockers := func(change func(*Facts), phases ...string) []string {
		f := runningWith(change, phases...)
		return codesOf(claimBlockers(f, f.Nodes[2].Name))
	}

	checkOutcomes(t, map[string]outcome{
		"its own open move takes no place": {blockers(asPlanned, Proved, Proved, Moving), "[]"},
		"an unproved node takes one": {blockers(func(f *Facts) { f.Spec.MaxUnavailable = 1 }, Proved, Unproved, Told),
			"[unproved told]"},
		"a closed gate is named before the width": {blockers(func(f *Facts) { f.Freeze = &Reason{Code: "frozen"} }, Proved, Moving, Told),
			"[frozen]"},
	})
}

func TestOnlyARenewalWithoutAPlanNeedsNoWave(t *testing.T) {
	checkOutcomes(t, map[string]outcome{
		"a renewal":         {isScheduled(storeupdate.Moving{Kind: agentv1.MoveKind_MOVE_KIND_RENEW}), true},
		"a first proof":     {isScheduled(storeupdate.Moving{Kind: agentv1.MoveKind_MOVE_KIND_FIRST}), true},
		"a planned renewal": {isScheduled(storeupdate.Moving{Kind: agentv1.MoveKind_MOVE_KIND_RENEW, PlanHash: []byte{1}}), false},
		"less trust":        {isScheduled(storeupdate.Moving{Kind: agentv1.MoveKind_MOVE_KIND_SHRINK}), false},
	})
}

func TestEachNodeThatCouldStopAWaveIsRead(t *testing.T) {
	labels := func(state string, change func(*storeupdate.NodeStatus)) (labels []string) {
		n := storeupdate.NodeStatus{Node: "n1", Incarnation: 1, Agent: fleetdb.Active, Mode: "manage", Running: true, Connected: true,
			Stores: []storeupdate.StoreStatus{{Store: "node", Proven: true}}}
		change(&n)

		x := storeRow{node: "n1", store: "node", incarnation: 1, state: state}
		for _, mark := range (row{}).markNodes([]storeRow{x}, []storeupdate.NodeStatus{n}) {
			labels = append(labels, mark.Label)
		}
		return labels
	}
	healthy := func(*storeupdate.NodeStatus) {}

	checkOutcomes(t, map[string]outcome{
		"pending":           {labels(storePending, healthy), "[pending/000000]"},
		"pending and held":  {labels(storePending, func(n *storeupdate.NodeStatus) { n.Hold = "work" }), "[notable]"},
		"failed":            {labels(storeFailed, healthy), "[notable]"},
		"proved":            {labels(storeDone, healthy), "[proved/999999]"},
		"fallen back":       {labels(storeDone, func(n *storeupdate.NodeStatus) { n.Stores[0].Proven = false }), "[notable]"},
		"gone":              {labels(storeGone, healthy), "[]"},
		"gone and stopped":  {labels(storeGone, func(n *storeupdate.NodeStatus) { n.Running = false }), "[notable]"},
		"gone and away":     {labels(storeGone, func(n *storeupdate.NodeStatus) { n.Connected = false }), "[notable]"},
		"gone and unproved": {labels(storeGone, func(n *storeupdate.NodeStatus) { n.Stores[0].Unproved = true }), "[notable]"},
		"never joined":      {labels(storeGone, func(n *storeupdate.NodeStatus) { *n = storeupdate.NodeStatus{Node: "n1"} }), "[]"},
	})
}

func TestARestartBeginsOnlyInAWindow(t *testing.T) {
	checkOutcomes(t, map[string]outcome{
		"no window is given": {IsInWindow(nil, noon), true},
		"it is open":         {IsInWindow([]string{"Mon 11:00-13:00"}, noon), true},
		"it is closed":       {IsInWindow([]string{"Sat 11:00-13:00"}, noon), false},
	})
}
