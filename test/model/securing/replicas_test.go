//go:build unix

package securing

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/test/model/placement"
)

// This file gives the ring tokens and keyspaces. It judges restarts by the replicas of each range, and shares no code with CSM for that.

func byDatacenter(factors ...int) placement.Keyspace {
	k := placement.Keyspace{Strategy: placement.Topology, Factors: map[string]placement.Factor{}}
	for i, replicas := range factors {
		k.Factors[fmt.Sprint("dc", i+1)] = placement.Factor{All: replicas}
	}
	return k
}

func simple(replicas int) placement.Keyspace {
	return placement.Keyspace{Strategy: placement.Simple, Factors: map[string]placement.Factor{"": {All: replicas}}}
}

func transient() placement.Keyspace {
	factor := placement.Factor{All: 3, Transient: 1}
	return placement.Keyspace{Strategy: placement.Topology, Factors: map[string]placement.Factor{"dc1": factor, "dc2": factor}}
}

// rackOf places the node with this index in its data centre.
func (r run) rackOf(index int) (rack string, ownsNoToken bool) {
	racks := cmp.Or(r.racks, "abc")
	letter := string(racks[index%len(racks)])
	return fmt.Sprint("r", strings.ToLower(letter)[0]-'a'+1), letter != strings.ToLower(letter)
}

// keyspace returns the replication of the application's data.
func (r run) keyspace() placement.Keyspace {
	if r.data.Strategy != "" {
		return r.data
	}

	var factors []int
	for _, size := range r.sizes {
		factors = append(factors, min(size, 3))
	}
	return byDatacenter(factors...)
}

// owners returns the members that have tokens.
func (w *world) owners() []*host {
	return slices.DeleteFunc(w.members(), func(h *host) bool { return h.ownsNoToken })
}

// keyspaces returns what an agent reads of the data and the roles.
func (w *world) keyspaces() *agentv1.Keyspaces {
	return &agentv1.Keyspaces{Groups: []*agentv1.KeyspaceGroup{groupOf("shop", w.keyspace()), groupOf("system_auth", w.authKeyspace())}}
}

func groupOf(name string, k placement.Keyspace) *agentv1.KeyspaceGroup {
	group := &agentv1.KeyspaceGroup{Names: []string{name}, Strategy: k.Strategy}
	for _, datacenter := range slices.Sorted(maps.Keys(k.Factors)) {
		f := k.Factors[datacenter]
		group.Factors = append(group.Factors, &agentv1.ReplicationFactor{Datacenter: datacenter, Replicas: uint32(f.All), Transient: uint32(f.Transient)})
	}
	return group
}

// placeReplicas returns the ranges of the data, with all owners up. Its nodes are in the order of w.replicasOn.
func (w *world) placeReplicas() *placement.Ring {
	if owners := w.owners(); !slices.Equal(owners, w.replicasOn) {
		vnodes := 16
		if w.isLarge {
			vnodes = 1
		}

		nodes := make([]*placement.Node, len(owners))
		for i, h := range owners {
			nodes[i] = &placement.Node{DC: h.datacenter, Rack: h.rack}
			for random := rand.New(rand.NewPCG(uint64(h.number), 0)); len(nodes[i].Tokens) < vnodes; {
				nodes[i].Tokens = append(nodes[i].Tokens, random.Int64())
			}
		}
		w.replicas, w.replicasOn = placement.New(nodes, w.keyspace()), owners
	}

	for _, n := range w.replicas.Nodes {
		n.Down = false
	}
	return w.replicas
}

// judgeReplicas checks that a restart fails no quorum, unless it would do so alone and the plan has named an outage.
// isNews tells the nodes that have stopped since CSM last asked.
func (w *world) judgeReplicas(h *host, isNews func(*host) bool) {
	for _, level := range []cql.Consistency{cql.LocalQuorum, cql.Quorum} {
		ring := w.placeReplicas()
		at := slices.Index(w.replicasOn, h)
		if at < 0 || !ring.Serves(level, h.datacenter) {
			continue
		}

		if ring.FailsWithout(at, level, h.datacenter) {
			if !w.acceptsOutage && !slices.ContainsFunc(w.hosts, isNews) {
				w.failf("the restart of %s fails %s, and the plan has named no outage", h.name, level)
			}
			continue
		}

		var down []string
		for i, other := range w.replicasOn {
			if other.running == nil && !isNews(other) {
				ring.Nodes[i].Down, down = true, append(down, other.name)
			}
		}
		if ring.FailsWithout(at, level, h.datacenter) {
			w.failf("%s restarts while %v are down, so %s fails", h.name, down, level)
		}
	}
}
