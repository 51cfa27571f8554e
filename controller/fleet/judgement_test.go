package fleet

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
)

var judged = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// wellNode returns a node without problems.
func wellNode() Node {
	return Node{Name: "tenants/default/clusters/prod/nodes/n1", Cluster: "tenants/default/clusters/prod", State: record.Active,
		Agent: AgentView{Mode: "manage", Connected: true, Transition: judged.Add(-time.Hour)},
		Stores: []Store{{Name: "tenants/default/clusters/prod/nodes/n1/stores/node", State: "proven", Installed: 7,
			Wanted: "ab", NotAfter: judged.Add(60 * 24 * time.Hour)}}}
}

func TestEachProblemOfANodeHasOneConditionWithANextStep(t *testing.T) {
	t.Parallel()
	away := func(d time.Duration) func(*Node) {
		return func(n *Node) { n.Agent.Connected, n.Agent.Transition = false, judged.Add(-d) }
	}
	ends := func(d time.Duration) func(*Node) { return func(n *Node) { n.Stores[0].NotAfter = judged.Add(d) } }
	store := func(state string) func(*Node) { return func(n *Node) { n.Stores[0].State = state } }
	for name, c := range map[string]struct {
		change func(*Node)
		want   string
	}{
		"well":                        {func(*Node) {}, ""},
		"agent restarts":              {away(10 * time.Second), ""},
		"agent away":                  {away(time.Minute), "warning agent-away"},
		"agent never came":            {func(n *Node) { n.Agent = AgentView{Joined: judged.Add(-time.Hour)} }, "warning agent-away"},
		"agent moves a store":         {func(n *Node) { away(time.Minute)(n); n.Claim = &Move{} }, ""},
		"suspended":                   {func(n *Node) { n.State = record.Suspended }, "error agent-suspended"},
		"removed":                     {func(n *Node) { n.State = record.Revoked; away(time.Hour)(n); store("failed")(n) }, ""},
		"never joined":                {func(n *Node) { *n = Node{Name: n.Name, State: record.Pending} }, ""},
		"held":                        {func(n *Node) { n.Agent.Hold = "switch swap" }, "warning held"},
		"managed before":              {func(n *Node) { n.Agent.Mode = "observe" }, "warning not-managed"},
		"observed from the first day": {func(n *Node) { n.Agent.Mode, n.Stores[0].Installed = "observe", 0 }, ""},
		"failed":                      {store("failed"), "error store-failed"},
		"contested":                   {store("contested"), "error store-contested"},
		"rolled back":                 {store("rolled-back"), "warning store-rolled-back"},
		"revoked leaf":                {func(n *Node) { n.Stores[0].Revoked = true }, "error leaf-revoked"},
		"late":                        {ends(20 * 24 * time.Hour), "warning leaf-expires"},
		"urgent":                      {ends(time.Hour), "error leaf-expires"},
		"expired":                     {ends(-time.Hour), "error leaf-expires"},
		"short-lived":                 {func(n *Node) { ends(time.Hour)(n); n.Stores[0].RenewAt = judged }, ""},
		"short-lived and overdue": {func(n *Node) { ends(time.Hour)(n); n.Stores[0].RenewAt = judged.Add(-time.Hour) },
			"error leaf-expires"},
		"agent away and renewal overdue": {func(n *Node) { away(time.Hour)(n); n.Stores[0].RenewAt = judged.AddDate(0, 0, -12) },
			"error agent-away"},
		"finding": {func(n *Node) {
			n.Instance.Findings = []Finding{{Code: "wrong-password", Severity: "error", Remedy: "correct it"}}
		}, "warning wrong-password"},
		"remark": {func(n *Node) { n.Instance.Findings = []Finding{{Code: "default-place", Severity: "info"}} }, ""},
	} {
		n := wellNode()
		c.change(&n)
		var got []string
		for _, x := range judgeNode(n, judged) {
			got = append(got, x.Severity+" "+x.Type)
			if x.Remedy == "" || x.Resource != n.Name {
				t.Errorf("%s: %+v", name, x)
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

func TestAFailingRestartIsTheFirstFinding(t *testing.T) {
	n := wellNode()
	n.Instance.Findings = []Finding{{Code: "store-disk-full", Severity: "error"}, {Code: "restart-fails", Severity: "error"}}
	if got := judgeNode(n, judged); len(got) != 2 || got[0].Type != "restart-fails" {
		t.Errorf("got %+v", got)
	}
}

func TestTroublesCountNodesAndNotConditions(t *testing.T) {
	t.Parallel()
	twice := Condition{Type: "leaf-expires", Severity: "warning"}
	bad := Condition{Type: "store-failed", Severity: "error"}
	later := Condition{Type: "leaf-expires", Severity: "warning", Message: "of the second node"}
	sum := troubleSum{}
	sum.add("tenants/t/clusters/a/nodes/2", []Condition{later})
	sum.add("tenants/t/clusters/a/nodes/1", []Condition{twice, twice})
	sum.add("tenants/t/clusters/b/nodes/1", []Condition{bad, {Severity: "info"}})
	got := sum.list()
	want := []Trouble{{Cluster: "tenants/t/clusters/b", Type: "store-failed", Severity: "error", Nodes: 1, First: bad},
		{Cluster: "tenants/t/clusters/a", Type: "leaf-expires", Severity: "warning", Nodes: 2, First: twice}}
	if !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestOnlyExpectedAgentsCountForAnUpgrade(t *testing.T) {
	t.Parallel()
	var active Node
	active.Agent.Version = "v1.0.0"
	revoked, released := active, active
	revoked.State, released.lifecycle.Released = record.Revoked, 1
	version := func(n Node) string { return verdictOf(n, time.Time{}).version }
	if version(active) != "v1.0.0" || version(revoked) != "" || version(released) != "" {
		t.Errorf("active %q, revoked %q, released %q", version(active), version(revoked), version(released))
	}
}
