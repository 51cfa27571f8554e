package ring

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var reportTime = time.Unix(1000, 0)

// healthy returns a ring in which each node has answered request 5, and has read a range of each other.
func healthy(nodes string) RingHealth {
	var h RingHealth
	for _, n := range strings.Split(nodes, "") {
		m := MemberHealth{Node: n, HostID: n, HealthSeq: 5, Seen: reportTime}
		for _, other := range strings.Split(strings.Replace(nodes, n, "", 1), "") {
			m.Witnesses = append(m.Witnesses, Witness{Node: other, Up: true, State: "normal", HealthSeq: 5, Seen: reportTime, Probe: &RangeProbe{}})
		}
		h.Members = append(h.Members, m)
	}
	return h
}

func failing(table, level string) *RangeProbe {
	return &RangeProbe{Table: table, Answers: []ProbeAnswer{{Consistency: level}}}
}

func TestWhatHoldsANode(t *testing.T) {
	type ring = []MemberHealth
	excusesC, repair := Need{Excused: map[string]bool{"c": true}}, []Work{{Kind: "repair"}}
	cIsSilent := func(m ring) { m[0].Witnesses = m[0].Witnesses[:1] }

	for _, c := range []struct {
		name   string
		need   Need
		change func(ring)
		want   string
	}{
		{"nothing", Need{HealthSeq: 5, After: reportTime, Probe: true}, func(ring) {}, ""},

		{"one witness is not enough", Need{}, cIsSilent, "health-unknown"},
		{"unless the other is excused", excusesC, cIsSilent, ""},
		{"or tolerated", Need{Without: []string{"c"}}, cIsSilent, ""},
		{"or has left", Need{}, func(m ring) { cIsSilent(m); m[2].Outside, m[2].Witnesses[0].Lacks = true, true }, ""},
		{"or has never started", Need{}, func(m ring) { cIsSilent(m); m[2].HostID, m[2].Witnesses[0].Lacks = "", true }, ""},
		{"a member without an agent or an ID", Need{}, func(m ring) { m[2].Node, m[2].HostID, m[2].Witnesses[0].Up = "", "", false }, "replica-down"},

		{"a witness of an earlier request", Need{HealthSeq: 5}, func(m ring) { m[0].Witnesses[0].HealthSeq = 4 }, "health-unknown"},
		{"a witness of an earlier time", Need{After: reportTime}, func(m ring) { m[0].Witnesses[0].Seen = time.Unix(1, 0) }, "health-unknown"},
		{"its own report is missing", Need{Probe: true}, func(m ring) { m[0].Seen = time.Time{} }, "health-unknown"},
		{"gossip alone needs no report", Need{}, func(m ring) { m[0].Seen = time.Time{} }, ""},

		{"no range of it was read", Need{Probe: true}, func(m ring) { m[0].Witnesses[0].Probe = nil }, "health-unprobed"},
		{"gossip alone needs no read", Need{}, func(m ring) { m[0].Witnesses[0].Probe = nil }, ""},
		{"a node outside has no range", Need{Probe: true}, func(m ring) { m[0].Outside, m[0].Witnesses[0].Probe = true, nil }, ""},

		{"a member is down", Need{}, func(m ring) { m[2].Witnesses[0].Up = false }, "replica-down"},
		{"an excused member is down", excusesC, func(m ring) { m[2].Witnesses[0].Up = false }, ""},
		{"an excused member leaves", excusesC, func(m ring) { m[2].Witnesses[0].State = "leaving" }, "ring-moving"},
		{"the ring lacks the node", Need{}, func(m ring) { m[0].HostID, m[0].Witnesses[0].Lacks = "", true }, "member-unseen"},

		{"a quorum fails", Need{}, func(m ring) { m[1].Witnesses[0].Probe = failing("system_distributed.t", "QUORUM") }, "quorum-failed"},
		{"a quorum answers", Need{}, func(m ring) {
			m[1].Witnesses[0].Probe = &RangeProbe{Answers: []ProbeAnswer{{Consistency: "QUORUM", OK: true}}}
		}, ""},
		{"only ALL fails", Need{}, func(m ring) { m[1].Witnesses[0].Probe = failing("shop.t", "ALL") }, ""},
		{"an excused rack holds the default table", excusesC, func(m ring) { m[1].Witnesses[0].Probe = failing("system_distributed.t", "QUORUM") }, ""},
		{"an excused rack holds a quorum of data", excusesC, func(m ring) {
			m[1].Witnesses[0].Probe, m[1].Witnesses[1].Probe = failing("shop.t", "QUORUM"), nil
		}, "quorum-failed"},

		{"a stream", Need{HealthSeq: 5}, func(m ring) { m[1].Works = []Work{{Kind: "stream"}} }, "busy"},
		{"a stream in an old answer", Need{HealthSeq: 5}, func(m ring) { m[1].Works, m[1].HealthSeq = []Work{{Kind: "stream"}}, 4 }, ""},
		{"a repair", Need{}, func(m ring) { m[1].Works = repair }, ""},
		{"a repair that the caller waits for", Need{NoRepairs: true}, func(m ring) { m[1].Works = repair }, "busy"},
	} {
		h := healthy("abc")
		c.change(h.Members)

		var got []string
		for _, r := range h.Weigh(c.need).Holds("a") {
			got = append(got, r.Code)
		}
		expect(t, c.name, strings.Join(got, " "), c.want)
	}
}

func TestAMissingWitnessLeadsToTheMembersWithoutAnAgent(t *testing.T) {
	h := healthy("abcdef")
	h.Members[0].Witnesses = h.Members[0].Witnesses[:1]
	for i := range h.Members[2:] {
		h.Members[2+i].Node, h.Members[2+i].Address = "", fmt.Sprint("host", i)
	}

	expectPhrase(t, "detail", h.Weigh(Need{}).Holds("a")[0].Cause.Others, "host0, host1, host2, 1 more")
}

func TestOnlyNodesWithANewComplaintAreAskedAgain(t *testing.T) {
	h := healthy("abcde")
	seeDown := func(member int, witness string, seq uint64) {
		all := h.Members[member].Witnesses
		w := &all[slices.IndexFunc(all, func(w Witness) bool { return w.Node == witness })]
		w.Up, w.HealthSeq = false, seq
	}

	h.Members[0].Works, h.Members[4].Outside = []Work{{Kind: "stream"}}, true
	seeDown(0, "b", 5)
	seeDown(0, "c", 4)
	seeDown(4, "d", 5)
	expect(t, "objectors", strings.Join(h.Objectors(5, 9, nil), ""), "ab")
}

func TestACauseNamesTheNodeOrElseItsAddress(t *testing.T) {
	expect(t, "a node", MemberHealth{Node: nameOf('a')}.nodeOrAddress(), nameOf('a'))
	expectPhrase(t, "a member without an agent", MemberHealth{Address: "192.0.2.1"}.nodeOrAddress(), "192.0.2.1")
}

func TestAWitnessSaysWhyItHasReadNoRange(t *testing.T) {
	expectPhrase(t, "detail", whyUnprobed([]Witness{{Node: "a"}, {Node: nameOf('b'), Unprobed: "no login"}}), "b: no login")
}
