package fleetcli

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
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

func TestOneNodeHoldsUpNoOtherInAReissue(t *testing.T) {
	obstacle := func(code string) func(*api.Node) {
		return func(n *api.Node) { n.Obstacle = &api.Obstacle{Code: code, Message: "cause", Remedy: "remedy"} }
	}

	for name, c := range map[string]struct {
		change func(*api.Node)
		want   string
	}{
		"healthy":          {func(*api.Node) {}, "prod/first prod/second"},
		"blocked store":    {obstacle("store-blocked"), "prod/second"},
		"contested store":  {obstacle("store-contested"), "prod/second"},
		"another CA":       {obstacle("not-taken-over"), "prod/second"},
		"missing names":    {obstacle("names-required"), "prod/second"},
		"unknown obstacle": {obstacle("of-a-later-release"), "prod/second"},
		"gave up":          {obstacle("gave-up"), "prod/second prod/first"},
		"refused":          {obstacle("move-refused"), "prod/second prod/first"},
		"rolled back":      {func(n *api.Node) { n.Stores[0].State = "rolled-back" }, "prod/second prod/first"},
		"gave up and held": {func(n *api.Node) { obstacle("gave-up")(n); n.Agent.Hold = "disk" }, "prod/second"},
		"frozen until":     {func(n *api.Node) { n.Frozen = &api.Freeze{Until: time.Unix(9, 0)} }, "prod/second"},
		"between pushes":   {func(n *api.Node) { n.Agent.Pushed, n.Agent.Connected = true, false }, "prod/second"},
	} {
		var nodes []api.Node
		for i, id := range []string{"first", "second"} {
			nodes = append(nodes, api.Node{Name: "tenants/default/clusters/prod/nodes/" + id, State: "active",
				Agent: api.AgentView{Connected: true, Mode: "manage"}, Stores: []api.Store{{NotAfter: time.Unix(int64(i), 0)}}})
		}
		c.change(&nodes[0])

		able, _ := ReissuePlan(nodes)

		var order []string
		for _, n := range able {
			order = append(order, cli.Short(n.Name))
		}
		if got := strings.Join(order, " "); got != c.want {
			t.Errorf("%s: got the order %q, want %q", name, got, c.want)
		}
	}
}

func TestAReissueGoesOnOnlyAfterAFailureBeforeTheInstall(t *testing.T) {
	const generation = 7
	blocked := &api.Obstacle{Code: "store-blocked"}

	for name, c := range map[string]struct {
		reason string
		node   api.Node
		want   bool
	}{
		"refused":              {"move-refused", api.Node{}, true},
		"rolled back":          {"move-rolled-back", api.Node{Obstacle: blocked}, false},
		"blocked":              {"still-running", api.Node{Obstacle: blocked}, true},
		"blocked while moving": {"still-running", api.Node{Obstacle: blocked, Claim: &api.Move{}}, false},
		"blocked after it":     {"still-running", api.Node{Obstacle: blocked, Stores: []api.Store{{Installed: generation}}}, false},
		"slow":                 {"still-running", api.Node{Agent: api.AgentView{Connected: true}, Stores: []api.Store{{}}}, false},
	} {
		if got := failedBeforeInstall(c.node, generation, fault.New(fault.Running, c.reason, "failed")); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
