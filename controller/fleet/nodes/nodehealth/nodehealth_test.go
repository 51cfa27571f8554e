package nodehealth

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

var judged = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// wellNode returns a node without problems.
func wellNode() Facts {
	return Facts{Name: "tenants/default/clusters/prod/nodes/n1", State: active, Running: true, PortsKnown: true,
		Agent: Agent{Mode: "manage", Connected: true, Transition: judged.Add(-time.Hour)},
		Stores: []Store{{ID: "node", State: "proven", Installed: 7, Issued: true, Proved: true, Readable: true,
			Leaf: health.Leaf{NotAfter: judged.AddDate(0, 0, 60)}}}}
}

func TestEachProblemOfANodeHasOneConditionWithANextStep(t *testing.T) {
	t.Parallel()
	away := func(d time.Duration) func(*Facts) {
		return func(n *Facts) { n.Agent.Connected, n.Agent.Transition = false, judged.Add(-d) }
	}
	ends := func(d time.Duration) func(*Facts) { return func(n *Facts) { n.Stores[0].NotAfter = judged.Add(d) } }
	store := func(state string) func(*Facts) { return func(n *Facts) { n.Stores[0].State = state } }
	for name, c := range map[string]struct {
		change func(*Facts)
		want   string
	}{
		"well":                        {func(*Facts) {}, ""},
		"agent restarts":              {away(10 * time.Second), ""},
		"agent away":                  {away(time.Minute), "warning agent-away"},
		"agent never came":            {func(n *Facts) { n.Agent = Agent{Joined: judged.Add(-time.Hour)} }, "warning agent-away"},
		"agent moves a store":         {func(n *Facts) { away(time.Minute)(n); n.Claim = &Claim{} }, ""},
		"suspended":                   {func(n *Facts) { n.State = suspended }, "error agent-suspended"},
		"removed":                     {func(n *Facts) { n.State = revoked; away(time.Hour)(n); store("failed")(n) }, ""},
		"never joined":                {func(n *Facts) { *n = Facts{Name: n.Name, State: pending} }, ""},
		"held":                        {func(n *Facts) { n.Agent.Hold = "switch swap" }, "warning held"},
		"managed before":              {func(n *Facts) { n.Agent.Mode = "observe" }, "warning not-managed"},
		"observed from the first day": {func(n *Facts) { n.Agent.Mode, n.Stores[0].Installed = "observe", 0 }, ""},
		"failed":                      {store("failed"), "error store-failed"},
		"contested":                   {store("contested"), "error store-contested"},
		"rolled back":                 {store("rolled-back"), "warning store-rolled-back"},
		"revoked leaf":                {func(n *Facts) { n.Stores[0].Revoked = true }, "error leaf-revoked"},
		"late":                        {ends(20 * 24 * time.Hour), "warning leaf-expires"},
		"urgent":                      {ends(time.Hour), "error leaf-expires"},
		"expired":                     {ends(-time.Hour), "error leaf-expires"},
		"short-lived":                 {func(n *Facts) { ends(time.Hour)(n); n.Stores[0].RenewAt = judged }, ""},
		"short-lived and overdue": {func(n *Facts) { ends(time.Hour)(n); n.Stores[0].RenewAt = judged.Add(-time.Hour) },
			"error leaf-expires"},
		"agent away and renewal overdue": {func(n *Facts) { away(time.Hour)(n); n.Stores[0].RenewAt = judged.AddDate(0, 0, -12) },
			"error agent-away"},
		"finding": {func(n *Facts) {
			n.Findings = []Finding{{Code: "wrong-password", Severity: "error", Remedy: "correct it"}}
		}, "warning wrong-password"},
		"another folder": {func(n *Facts) {
			n.Findings = []Finding{{Code: "cassandra-moved", Severity: "error", Remedy: "follow it"}}
		}, "error cassandra-moved"},
		"refused for its address": {func(n *Facts) {
			n.Findings = []Finding{{Code: "address-refused", Severity: "error", Remedy: "keep the names"}}
		}, "error address-refused"},
		"remark": {func(n *Facts) { n.Findings = []Finding{{Code: "default-place", Severity: "info"}} }, ""},
	} {
		n := wellNode()
		c.change(&n)
		var got []string
		for _, x := range n.Conditions(judged) {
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
	n.Findings = []Finding{{Code: "store-disk-full", Severity: "error"}, {Code: "restart-fails", Severity: "error"}}
	if got := n.Conditions(judged); len(got) != 2 || got[0].Type != "restart-fails" {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyARunningNodeIsAsItShouldBe(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		liveness, why string
		change        func(*Facts)
	}{
		{Running, "as it should be", func(*Facts) {}},
		{Stopped, "Cassandra is stopped", func(n *Facts) { n.Running = false }},
		{Stopped, "Cassandra is stopped; held by", func(n *Facts) { n.Running, n.Agent.Hold = false, "new disk" }},
		{Stopped, "installed; proved when", func(n *Facts) { n.Running, n.Stores = false, []Store{{State: "installed-unproven"}} }},
		{Starting, "Cassandra is starting", func(n *Facts) { n.Findings = []Finding{{Code: "cassandra-starting", Severity: "info"}} }},
		{Unreachable, "the agent has been disconnected", func(n *Facts) { n.Agent.Connected = false }},
		{Unknown, "as it should be at the last push", func(n *Facts) { n.Agent.Connected, n.Agent.Pushed = false, true }},
		{Unknown, "the agent is suspended", func(n *Facts) { n.State = suspended }},
		{Unknown, "the agent has found no keystore", func(n *Facts) { n.Running, n.PortsKnown, n.Stores = false, false, nil }},
	} {
		n := wellNode()
		c.change(&n)

		if got := n.Liveness(); got != c.liveness {
			t.Errorf("%s: got the liveness %s, want %s", c.why, got, c.liveness)
		}
		if got := n.Explain(n.Conditions(judged), Turn{}, judged); !strings.HasPrefix(got, c.why) {
			t.Errorf("got the explanation %q, want %q", got, c.why)
		}
	}
}

func TestAnExpiryFollowsItsCauseAndHasItsRemedy(t *testing.T) {
	t.Parallel()
	for cause, change := range map[string]func(*Facts){
		"held":          func(n *Facts) { n.Agent.Hold = "new disk" },
		"agent-away":    func(n *Facts) { n.Agent.Connected = false },
		"not-managed":   func(n *Facts) { n.Agent.Mode = "stage" },
		"not-onboarded": func(n *Facts) { n.Stores[0].Foreign, n.Stores[0].Issued = true, false },
		"gave-up":       func(n *Facts) { n.Stores[0].State, n.Stores[0].Failure.GaveUp = "rolled-back", true },
		"outside-roots": func(n *Facts) { n.Findings = []Finding{{Code: "outside-roots", Blocks: true, Remedy: "add it"}} },
	} {
		n := wellNode()
		n.Stores[0].NotAfter = judged.Add(time.Hour)
		change(&n)

		all := n.Conditions(judged)
		got := []string{all[0].Type, all[1].Type, all[1].CausedBy, all[1].Remedy}
		if want := []string{cause, "leaf-expires", cause, all[0].Remedy}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnObservedNodeThatExpiresIsToldToAdopt(t *testing.T) {
	t.Parallel()
	n := wellNode()
	n.Agent.Mode, n.Stores = "observe", []Store{{Foreign: true, Readable: true, Leaf: health.Leaf{NotAfter: judged}}}

	if got, want := n.Conditions(judged)[0].Command.Line, "csm cluster adopt prod -T default"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAStoreWithoutItsFolderIsNotSentToARenewal(t *testing.T) {
	t.Parallel()
	n := wellNode()
	n.Stores[0].State = "failed"
	n.Findings = []Finding{{Code: "store-folder-missing", Severity: "error", Remedy: "make the folder", Store: "node", Blocks: true}}

	if got := n.Conditions(judged)[0]; got.Type != "store-failed" || got.Remedy != "make the folder" {
		t.Errorf("got %s with the remedy %q, want store-failed with that of the folder", got.Type, got.Remedy)
	}
}
