//go:build linux && components

package replicas

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
	"github.com/cassandra-security-manager/csm/test/model/placement"
)

const (
	quickRings = 400
	fullRings  = 10_000
	// maxShown limits the failures that one check prints.
	maxShown = 5
)

func TestCassandraAgrees(t *testing.T) {
	count := quickRings
	if tier.IsFull() {
		count = fullRings
	}
	verdicts := askCassandra(t, count)

	run := func(name string, check func(*tally, verdict)) {
		t.Run(name, func(t *testing.T) {
			c := &tally{t: t, shares: map[string]share{}}
			for _, v := range verdicts {
				check(c, v)
			}
			c.report()
		})
	}

	run("Lost misses no loss", checkLost)
	run("a rack that may stop costs no more than one member", checkRacks)
	run("a stop that adds nothing fails no further range", checkStops)
	run("the placement model answers the same reads", checkPlacement)
}

type share struct{ hits, of int }

// A tally collects the failures and the figures of one check.
type tally struct {
	t                *testing.T
	judged, failures int
	shares           map[string]share
}

// judge counts a claim, and reports it if Cassandra refutes it.
func (c *tally) judge(isRefuted bool, describe func() string) {
	c.judged++
	if !isRefuted {
		return
	}

	if c.failures++; c.failures <= maxShown {
		c.t.Error(describe())
	}
}

func (c *tally) count(name string, isHit bool) {
	s := c.shares[name]
	s.of++
	if isHit {
		s.hits++
	}
	c.shares[name] = s
}

func (c *tally) report() {
	if c.judged == 0 {
		c.t.Error("the rings gave this check nothing to judge")
	}

	c.t.Logf("Cassandra refutes %d of %d claims", c.failures, c.judged)
	for _, name := range slices.Sorted(maps.Keys(c.shares)) {
		s := c.shares[name]
		c.t.Logf("%s: %d of %d (%.1f%%)", name, s.hits, s.of, 100*float64(s.hits)/float64(s.of))
	}
}

func (v verdict) judgedQueries() []query {
	return slices.DeleteFunc(slices.Clone(v.Queries), func(q query) bool { return q.Level == all })
}

func checkLost(c *tally, v verdict) {
	r, queries, kind := v.topology(), v.judgedQueries(), "single tokens"
	if v.hasVnodes {
		kind = "vnodes"
	}

	for _, down := range v.Sets[1:] {
		out, losesAny := r.Lost(down.hostIDs()...), false
		if len(out.Unknown) > 0 {
			c.t.Fatalf("got the unknown facts %q, want none: %v", out.Unknown, v)
		}

		for _, q := range queries {
			isLost := v.loses(down, q)
			losesAny = losesAny || isLost

			if slices.Contains(out.Losses, q.loss()) {
				c.count(fmt.Sprintf("%s, needless losses at %s", kind, q.Level), !isLost)
			} else {
				c.judge(isLost, func() string { return fmt.Sprintf("Lost misses %v without %v: %v", q, down.members(), v) })
			}
		}

		if len(out.Losses) > 0 {
			c.count(kind+", sets called unsafe that lose nothing", !losesAny)
			c.count(kind+", sets called unsafe that lose nothing, "+v.Strategy, !losesAny)
		}
		c.count(kind+", needlessly careful among all sets", len(out.Losses) > 0 && !losesAny)
	}
}

func checkRacks(c *tally, v verdict) {
	isByRack := v.topology().WhyNotByRack() == ""
	c.count("rings that may go by rack", isByRack)
	if !isByRack {
		return
	}

	for _, rack := range v.racks {
		checkStop(c, v, stop{rack: rack, stopping: rack})
	}
}

func checkStops(c *tally, v verdict) {
	r := v.topology()
	for _, s := range v.stops {
		if r.Added(s.stopping.hostIDs(), s.down.hostIDs()).IsNone() {
			checkStop(c, v, s)
		}
	}
}

// checkStop wants no further range to fail at a level that survives each single member of the rack.
func checkStop(c *tally, v verdict, s stop) {
	for _, q := range v.judgedQueries() {
		if !v.survivesEach(s.rack, q) {
			continue
		}

		failsMore := !v.refused(s.stopping|s.down, q).isWithin(v.refused(s.down, q))
		if v.isGivenUp(s.stopping, q) {
			c.count("local levels of SimpleStrategy that Lost gives up for one member, and that only the stop loses", failsMore)
			continue
		}

		c.judge(failsMore, func() string {
			return fmt.Sprintf("%v fails if %v stop while %v are down: %v", q, s.stopping.members(), s.down.members(), v)
		})
	}
}

// isGivenUp reports the one known limit of Added. With SimpleStrategy over several data centres, only the tokens say how many
// replicas are local. Lost names the loss for one member already, so Added does not protect that level.
func (v verdict) isGivenUp(stopping set, q query) bool {
	if v.Strategy != topology.Simple || q.Datacenter == "" {
		return false
	}

	r := v.topology()
	if len(r.Datacenters()) == 1 {
		return false
	}
	return slices.ContainsFunc(stopping.hostIDs(), func(id string) bool { return slices.Contains(r.Lost(id).Losses, q.loss()) })
}

// modelLevels are those that the placement model knows.
var modelLevels = map[topology.Level]cql.Consistency{topology.LocalQuorum: cql.LocalQuorum, topology.Quorum: cql.Quorum, all: cql.All}

func checkPlacement(c *tally, v verdict) {
	model, tokens := v.placement(), v.tokens()
	for _, down := range v.Sets {
		for i, n := range model.Nodes {
			n.Down = down.has(i)
		}

		for _, q := range v.Queries {
			level, isKnown := modelLevels[q.Level]
			if !isKnown {
				continue
			}

			refused := v.refused(down, q)
			for i, token := range tokens {
				got, want := model.Answers(model.At(token), level, q.Datacenter), !refused.has(i)
				c.judge(got != want, func() string {
					return fmt.Sprintf("%v at token %d without %v: got answered=%t, want %t: %v", q, token, down.members(), got, want, v)
				})
			}
		}
	}
}

func (s *sample) placement() *placement.Ring {
	var nodes []*placement.Node
	for _, m := range s.Members {
		nodes = append(nodes, &placement.Node{DC: m.Datacenter, Rack: m.Rack, Tokens: m.Tokens})
	}

	k := placement.Keyspace{Strategy: s.Strategy, Factors: map[string]placement.Factor{}}
	for datacenter, f := range s.factors {
		k.Factors[datacenter] = placement.Factor{All: f.Replicas, Transient: f.Transient}
	}
	return placement.New(nodes, k)
}
