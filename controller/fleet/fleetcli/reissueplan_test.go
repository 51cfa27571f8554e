package fleetcli

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

func TestAReissueStartsWithTheFirstExpiryAndSkipsBlockedNodes(t *testing.T) {
	noon := time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	node := func(name string, end time.Duration, change func(*api.Node)) api.Node {
		n := api.Node{Name: "tenants/default/clusters/prod/nodes/" + name, State: "active",
			Stores: []api.Store{{NotAfter: noon.Add(end)}}}
		n.Agent.Connected, n.Agent.Mode = true, "manage"
		if change != nil {
			change(&n)
		}
		return n
	}
	able, left := ReissuePlan([]api.Node{node("n1", 3*time.Hour, nil), node("n2", -time.Hour, nil),
		node("n3", 0, func(n *api.Node) { n.State = "suspended" }),
		node("n4", 0, func(n *api.Node) { n.Agent.Connected = false }), node("n5", 0, func(n *api.Node) { n.Agent.Mode = "observe" }),
		node("n6", 0, func(n *api.Node) { n.Agent.Hold = "x" }), node("n7", 0, func(n *api.Node) { n.Frozen = &api.Freeze{} }),
		node("n8", 0, func(n *api.Node) { n.Stores = nil })})
	if len(able) != 2 || cli.Short(able[0].Name) != "prod/n2" || len(left) != 6 {
		t.Errorf("%v %v", able, left)
	}
	before := PlanOf(able)
	able[0].Stores[0].LeafSHA256 = "other"
	if PlanOf(able) == before {
		t.Error("a plan outlives the certificates that it was made for")
	}
}
