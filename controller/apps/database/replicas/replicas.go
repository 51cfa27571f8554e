// Package replicas plans the replication of system_auth: three replicas in each data centre, or one on each node of a smaller one.
//
// It only decides. A data centre stays in the plan while the ring has a member there, whether that member runs or not.
package replicas

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

const alter = "ALTER KEYSPACE system_auth WITH replication = "

// Layout is a ring and its replication of system_auth.
type Layout struct {
	// Options are those in system_schema.keyspaces.
	Options map[string]string
	// Nodes counts the members of each data centre, including those that are down.
	Nodes map[string]int
	// Joining are the data centres that have an agent, but no member yet.
	Joining []string
}

// Step is one statement of a plan. A repair must follow it.
type Step struct {
	CQL string
	// RepairFirst is set if the step is safe only while all present replicas are complete.
	RepairFirst bool
}

// Simple reports whether the replicas ignore data centres.
func (l Layout) Simple() bool { return strings.HasSuffix(l.Options["class"], "SimpleStrategy") }

// known is false for another vendor's strategy, and while the data centre of a member is unknown.
func (l Layout) known() bool {
	return len(l.Nodes) > 0 && l.Nodes[""] == 0 && (l.Simple() || strings.HasSuffix(l.Options["class"], "NetworkTopologyStrategy"))
}

func (l Layout) factor(option string) int {
	f, _ := topology.ParseFactor(l.Options[option]) // zero for an absent option, and for the class
	return f.Replicas
}

// wanted returns the replicas that a data centre is to have.
func (l Layout) wanted(datacenter string) int {
	return topology.UsualFactor(l.Nodes[datacenter]).Replicas
}

// capacity returns the number of nodes that can hold the replicas of an option.
func (l Layout) capacity(option string) (nodes int) {
	if !l.Simple() {
		return l.Nodes[option]
	}
	for _, n := range l.Nodes {
		nodes += n
	}
	return nodes
}

// Repairable reports whether each replica has a node. Otherwise Cassandra refuses every read at consistency ALL.
func (l Layout) Repairable() bool {
	for option := range l.Options {
		if l.known() && l.factor(option) > l.capacity(option) {
			return false
		}
	}
	return true
}

// Failures says why logins or role changes fail although all nodes run. localReads is set if logins read only their own data centre.
func (l Layout) Failures(localReads bool) (out []string) {
	if !l.known() {
		return nil
	}

	datacenters := slices.Sorted(maps.Keys(l.Nodes))
	for _, option := range slices.Sorted(maps.Keys(l.Options)) {
		factor, nodes, place := l.factor(option), l.capacity(option), option
		if l.Simple() {
			place = strings.Join(datacenters, " and ")
		}
		if factor > 0 && nodes == 0 {
			out = append(out, "role changes fail because system_auth names the data centre "+place+", which has no nodes")
		} else if factor > 0 && !(topology.Factor{Replicas: factor}).HasQuorum(nodes) {
			out = append(out, fmt.Sprintf("logins and role changes fail because system_auth has nodes for only %d of its %d replicas in %s",
				nodes, factor, place))
		}
	}
	if !localReads {
		return out
	}

	if l.Simple() && len(datacenters) > 1 {
		return append(out, "logins can fail in "+strings.Join(datacenters, " and ")+" because system_auth uses SimpleStrategy")
	}
	for _, dc := range datacenters {
		if !l.Simple() && l.factor(dc) == 0 {
			out = append(out, "logins fail in the data centre "+dc+" because system_auth has no replica there")
		}
	}
	return out
}

// Shortages describes each data centre that has too few replicas.
func (l Layout) Shortages() (out []string) {
	for _, dc := range slices.Sorted(maps.Keys(l.Nodes)) {
		has := l.factor(dc)
		if l.Simple() {
			has = l.factor("replication_factor")
		}
		if l.known() && has < l.wanted(dc) {
			out = append(out, fmt.Sprintf("%d for %d nodes in %s", has, l.Nodes[dc], dc))
		}
	}
	return out
}

// Plan returns the steps to the wanted replication.
//
// A data centre gains one replica in a step, so that every quorum includes a repaired one. From one to three at once, Cassandra
// refuses correct passwords until the repair ends.
func (l Layout) Plan() (steps []Step) {
	// SimpleStrategy would move roles to the first node of a new data centre, so it must go before that node starts.
	expands := l.Simple() && len(l.Joining) > 0
	if !l.known() || !expands && len(l.Failures(true))+len(l.Shortages()) == 0 {
		return nil
	}

	start := l.fitDatacenters
	if l.Simple() {
		start = l.changeStrategy
	}
	steps, factors := start()

	for {
		before := maps.Clone(factors)
		for dc, has := range before {
			factors[dc] = max(has, min(has+1, l.wanted(dc)))
		}
		if maps.Equal(before, factors) {
			return steps
		}
		steps = append(steps, Step{CQL: statement(factors), RepairFirst: true})
	}
}

// fitDatacenters removes replicas that have no node, and adds new data centres. It moves no replica.
// Both happen in one statement, because Cassandra accepts only options that name exactly the present data centres.
func (l Layout) fitDatacenters() (steps []Step, factors map[string]int) {
	factors = map[string]int{}
	changed := !l.Repairable()
	for dc, nodes := range l.Nodes {
		factors[dc] = min(max(l.factor(dc), 1), nodes)
		changed = changed || factors[dc] != l.factor(dc)
	}

	if changed {
		steps = []Step{{CQL: statement(factors)}}
	}
	return steps, factors
}

// changeStrategy leaves SimpleStrategy. That is certain to keep only the first replica, unless every node has one.
func (l Layout) changeStrategy() (steps []Step, factors map[string]int) {
	total, limit := l.capacity("replication_factor"), 2
	if l.factor("replication_factor") >= total {
		limit = topology.UsualReplicas
	}
	if !l.Repairable() {
		steps = []Step{{CQL: fmt.Sprintf("%s{'class': 'SimpleStrategy', 'replication_factor': %d}", alter, total)}}
	}

	factors = map[string]int{}
	for dc, nodes := range l.Nodes {
		factors[dc] = min(nodes, limit)
	}
	return append(steps, Step{CQL: statement(factors), RepairFirst: true}), factors
}

func statement(factors map[string]int) string {
	parts := []string{"'class': 'NetworkTopologyStrategy'"}
	for _, dc := range slices.Sorted(maps.Keys(factors)) {
		parts = append(parts, fmt.Sprintf("'%s': %d", strings.ReplaceAll(dc, "'", "''"), factors[dc]))
	}
	return alter + "{" + strings.Join(parts, ", ") + "}"
}
