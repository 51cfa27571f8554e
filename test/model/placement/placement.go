// Package placement is a model of where Cassandra puts replicas and of which reads it answers: enough of it to ask what an agent would
// find on any ring, without starting one.
//
// It follows SimpleStrategy, NetworkTopologyStrategy, ReplicaPlans and ConsistencyLevel of Cassandra 4.0 to 5.0, and shares no code with
// what it tests. The same reads on a real ring are in agent/survey and in test/harness/ring.
package placement

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
)

// Strategies, by the names of their classes.
const (
	Simple     = "SimpleStrategy"
	Topology   = "NetworkTopologyStrategy"
	Everywhere = "EverywhereStrategy"
	Local      = "LocalStrategy"
)

// Factor is how many replicas are wanted, and how many of them are transient.
type Factor struct{ All, Transient int }

// Keyspace is how a keyspace is replicated: Factors by data centre, under "" for SimpleStrategy.
type Keyspace struct {
	Strategy string
	Factors  map[string]Factor
}

// Node is a member of the ring. One without tokens coordinates and holds nothing (join_ring: false).
type Node struct {
	DC, Rack string
	Tokens   []int64
	Down     bool
}

// Ring is a ring; its ranges are worked out once for a keyspace.
type Ring struct {
	Nodes    []*Node
	Keyspace Keyspace
	ranges   []Range
}

// Range is what lies before its token, up to the one before it.
type Range struct {
	Token    int64
	replicas []replica
}

type replica struct {
	node int
	full bool
}

// New places the replicas.
func New(nodes []*Node, k Keyspace) *Ring {
	r := &Ring{Nodes: nodes, Keyspace: k}
	owner := map[int64]int{}
	for i, n := range nodes {
		for _, t := range n.Tokens {
			owner[t] = i
		}
	}
	var owners []int
	for _, t := range slices.Sorted(maps.Keys(owner)) {
		r.ranges, owners = append(r.ranges, Range{Token: t}), append(owners, owner[t])
	}
	for i := range r.ranges {
		around := slices.Concat(owners[i:], owners[:i])
		if k.Strategy == Topology {
			r.ranges[i].replicas = r.byTopology(around)
		} else {
			r.ranges[i].replicas = r.inOrder(around)
		}
	}
	return r
}

// inOrder is SimpleStrategy.calculateNaturalReplicas. Without a factor it returns all nodes.
func (r *Ring) inOrder(around []int) (out []replica) {
	f := r.factor()
	for _, o := range around {
		if len(out) == f.All {
			break
		}
		if !slices.ContainsFunc(out, func(x replica) bool { return x.node == o }) {
			out = append(out, replica{o, len(out) < f.All-f.Transient})
		}
	}
	return out
}

// byTopology is NetworkTopologyStrategy.calculateNaturalReplicas: in each data centre the next owners around the ring, a rack twice only
// where there are fewer racks than replicas.
func (r *Ring) byTopology(around []int) (out []replica) {
	for dc, f := range r.Keyspace.Factors {
		racks, owners := map[string]bool{}, 0
		for _, n := range r.Nodes {
			if n.DC == dc && len(n.Tokens) > 0 {
				racks[n.Rack] = true
				owners++
			}
		}
		left, repeats := min(f.All, owners), f.All-len(racks)
		transient := max(0, f.Transient-(f.All-left))
		seen, taken := map[string]bool{}, map[int]bool{}
		for _, o := range around {
			n := r.Nodes[o]
			if left == 0 {
				break
			}
			if n.DC != dc || taken[o] || seen[n.Rack] && repeats <= 0 {
				continue
			}
			if seen[n.Rack] {
				repeats--
			}
			seen[n.Rack], taken[o] = true, true
			out = append(out, replica{o, left > transient})
			left--
		}
	}
	return out
}

// factor is what all data centres have together.
func (r *Ring) factor() (f Factor) {
	switch r.Keyspace.Strategy {
	case Local:
		return Factor{All: 1}
	case Everywhere:
		for _, n := range r.Nodes {
			f.All += min(len(n.Tokens), 1)
		}
		return f
	}
	for _, x := range r.Keyspace.Factors {
		f.All, f.Transient = f.All+x.All, f.Transient+x.Transient
	}
	return f
}

// Answers reports whether a coordinator in a data centre can read a range at a level now: ConsistencyLevel.blockFor of
// the live replicas, one of them full.
func (r *Ring) Answers(x Range, level cql.Consistency, dc string) bool {
	local := level == cql.LocalQuorum || level == cql.LocalOne
	live, full := 0, 0
	for _, p := range x.replicas {
		if n := r.Nodes[p.node]; !n.Down && (!local || n.DC == dc) {
			live++
			if p.full {
				full++
			}
		}
	}
	wanted := r.factor().All
	if local && r.Keyspace.Strategy == Topology {
		wanted = r.Keyspace.Factors[dc].All
	}
	if level != cql.All {
		wanted = wanted/2 + 1
	}
	if level == cql.LocalOne {
		wanted = 1
	}
	return live >= wanted && full > 0
}

// At is the range of a token.
func (r *Ring) At(token int64) Range {
	i, _ := slices.BinarySearchFunc(r.ranges, token, func(x Range, t int64) int { return cmp.Compare(x.Token, t) })
	return r.ranges[i%len(r.ranges)]
}

// Serves reports whether an application that reads at a level in a data centre gets each range now.
func (r *Ring) Serves(level cql.Consistency, dc string) bool {
	return !slices.ContainsFunc(r.ranges, func(x Range) bool { return !r.Answers(x, level, dc) })
}

// FailsWithout reports whether some range that is answered now would not be without the node with this index.
func (r *Ring) FailsWithout(node int, level cql.Consistency, dc string) bool {
	n := r.Nodes[node]
	was := n.Down
	defer func() { n.Down = was }()

	return slices.ContainsFunc(r.ranges, func(x Range) bool {
		n.Down = was
		isAnswered := r.Answers(x, level, dc)

		n.Down = true
		return isAnswered && !r.Answers(x, level, dc)
	})
}
