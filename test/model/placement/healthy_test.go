package placement_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/cassandra-security-manager/csm/agent/survey"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/test/model/placement"
)

// nodes draws a ring: data centres with racks, some of them small, and tokens as people and Cassandra deal them out.
func nodes(t *rapid.T) (out []*placement.Node) {
	dcs := rapid.IntRange(1, 3).Draw(t, "data centres")
	for d := range dcs {
		size := rapid.SampledFrom([]int{1, 1, 2, 3, 3, 4, 6}).Draw(t, fmt.Sprint("members of dc", d))
		racks := rapid.IntRange(1, 3).Draw(t, fmt.Sprint("racks of dc", d))
		for i := range size {
			out = append(out, &placement.Node{DC: fmt.Sprint("dc", d), Rack: fmt.Sprint("r", i%racks)})
		}
	}
	return out
}

// deal returns each node its tokens.
func deal(t *rapid.T, ring []*placement.Node) {
	how := rapid.SampledFrom([]string{"1", "16", "256", "uneven", "in blocks", "in turns"}).Draw(t, "tokens")
	random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	taken := map[int64]bool{}
	for i, n := range ring {
		count := map[string]int{"1": 1, "16": 16, "256": 256}[how]
		switch how {
		case "uneven": // the first always owns some: a ring without tokens is none
			count = []int{1, 0, 1, 4, 16, 64}[random.IntN(6)]
			if i == 0 {
				count = 1 + count
			}
		case "in blocks", "in turns": // initial_token by hand: one data centre after the other, or by turns
			place := i
			if how == "in turns" {
				place = i%3*len(ring) + i/3
			}
			n.Tokens = []int64{math.MinInt64 + int64(place)*(math.MaxInt64/int64(2*len(ring)))}
			continue
		}
		for len(n.Tokens) < count {
			if token := int64(random.Uint64()); !taken[token] {
				taken[token] = true
				n.Tokens = append(n.Tokens, token)
			}
		}
	}
}

// keyspace draws how the table that is read is replicated, and data centres that there no longer are.
func keyspace(t *rapid.T, ring []*placement.Node) placement.Keyspace {
	k := placement.Keyspace{Strategy: rapid.SampledFrom([]string{placement.Simple, placement.Simple, placement.Topology,
		placement.Topology, placement.Everywhere, placement.Local}).Draw(t, "strategy"),
		Factors: map[string]placement.Factor{}}
	factor := func(of string) placement.Factor {
		f := placement.Factor{All: rapid.SampledFrom([]int{1, 2, 3, 3, 3, 5}).Draw(t, "replicas of "+of)}
		if f.All > 1 && rapid.IntRange(0, 4).Draw(t, "transient in "+of) == 0 {
			f.Transient = 1
		}
		return f
	}
	switch k.Strategy {
	case placement.Simple:
		k.Factors[""] = factor("all")
	case placement.Topology:
		for _, dc := range append(datacentres(ring), "gone") {
			if rapid.IntRange(0, 3).Draw(t, "replicated to "+dc) > 0 &&
				(dc != "gone" || len(k.Factors) == 0 || rapid.IntRange(0, 4).Draw(t, "gone") == 0) {
				k.Factors[dc] = factor(dc)
			}
		}
	}
	return k
}

func datacentres(ring []*placement.Node) (out []string) {
	for _, n := range ring {
		if !slices.Contains(out, n.DC) {
			out = append(out, n.DC)
		}
	}
	return out
}

func drawn(t *rapid.T) *placement.Ring {
	ring := nodes(t)
	deal(t, ring)
	return placement.New(ring, keyspace(t, ring))
}

func name(i int) string { return fmt.Sprintf("tenants/default/clusters/prod/nodes/n%02d", i) }

// looked is what the controllers know after each agent that is up has looked at the ring.
func looked(t *rapid.T, r *placement.Ring, forbidden cql.Consistency) ring.RingHealth {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	h := ring.RingHealth{HealthSeq: 1}
	for i := range r.Nodes {
		h.Members = append(h.Members, ring.MemberHealth{Node: name(i), HostID: fmt.Sprint(i), HealthSeq: 1, Seen: now})
	}
	for i, n := range r.Nodes {
		if n.Down {
			continue
		}
		f, err := survey.Ring(t.Context(), placement.Reader{Ring: r, Self: i, Forbidden: forbidden}, placement.Table)
		if err != nil {
			t.Fatalf("%s cannot look: %v", name(i), err)
		}
		for k, other := range r.Nodes {
			if k == i {
				continue
			}
			w := ring.Witness{Node: name(i), Up: !other.Down, State: "normal", HealthSeq: 1, Seen: now, Unprobed: f.Unprobed}
			for _, p := range f.Probes {
				if string(p.HostId) == string(placement.HostID(k)) {
					w.Probe = ring.ProbeOf(p)
				}
			}
			h.Members[k].Witnesses = append(h.Members[k].Witnesses, w)
		}
	}
	return h
}

func TestAHealthyRingIsNeverHeld(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := drawn(t)
		forbidden := rapid.SampledFrom([]cql.Consistency{0, 0, cql.Quorum, cql.LocalQuorum, cql.All}).Draw(t, "forbidden by a guardrail")
		h := looked(t, r, forbidden)
		for _, need := range []ring.Need{{HealthSeq: 1}, {HealthSeq: 1, Probe: true}} {
			weighed := h.Weigh(need)
			for i := range r.Nodes {
				if why := weighed.Holds(name(i)); len(why) > 0 {
					t.Fatalf("%s is held: %v", name(i), why)
				}
			}
		}
	})
}

// An application can only use a level that its healthy ring answers at everywhere. Where one node down takes a range away from it, the
// ring is held for that, whatever a plan lets be down; where it takes none away, the ring is held for the node alone.
func TestARingWithOneNodeDownIsHeldWhereAQueryCouldFail(t *testing.T) {
	held := 0
	rapid.Check(t, func(t *rapid.T) {
		r := drawn(t)
		if len(r.Nodes) == 1 || r.Keyspace.Strategy == placement.Local {
			return
		}
		down := rapid.IntRange(0, len(r.Nodes)-1).Draw(t, "down")
		type query struct {
			level cql.Consistency
			dc    string
		}
		var served []query
		for _, dc := range datacentres(r.Nodes) {
			for _, level := range []cql.Consistency{cql.LocalQuorum, cql.Quorum} {
				if r.Serves(level, dc) {
					served = append(served, query{level, dc})
				}
			}
		}
		r.Nodes[down].Down = true
		var fails []string
		for _, q := range served {
			here := slices.ContainsFunc(r.Nodes, func(n *placement.Node) bool { return n.DC == q.dc && !n.Down })
			if here && !r.Serves(q.level, q.dc) {
				fails = append(fails, q.level.String()+" in "+q.dc)
			}
		}
		var quorum, gossip []string
		need := ring.Need{HealthSeq: 1, Without: []string{fmt.Sprint(down)}}
		for _, x := range looked(t, r, 0).Weigh(need).Holds(name((down + 1) % len(r.Nodes))) {
			switch x.Code {
			case "quorum-failed":
				quorum = append(quorum, x.Text)
			case "replica-down":
				gossip = append(gossip, x.Text)
			default:
				t.Errorf("held for %v", x)
			}
		}
		if len(gossip) == 0 {
			t.Error("no message says that it is down")
		}
		if (len(fails) > 0) != (len(quorum) > 0) {
			t.Errorf("fails: %s; held for: %s", strings.Join(fails, ", "), strings.Join(quorum, ", "))
		}
		if len(fails) > 0 {
			held++
		}
	})
	if held == 0 {
		t.Error("no ring was drawn that one node down takes a range from")
	}
}
