package ring

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// large returns a ring of n members that all see each other, except that the last does not see the first yet.
func large(n int) (views []View, known []enrolledNode, all map[string]healthReport) {
	var members []Peer
	all = map[string]healthReport{}
	for i := range n {
		id := hostIDText([]byte(fmt.Sprintf("%016d", i)))
		members = append(members,
			Peer{HostID: id, Address: netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}), Up: true,
				state: agentv1.RingState_RING_STATE_NORMAL})
	}
	most, few := newSharedView(members), newSharedView(members[1:])
	for i, m := range members {
		name := fmt.Sprintf("tenants/default/clusters/c/nodes/n%05d", i)
		v := View{Node: name, hostID: m.HostID, Counts: true, shared: most, Members: members}
		if i == n-1 {
			v.shared, v.Members = few, few.members
		}
		views = append(views, v)
		known = append(known, enrolledNode{name: name, hostID: m.HostID, incarnation: 1, active: true, version: "5.0.8"})
		f := &agentv1.HealthFacts{}
		for k := range 5 {
			f.Probes = append(f.Probes,
				&agentv1.RangeProbe{HostId: []byte(fmt.Sprintf("%016d", (i+k+1)%n)),
					Answers: []*agentv1.ProbeAnswer{{Consistency: "QUORUM", Ok: true}}})
		}
		all[name] = healthReport{node: name, seq: 7, seen: time.Unix(int64(i), 0), counts: true, facts: f}
	}
	return views, known, all
}

func witnessed(views []View, known []enrolledNode, all map[string]healthReport) []MemberHealth {
	var names []string
	for _, e := range known {
		names = append(names, e.name)
	}
	members := membersOf(views, names)
	tell := indexWitnesses(views, all)
	for i := range members {
		members[i].Witnesses = tell.witnessesOf(members[i])
	}
	return members
}

// The witnesses of a member must not grow with the ring, except for those that report a problem.
func TestALargeRingIsToldInFewWords(t *testing.T) {
	views, known, all := large(300)
	r := ringFrom(views, known)
	if len(r.Members) != 300 || len(r.Doubts) != 1 || r.Doubts[0].Code != "views-differ" || !r.Members[299].Up {
		t.Fatalf("%d members, doubts %v", len(r.Members), r.Doubts)
	}
	members := witnessed(views, known, all)
	probed := 0
	for i, m := range members {
		lacks := 0
		for _, w := range m.Witnesses {
			if w.Lacks {
				lacks++
			}
			if w.Probe != nil {
				probed++
			}
		}
		if n := len(m.Witnesses); n < 5 || n > 13 || lacks != min(1, max(0, 1-i)) {
			t.Errorf("%s has %d witnesses, %d of which lack it", m.Node, n, lacks)
		}
	}
	if probed != 1500-1 { // the last node does not see the first, so its probe of it is omitted
		t.Errorf("%d of 1500 probes are told", probed)
	}
}

// Run with: go test ./controller/fleet/nodes/ring -run - -bench Thousand.
func BenchmarkARingOfAThousand(b *testing.B) {
	views, known, all := large(1000)
	b.Run("members", func(b *testing.B) {
		for b.Loop() {
			ringFrom(views, known)
		}
	})
	b.Run("health", func(b *testing.B) {
		for b.Loop() {
			witnessed(views, known, all)
		}
	})
}
