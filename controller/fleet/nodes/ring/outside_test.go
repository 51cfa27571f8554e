package ring

import (
	"slices"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestGatesStopWaitingOnlyForANodeThatIsSurelyOutside(t *testing.T) {
	lackedBy := func(count int) []Witness { return slices.Repeat([]Witness{{Lacks: true}}, count) }
	o := outsiders{revoked: map[string]bool{"removed": true}}

	for _, c := range []struct {
		name   string
		member MemberHealth
		want   bool
	}{
		{"never started", MemberHealth{Node: "n"}, true},
		{"two views lack it", MemberHealth{Node: "n", HostID: "1", Witnesses: lackedBy(2)}, true},
		{"one view lacks it", MemberHealth{Node: "n", HostID: "1", Witnesses: append(lackedBy(1), Witness{})}, false},
		{"removed", MemberHealth{Node: "removed", HostID: "1"}, true},
		{"removed, but still listed", MemberHealth{Node: "removed", HostID: "1", Address: "192.0.2.1"}, false},
		{"without an agent", MemberHealth{HostID: "1", Witnesses: lackedBy(2)}, false},
	} {
		expect(t, c.name, o.isOutside(c.member), c.want)
	}
}

func TestACoordinatorListsTheRingWithoutItself(t *testing.T) {
	failed := listing("a")
	failed.Error = "timeout"

	r := enrolled(t, "abcd")
	r.see("a", listing("a"))
	r.report('b', &agentv1.InstanceFacts{Ring: listing("a")})
	r.report('c', &agentv1.InstanceFacts{Ring: failed})
	r.report('d', &agentv1.InstanceFacts{Ring: &agentv1.RingView{Source: "jmx"}})

	var got []string
	for _, m := range read(r, Of).Coordinators {
		got = append(got, m.Node)
	}
	expect(t, "coordinators", letters(got), "b")
}

func TestARemovedNodeHasDepartedOnlyIfTheRingSaysSo(t *testing.T) {
	r := enrolled(t, "ab")
	r.exec(`UPDATE agents SET state = 'revoked' WHERE node = ?`, nameOf('b'))
	expect(t, "without a view", read(r, Departed)[nameOf('b')], false)

	r.see("a", listing("a"))
	expect(t, "with a view that lacks it", read(r, Departed)[nameOf('b')], true)
}

func TestAtMostThreeWitnessesOfAGoneNodeAreStored(t *testing.T) {
	gone := GoneNodes(read(settled(t, "abcde"), Views), map[string]string{"z": idOf('z')})
	expect(t, "witnesses", letters(gone["z"]), "abc")
}

func TestAGateThatReadsFewNodesSeesEachUnusualOne(t *testing.T) {
	well := func(node, version string) Member {
		return Member{Node: node, Up: true, State: "normal", Active: true, Version: version}
	}
	members := []Member{well("", "5.0"), well("a", "5.0"), well("b", "5.0"), well("c", "4.1"), well("d", "5.0"), well("e", "5.0"), well("f", "5.0")}
	members[4].Up, members[5].State, members[6].Active = false, "leaving", false
	expect(t, "notable members", letters(notableMembers(members)), "acdef")

	r := enrolled(t, "abc")
	r.see("ab", listing("ab"))
	expect(t, "with a node that has never started", letters(read(r, NotableNodes)), "ca")
}

func TestARingIsCalmOnlyIfNothingCanHoldANode(t *testing.T) {
	reporting := func(f *agentv1.HealthFacts) func(*storedRing) {
		return func(r *storedRing) { r.report('a', &agentv1.InstanceFacts{Health: f}) }
	}
	working := func(kind string) func(*storedRing) {
		return reporting(&agentv1.HealthFacts{Works: []*agentv1.Work{{Kind: kind}}})
	}
	probing := func(level string, ok bool) func(*storedRing) {
		return reporting(&agentv1.HealthFacts{Probes: []*agentv1.RangeProbe{{Answers: []*agentv1.ProbeAnswer{{Consistency: level, Ok: ok}}}}})
	}

	for _, c := range []struct {
		name   string
		change func(*storedRing)
		want   bool
	}{
		{"a quorum answers", probing("QUORUM", true), true},
		{"a quorum fails", probing("QUORUM", false), false},
		{"only ALL fails", probing("ALL", false), true},
		{"a stream", working("stream"), false},
		{"a repair", working("repair"), true},
		{"the last report of an absent agent", func(r *storedRing) { working("stream")(r); r.disconnect('a') }, true},
		{"one view lacks a member", func(r *storedRing) { r.see("a", listing("ab")) }, false},
		{"a member has left", func(r *storedRing) { r.see("ab", listing("ab")); r.disconnect('c') }, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := settled(t, "abc")
			c.change(r)
			expect(t, "calm", read(r, IsCalm), c.want)
		})
	}
}

func TestOnlyALargeRingMovesWider(t *testing.T) {
	expect(t, "a small ring", WidthOf(30), RackWidth)
	expect(t, "a large ring", WidthOf(1024), 32)
}
