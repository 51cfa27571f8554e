package survey

import (
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/internal/clip"
	"github.com/cassandra-security-manager/csm/internal/cql"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Controllers of release 1.1 and earlier do not read the keyspaces. This file computes the summary that they read instead.

// placementOf computes how many racks a data centre needs so that no rack holds two replicas of a range. It also lists
// the keyspaces for which no number is enough. NetworkTopologyStrategy puts each replica in a different rack while it
// can.
func placementOf(keyspaces []cql.Row) *agentv1.Placement {
	p := &agentv1.Placement{Thin: new("")}
	for _, k := range keyspaces {
		name, how := k.Text("keyspace_name"), replicationOf(k.Map("replication"))
		if slices.Contains(own, name) {
			continue
		}

		if name == "system_auth" {
			p.AuthReplicas = uint32(how.fewestByRack())
		} else if how.isThin() && *p.Thin == "" {
			*p.Thin = clip.Bytes(name, 64)
		}

		most := 0
		for _, n := range how.factors {
			most = max(most, n)
		}
		switch how.class {
		case localStrategy, everywhereStrategy: // no replicas, or the same on every node
		case topologyStrategy:
			p.Replicas = max(p.Replicas, uint32(most))
		case simpleStrategy:
			if most > 1 {
				p.Scattered = append(p.Scattered, clip.Bytes(name, 64))
			}
		default:
			p.Scattered = append(p.Scattered, clip.Bytes(name, 64))
		}
	}
	slices.Sort(p.Scattered)
	p.Scattered = p.Scattered[:min(len(p.Scattered), maxSingle)]
	return p
}

// fewestByRack returns the fewest replicas in a data centre, or 1 if they are not placed by rack.
func (r replication) fewestByRack() int {
	if r.class != topologyStrategy || len(r.factors) == 0 {
		return 1
	}
	return slices.Min(slices.Collect(maps.Values(r.factors)))
}

// isThin reports whether a range can lose its QUORUM when one node is down in each of several data centres.
func (r replication) isThin() bool {
	replicas := 0
	for _, n := range r.factors {
		replicas += n
	}

	switch r.class {
	case localStrategy, everywhereStrategy:
		return false
	case simpleStrategy:
		return replicas > 1
	case topologyStrategy:
		spare := replicas - (replicas/2 + 1)
		return len(r.factors) > 1 && spare < len(r.factors)
	}
	return true
}
