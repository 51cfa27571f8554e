package rotation_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func (w *world) reportLinks(f *agentv1.LinkFacts, members ...*member) {
	for _, m := range members {
		m.instance.Links = f
		w.must(m.report())
	}
}

func TestThePlanSaysWhatClosingConnectionsCanCost(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	w.reportLinks(&agentv1.LinkFacts{Drains: true}, w.nodes...)

	for _, c := range []struct {
		ofN2           *agentv1.LinkFacts
		want, unwanted string
	}{
		{&agentv1.LinkFacts{Drains: true}, "`--except closing`", "reset"},
		{&agentv1.LinkFacts{Undrainable: "old kernel"}, "can only be reset on n2 (n2: old kernel)", "unknown whether"},
		{&agentv1.LinkFacts{Undrainable: "old kernel", SpacingMs: 20500}, "about 25 seconds", "unknown whether"},
		{&agentv1.LinkFacts{}, "unknown whether connections can be drained on n2.", "can only be reset"},
	} {
		w.reportLinks(c.ofN2, w.nodes[1])
		p, err := w.rotations.Plan(ctx, w.wanted(young))
		w.must(err)

		if got := strings.Join(p.Notes, "\n"); !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
			t.Errorf("%v: got %q, want %q and not %q", c.ofN2, got, c.want, c.unwanted)
		}
	}
}

func TestAnOperatorCanChooseARollingRestart(t *testing.T) {
	t.Parallel()
	for _, except := range [][]string{nil, {rotation.ExceptClosing}} {
		w := newWorld(t, 2)
		p, err := w.rotations.Plan(ctx, w.wanted(young))
		w.must(err)
		r, err := w.rotations.Start(ctx, w.wanted(young), p.Hash, 0, "a test", ann, except...)
		w.must(err)
		for i := 0; i < 40 && w.get(r.Name).Phase != phases.Reissued; i++ {
			w.run(10)
		}
		waitsForLinks := func() bool {
			return slices.ContainsFunc(w.get(r.Name).Reasons, func(x rotation.Reason) bool { return x.Code == "links" })
		}

		w.reportLinks(&agentv1.LinkFacts{Old: 4, Drains: true}, w.nodes...)
		w.run(2)
		asked := slices.ContainsFunc(w.nodes, func(m *member) bool { return m.target().Cycle > 0 })
		if want := except == nil; asked != want {
			t.Errorf("except %v: a node is asked to close connections: got %t, want %t", except, asked, want)
		}
		if !waitsForLinks() {
			t.Errorf("except %v: the gate links is open while old connections exist", except)
		}

		waits, err := w.rotations.Waits(ctx)
		w.must(err)
		if except == nil && len(waits) > 0 {
			t.Errorf("while CSM closes connections: got the waits %v, want none", waits)
		}
		if except != nil && (len(waits) != 1 || !strings.Contains(waits[0].Remedy, "rolling restart")) {
			t.Errorf("got the waits %v, want one for the rolling restart", waits)
		}

		w.reportLinks(&agentv1.LinkFacts{Drains: true}, w.nodes...)
		if waitsForLinks() {
			t.Errorf("except %v: the gate links is closed although no old connection is left", except)
		}
	}
}

func TestARoutineRotationLeavesMostConnectionsOpen(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	facts := func(cycled uint64, result string) *agentv1.LinkFacts {
		return &agentv1.LinkFacts{Old: 4, Drains: true, FollowsOrders: true, Cycled: cycled, Result: result, Detail: result}
	}
	for _, m := range w.nodes {
		m.instance.Datacenter, m.instance.Rack = "dc1", "r1"
	}
	w.reportLinks(facts(0, ""), w.nodes...)

	p, err := w.rotations.Plan(ctx, w.wanted(young))
	w.must(err)
	if got, want := strings.Join(p.Notes, "\n"), "All other connections stay open"; !strings.Contains(got, want) {
		t.Errorf("got the notes %q, want %q", got, want)
	}

	r := w.start(young)
	for i := 0; i < 40 && w.get(r.Name).Phase != phases.Reissued; i++ {
		w.run(10)
	}

	for left := len(w.nodes); left > 0; left-- {
		w.run(2)
		waits := slices.DeleteFunc(w.get(r.Name).Reasons, func(x rotation.Reason) bool { return x.Code != "links" })
		asked := slices.DeleteFunc(slices.Clone(w.nodes), func(m *member) bool { return m.target().Cycle <= m.instance.Links.Cycled })
		if len(waits) != left || len(asked) != 1 {
			t.Fatalf("got %d reasons and %d open requests, want %d and 1", len(waits), len(asked), left)
		}

		target := asked[0].target()
		if got := target.CycleOrders; got.GetMethod() != agentv1.LinkMethod_LINK_METHOD_REDIAL || len(got.Groups) != 1 || got.Urgent {
			t.Fatalf("got the orders %v, want a redial of one peer", got)
		}
		w.reportLinks(facts(target.Cycle, "done"), asked[0])
	}

	if got := w.get(r.Name).Reasons; slices.ContainsFunc(got, func(x rotation.Reason) bool { return x.Code == "links" }) {
		t.Errorf("after all redials: got %v, want no wait for links", got)
	}
}
