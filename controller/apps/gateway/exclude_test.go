package gateway

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// member returns the running node "1", "2" or "3", whose host ID is its name.
func member(id string) Node {
	address := "10.0.0." + id
	return Node{Name: id, HostID: id, Running: true, Store: "node", Host: address, Port: 9042, Names: nodenames.Names{IPs: []string{address}}}
}

// sees returns the view of a node that lists one member for each digit.
func sees(node, members string) ring.View {
	v := ring.View{Node: node, Counts: strings.Contains(members, node)}
	for _, id := range strings.Split(members, "") {
		v.Members = append(v.Members, ring.Peer{HostID: id, Address: netip.MustParseAddr("10.0.0." + id)})
	}
	return v
}

func TestOnlyMembersOfTheRingHaveARoute(t *testing.T) {
	whole := []ring.View{sees("1", "123"), sees("2", "123"), sees("3", "123")}
	stopped := func(n *Node) { n.Running = false }
	for _, c := range []struct {
		name     string
		change   func(third *Node)
		views    []ring.View
		excluded string
	}{
		{name: "a member", views: whole},
		{name: "a member that is down", change: stopped, views: whole},
		{name: "no agent has reported a view"},
		{name: "joined, and the others do not know yet", views: []ring.View{sees("1", "12"), sees("2", "12"), sees("3", "123")}},
		{name: "decommissioned, and the others do not know yet", views: []ring.View{whole[0], whole[1], sees("3", "12")}, excluded: "left"},
		{name: "removed while down", change: stopped, views: []ring.View{sees("1", "12"), whole[2]}, excluded: "left"},
		{name: "a ring of its own", views: []ring.View{sees("1", "12"), sees("2", "12"), sees("3", "3")}, excluded: "not joined"},
		{name: "alone, beside one stray", views: []ring.View{sees("1", "1"), sees("3", "3")}},
		{name: "no TLS for clients", change: func(n *Node) { n.Store = "" }, views: whole, excluded: "no TLS"},
		{name: "never started", change: func(n *Node) { n.HostID = "" }, views: whole, excluded: "host ID"},
		{name: "an address that others confirm", change: func(n *Node) { n.Names.IPs = nil }, views: whole},
		{name: "an address that only it confirms", change: func(n *Node) { n.Names.IPs = nil }, views: whole[2:], excluded: "set-names"},
		{name: "another host's address", change: func(n *Node) { n.Host = "192.0.2.1" }, views: whole, excluded: "set-names"},
		{name: "another node's address", change: func(n *Node) { n.Host = "10.0.0.1" }, views: whole, excluded: "set-names"},
	} {
		nodes := []Node{member("3")}
		if c.change != nil {
			c.change(&nodes[0])
		}
		exclude(nodes, c.views)
		if got := nodes[0].Excluded; !strings.Contains(got, c.excluded) || (got == "") != (c.excluded == "") {
			t.Errorf("%s: excluded is %q, want %q", c.name, got, c.excluded)
		}
	}
}

func TestOfTwoNodesWithOneHostIDOnlyASingleRunningOneHasARoute(t *testing.T) {
	for _, secondRuns := range []bool{false, true} {
		nodes := []Node{member("1"), member("2")}
		nodes[1].HostID, nodes[1].Running = "1", secondRuns
		exclude(nodes, nil)
		if (nodes[0].Excluded != "") != secondRuns || nodes[1].Excluded == "" {
			t.Errorf("the second runs: %v; %+v", secondRuns, nodes)
		}
	}
}

func TestTheMetadataServiceFollowsMostNodesToANewAuthority(t *testing.T) {
	for served, want := range map[string]string{"": "new", "old old": "old", "new old old": "old", "old new": "new", "old new new": "new"} {
		r := Ring{Authority: "new", Nodes: []Node{{}, {Authority: "old", Excluded: "left"}}}
		for _, a := range strings.Fields(served) {
			r.Nodes = append(r.Nodes, Node{Authority: a})
		}
		if got := r.ServedAuthority(); got != want {
			t.Errorf("nodes serve %q: got %s, want %s", served, got, want)
		}
	}
}

func TestTheConfigurationTakesShortAndFullNames(t *testing.T) {
	const full = "tenants/default/clusters/prod/gateways/main"
	for name, want := range map[string]string{"prod/main": full, full: full, "main": "", "prod/": "", "Prod/main": "",
		"tenants/default/clusters/prod/nodes/main": ""} {
		if got := (Config{Name: name}).FullName(); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}
