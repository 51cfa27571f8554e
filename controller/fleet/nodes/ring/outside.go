package ring

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
)

const LeaversSchema = `CREATE INDEX ring_seen_host ON ring_seen (cluster, host_id);`

// findCoordinators returns the enrolled nodes that serve clients but own no token (join_ring: false). `nodetool status`
// lists nodes by token, so they appear in no view, not even their own. It is pure.
func findCoordinators(views []View, known []enrolledNode) (out []Member) {
	alone := map[string]bool{}
	for _, v := range views {
		hasListed := v.failed == "" && len(v.Members) > 0
		alone[v.Node] = hasListed && v.hostID == ""
	}
	for _, e := range known {
		if alone[e.name] {
			out = append(out, Member{Node: e.name, Incarnation: e.incarnation, Active: e.active, Version: e.version,
				Datacenter: e.dc, Rack: e.rack})
		}
	}
	return out
}

// outsiders identifies the enrolled nodes that are not members of their ring.
type outsiders struct {
	revoked map[string]bool
}

// joinedNode is a node whose agent has joined.
type joinedNode struct {
	name    string
	revoked bool
}

var joinedNodes = derived.List[joinedNode]{Name: "joined", Read: readJoined, Child: func(n *joinedNode) string { return n.name },
	From: map[string]string{"nodes": "name", "agents": "node"}}

func readJoined(ctx context.Context, q state.Querier, first, last string) ([]joinedNode, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (n joinedNode, err error) { return n, r.Scan(&n.name, &n.revoked) },
		`SELECT n.name, g.state IS 'revoked' FROM nodes n LEFT JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.name BETWEEN ? AND ? AND n.incarnation > 0 ORDER BY n.name`, first, last)
}

// joinedIn returns the names of a cluster's joined nodes, and the data to tell which are outside the ring.
func joinedIn(ctx context.Context, q state.Querier, cluster string) (names []string, o outsiders, err error) {
	nodes, err := joinedNodes.Of(ctx, q, cluster)
	if err != nil {
		return nil, o, err
	}
	names, o.revoked = make([]string, len(nodes)), map[string]bool{}
	for i, n := range nodes {
		if names[i] = n.name; n.revoked {
			o.revoked[n.name] = true
		}
	}
	return names, o, nil
}

// isOutside reports whether a node is outside the ring: no view that counts contains it, not even its own. A former member
// must also be missing from two other views, or have been removed by an operator. One view is not enough, because it
// may come from a partitioned node.
func (o outsiders) isOutside(m MemberHealth) bool {
	if m.Node == "" { // only the ring knows of it
		return false
	}
	if m.Address != "" { // some view lists it
		return false
	}
	if m.neverStarted() || o.revoked[m.Node] {
		return true
	}

	lacks := 0
	for _, w := range m.Witnesses {
		if w.Lacks {
			lacks++
		}
	}
	return lacks >= 2
}

// Departed returns the nodes that an operator has removed and that the ring no longer lists. Reports leave them out. A removed
// node that is still a member, or whose ring no agent can list, is not among them.
func Departed(ctx context.Context, q state.Querier, cluster string) (map[string]bool, error) {
	enrolled, o, err := joinedIn(ctx, q, cluster)
	if err != nil || len(o.revoked) == 0 {
		return nil, err
	}
	views, err := Views(ctx, q, cluster)
	if err != nil {
		return nil, err
	}

	listed := false
	for _, m := range membersOf(views, enrolled) {
		if m.Address != "" {
			listed = true
			delete(o.revoked, m.Node)
		}
	}
	if !listed {
		return nil, nil
	}
	return o.revoked, nil
}
