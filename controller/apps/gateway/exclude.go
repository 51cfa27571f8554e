package gateway

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// exclude sets Excluded on each node that gateways must not route to. It is pure.
func exclude(nodes []Node, views []ring.View) {
	claims := map[string][]int{}
	for i := range nodes {
		if nodes[i].Excluded = objection(nodes[i], views); nodes[i].Excluded == "" {
			claims[nodes[i].HostID] = append(claims[nodes[i].HostID], i)
		}
	}
	// A node's data can move to another machine with its host ID. The stopped one then yields.
	for _, twins := range claims {
		for _, i := range twins {
			rival := func(j int) bool { return j != i && (nodes[j].Running || !nodes[i].Running) }
			if at := slices.IndexFunc(twins, rival); at >= 0 {
				nodes[i].Excluded = resource.Short(nodes[twins[at]].Name) + " reports the same host ID; remove the copy with `csm node remove`"
			}
		}
	}
}

func objection(n Node, views []ring.View) string {
	isNode := func(p ring.Peer) bool { return p.HostID == n.HostID }
	switch {
	case n.Store == "":
		return "its CQL port has no TLS; enable client_encryption_options"
	case n.HostID == "":
		return "its agent has not reported a host ID; Cassandra must run, and nodetool must work for the agent"
	case isOutside(n, views, isNode):
		return "it has left the ring, or has not joined it"
	case slices.Contains(n.Names.All(), n.Host):
		return ""
	}
	// An agent reports its own address. Without a second source, one compromised node could aim the gateway at any host.
	confirms := func(v ring.View) bool {
		return v.Node != n.Name && slices.ContainsFunc(v.Members, func(p ring.Peer) bool { return isNode(p) && p.Address.String() == n.Host })
	}
	if slices.ContainsFunc(views, confirms) {
		return ""
	}
	return fmt.Sprintf("its address %.64q is not one of its names, and no other node confirms it; add it with `csm node set-names`", n.Host)
}

// isOutside reports whether the views show that a node is no member. Without evidence, as while agents reconnect, it is one.
func isOutside(n Node, views []ring.View, isNode func(ring.Peer) bool) bool {
	var own []ring.Peer
	if i := slices.IndexFunc(views, func(v ring.View) bool { return v.Node == n.Name }); i >= 0 {
		own = views[i].Members
	}
	switch listsItself := slices.ContainsFunc(own, isNode); {
	case len(own) > 0 && !listsItself:
		return true
	case len(own) > 1 && n.Running: // the others list the ring only every ten minutes, so they may not know a new node yet
		return false
	}
	see, lack := ring.Witnesses(views, n.Name, isNode)
	// A running node that sees only itself may be the ring, and the single other witness the stray.
	return len(see) == 0 && (len(lack) > 1 || len(lack) == 1 && !n.Running)
}
