package ring

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// viewsOf gives these nodes one shared view.
func viewsOf(nodes string, v *agentv1.RingView) (views []View) {
	shared := newSharedView(decodePeers(v))
	for _, n := range []byte(nodes) {
		views = append(views, View{Node: nameOf(n), hostID: idOf(n), Counts: true, Members: shared.members, shared: shared})
	}
	return views
}

func changed(v *agentv1.RingView, change func([]*agentv1.RingMember)) *agentv1.RingView {
	change(v.Members)
	return v
}

func witnessNames(all []Witness) string {
	var names []string
	for _, w := range all {
		names = append(names, w.Node)
	}
	return letters(names)
}

func TestEachWitnessWithANewOrBadReportIsListed(t *testing.T) {
	const ring = "abcdefghij"
	probe := healthReport{counts: true, facts: &agentv1.HealthFacts{Probes: []*agentv1.RangeProbe{{HostId: rawID('a')}}}}
	whole := viewsOf(ring, listing(ring))
	outside := slices.Clone(whole)
	outside[9].Counts = false

	for _, c := range []struct {
		name    string
		views   []View
		reports map[string]healthReport
		want    string
	}{
		{"a few for a healthy member", whole, nil, "bcdef"},
		{"all that see it down", viewsOf(ring, changed(listing(ring), func(m []*agentv1.RingMember) { m[0].Up = false })), nil, ring[1:]},
		{"all that see it leave", viewsOf(ring, changed(listing(ring), func(m []*agentv1.RingMember) { m[0].State++ })), nil, ring[1:]},
		{"the newest report", whole, map[string]healthReport{nameOf('j'): {counts: true, seq: 9}}, "bcdej"},
		{"not that of an absent agent", whole, map[string]healthReport{nameOf('j'): {seq: 9}}, "bcdef"},
		{"each that has read its range", whole, map[string]healthReport{nameOf('j'): probe, nameOf('b'): probe}, "bcdefj"},
		{"not one that is outside the ring", outside, map[string]healthReport{nameOf('j'): probe}, "bcdef"},
		{"each only once", append(viewsOf("ab", listing(ring)), viewsOf("c", listing("abc"))...), map[string]healthReport{nameOf('c'): probe}, "bc"},
	} {
		for node, report := range c.reports {
			if report.facts == nil {
				report.facts = &agentv1.HealthFacts{}
				c.reports[node] = report
			}
		}
		expect(t, c.name, witnessNames(indexWitnesses(c.views, c.reports).witnessesOf(MemberHealth{Node: nameOf('a'), HostID: idOf('a')})), c.want)
	}
}

func TestManyViewsShareTheirHealthyWitnesses(t *testing.T) {
	const ring = "abcdefghij"
	r := enrolled(t, ring)
	for i := range ring {
		r.see(ring[i:i+1], changed(listing(ring), func(m []*agentv1.RingMember) { m[9].Port = uint32(i) }))
	}
	r.report('j', &agentv1.InstanceFacts{Health: &agentv1.HealthFacts{Probes: []*agentv1.RangeProbe{{HostId: rawID('a')}}}})

	r.Clock.Advance(time.Second)
	for _, n := range []byte("abcdef") {
		r.report(n, &agentv1.InstanceFacts{Health: &agentv1.HealthFacts{Source: "jmx"}})
	}
	expect(t, "the newest witnesses, and the one that has read a range", witnessNames(r.member('a').Witnesses), "bcdefj")
}

func TestANodeThatHasNeverStartedMatchesNoLineOfAView(t *testing.T) {
	views := viewsOf("a", changed(listing("ab"), func(m []*agentv1.RingMember) { m[1].HostId = nil }))
	expect(t, "lacks", indexWitnesses(views, nil).witnessesOf(MemberHealth{Node: nameOf('z')})[0].Lacks, true)

	isWell, _ := groupViews(views).agreement()
	expect(t, "well", isWell(""), false)
	expect(t, "an unlisted member is well", isWell(idOf('z')), false)

	isWell, _ = groupViews(viewsOf("a", changed(listing("ab"), func(m []*agentv1.RingMember) { m[1].Up = false }))).agreement()
	expect(t, "a member that is down is well", isWell(idOf('b')), false)

	isWell, _ = viewGroups{}.agreement()
	expect(t, "well without a view", isWell(idOf('a')), false)
}

func TestMembersAreTheNodesAndWhatTheirViewsAdd(t *testing.T) {
	first := changed(listing("abc"), func(m []*agentv1.RingMember) { m[1].Address, m[0].HostId = nil, nil })
	moved := changed(listing("bc"), func(m []*agentv1.RingMember) { m[1].Address = addressOf('z').AsSlice() })
	views := slices.Concat(viewsOf("b", first), viewsOf("c", moved), []View{{Node: nameOf('d')}})

	var got []string
	for _, m := range membersOf(views, []string{nameOf('b'), nameOf('d')}) {
		got = append(got, letters([]string{m.Node})+"@"+m.Address)
	}
	expect(t, "members", fmt.Sprint(got), fmt.Sprintf("[b@%s d@ @%s @%s]", addressOf('b'), addressOf('a'), addressOf('c')))
}

func TestOneViewIsEnoughToCallAMemberUnwell(t *testing.T) {
	downAndLeaving := changed(listing("abc"), func(m []*agentv1.RingMember) { m[0].Up, m[0].State = false, agentv1.RingState_RING_STATE_LEAVING })
	well, unwell := viewsOf("b", listing("abc")), viewsOf("c", downAndLeaving)

	for name, views := range map[string][]View{"first": slices.Concat(unwell, well), "last": slices.Concat(well, unwell), "none": well} {
		up, state := worstStatus(groupViews(views), Member{HostID: idOf('a')}, 3)
		expect(t, name+": up", up, name == "none")
		expect(t, name+": state", state, map[bool]string{true: "normal", false: "leaving"}[name == "none"])
	}
}

func TestAMemberThatOnlySeesItselfIsUnconfirmed(t *testing.T) {
	views := slices.Concat(viewsOf("ab", listing("ab")), viewsOf("c", listing("abc")))
	_, doubts := memberFrom(Member{HostID: idOf('c')}, 3, groupViews(views), []enrolledNode{{name: nameOf('c')}})

	expect(t, "doubts", len(doubts), 1)
	expect(t, "code", doubts[0].Code, "few-views")
}

func TestHintsCountOnlyFromNewAnswers(t *testing.T) {
	keeping := func(seq uint64, hosts string) RingHealth {
		hints := &agentv1.Hints{}
		for _, n := range []byte(hosts) {
			hints.HostIds = append(hints.HostIds, rawID(n))
		}
		return RingHealth{Members: []MemberHealth{{Node: "a", HealthSeq: seq, hints: hints}, {Node: "b", HostID: idOf('b')}, {Node: "c", HostID: idOf('c')}}}
	}
	hintForB := func(h RingHealth) string {
		keeper, node := h.HintFor(func(node string) bool { return node == "b" }, 5)
		return keeper + node
	}

	expect(t, "a hint for the node", hintForB(keeping(5, "cb")), "ab")
	expect(t, "a hint for another", hintForB(keeping(5, "c")), "")
	expect(t, "an old hint", hintForB(keeping(4, "b")), "")

	expect(t, "a full list", keeping(5, "0123456789ABCDEF").HintsCut(5), "a")
	expect(t, "an old full list", keeping(4, "0123456789ABCDEF").HintsCut(5), "")
	expect(t, "a short list", keeping(5, "b").HintsCut(5), "")
}

func TestANodeThatCannotListItsHintsIsNamed(t *testing.T) {
	unseen := func(m MemberHealth) string {
		m.Node = "a"
		node, _ := RingHealth{Members: []MemberHealth{m}}.HintsUnseen()
		return node
	}
	seen := time.Unix(1, 0)

	expect(t, "no report", unseen(MemberHealth{}), "")
	expect(t, "a report without hints", unseen(MemberHealth{Seen: seen}), "a")
	expect(t, "an unreadable folder", unseen(MemberHealth{Seen: seen, hints: &agentv1.Hints{Unseen: "denied"}}), "a")
	expect(t, "no hints", unseen(MemberHealth{Seen: seen, hints: &agentv1.Hints{}}), "")
}

func TestARestartEndsEachRepairThatMayInvolveItsNode(t *testing.T) {
	repair, stream := Work{Kind: "repair"}, Work{Kind: "stream", Detail: "Repair with 192.0.2.9"}
	among := func(addresses ...string) Work { return Work{Kind: "repair", participants: addresses} }

	for _, c := range []struct {
		name        string
		own, peer   []Work
		node, where string
		look        uint64
		want        bool
	}{
		{name: "its own repair", own: []Work{among("192.0.2.9")}, node: "a", where: "192.0.2.1", look: 5, want: true},
		{name: "its own repair stream", own: []Work{stream}, node: "a", look: 5, want: true},
		{name: "its own other work", own: []Work{{Kind: "move"}}, node: "a", look: 5},
		{name: "a peer's repair stream", peer: []Work{stream}, node: "a", look: 5},
		{name: "unknown participants", peer: []Work{repair}, node: "a", where: "192.0.2.1", look: 5, want: true},
		{name: "it takes part", peer: []Work{among("192.0.2.1")}, node: "a", where: "192.0.2.1", look: 5, want: true},
		{name: "others take part", peer: []Work{among("192.0.2.9")}, node: "a", where: "192.0.2.1", look: 5},
		{name: "its address is unknown", peer: []Work{among("192.0.2.9")}, node: "a", look: 5, want: true},
		{name: "an old answer", peer: []Work{repair}, node: "a", look: 4},
		{name: "a removed node", peer: []Work{repair}, node: "z", look: 5},
	} {
		h := RingHealth{Members: []MemberHealth{{Node: "a", Address: c.where, Works: c.own, HealthSeq: c.look}, {Node: "b", Works: c.peer, HealthSeq: c.look}}}
		expect(t, c.name, h.RepairWith(c.node, 5) != "", c.want)
	}
}

func TestEachBriefClientCountsWithItsNewestConnection(t *testing.T) {
	history := func(seconds int64, addresses ...netip.Addr) *agentv1.ClientHistory {
		h := &agentv1.ClientHistory{}
		for _, a := range addresses {
			h.Clients = append(h.Clients, &agentv1.BriefClient{Address: a.AsSlice(), Time: &timestamppb.Timestamp{Seconds: seconds}})
		}
		return h
	}
	job, controller := addressOf('x'), addressOf('y')
	seen := SeenClients{Clients: []Client{{Address: controller.String(), Driver: ControllerDriver}}, Looks: []Look{
		{Node: "a", History: history(2, job, controller, netip.Addr{})}, {Node: "b", History: history(1, job)}, {Node: "old"}}}

	nodes := func(counts func(string) bool) (out string) {
		for _, c := range seen.Brief(counts) {
			out += c.Node
		}
		return out
	}
	expect(t, "of all nodes", nodes(nil), "a")
	expect(t, "of one node", nodes(func(node string) bool { return node == "b" }), "b")
}

func TestAnIncompleteHistoryIsNamed(t *testing.T) {
	read, since := time.Unix(900, 0), time.Unix(500, 0)
	startedAt := func(node string, seconds int64) Look {
		return Look{Node: node, Time: read, History: &agentv1.ClientHistory{Since: &timestamppb.Timestamp{Seconds: seconds}}}
	}

	for _, c := range []struct {
		name  string
		looks []Look
		want  string
	}{
		{"complete", []Look{startedAt("a", 400)}, ""},
		{"not read", []Look{{Node: "a", History: &agentv1.ClientHistory{}}}, "not read"},
		{"a report without it", []Look{{Node: "a", Time: read}}, "has not read it"},
		{"unreadable", []Look{{Node: "a", Time: read, History: &agentv1.ClientHistory{Unseen: "denied"}}}, "denied"},
		{"full", []Look{{Node: "a", Time: read, History: &agentv1.ClientHistory{Full: true}}}, "more than"},
		{"restarts", []Look{startedAt("a", 600), startedAt("b", 700)}, "start of a"},
	} {
		expectPhrase(t, c.name, SeenClients{Looks: c.looks}.HistoryGap(since), c.want)
	}
}
