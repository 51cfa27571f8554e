//go:build unix

package securing

import (
	"hash/fnv"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/test/model/placement"
)

// This file puts the roles on the replicas of system_auth. Cassandra reads a role for each query, once its cache has expired.

// authKeyspace returns the replication of system_auth.
func (w *world) authKeyspace() placement.Keyspace {
	if !w.isReplicated {
		return simple(1)
	}

	auth := byDatacenter()
	for _, h := range w.owners() {
		auth.Factors[h.datacenter] = placement.Factor{All: min(auth.Factors[h.datacenter].All+1, 3)}
	}
	return auth
}

func tokenOf(role string) int64 {
	hash := fnv.New64()
	hash.Write([]byte(role))
	return int64(hash.Sum64())
}

// judgeLogins checks that the restart of a node leaves each other node a replica of its clients' roles, unless the plan has named
// that outage. A node that has stopped by itself does not count.
func (w *world) judgeLogins(h *host) {
	owners := w.owners()
	if w.acceptsLoginOutage || w.isLarge || !slices.Contains(owners, h) {
		return
	}

	ring := placement.New(w.placeReplicas().Nodes, w.authKeyspace())
	answers := func(coordinator *host, c *client, isDown func(*host) bool) bool {
		for i, x := range owners {
			ring.Nodes[i].Down = isDown(x)
		}

		level := cql.LocalQuorum
		if coordinator.running.AuthReads == authreads.OneReplica {
			level = cql.LocalOne
		}
		return ring.Answers(ring.At(tokenOf(c.role)), level, coordinator.datacenter)
	}

	restarts := func(x *host) bool { return x.running == nil && x.restart != nil }
	for _, coordinator := range w.runningHosts() {
		if coordinator == h || !coordinator.running.HasLogins() {
			continue
		}

		for _, c := range w.clientsOf(coordinator) {
			if c.role != "" && answers(coordinator, c, restarts) && !answers(coordinator, c, func(x *host) bool { return x == h || restarts(x) }) {
				w.failf("while %s restarts, %s cannot read the role %s, and the plan has named no such outage", h.name, coordinator.name, c.role)
			}
		}
	}
}

// hasLogin reports whether an agent can query its node.
func (w *world) hasLogin(h *host) bool {
	return w.agentsHaveLogin || h.running == nil || !h.running.HasLogins()
}
