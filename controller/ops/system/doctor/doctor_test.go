package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

var noon = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

const day = 24 * time.Hour

// healthy returns the facts of two controllers and one node, with nothing to find.
func healthy() Facts {
	n := api.Node{Name: "tenants/default/clusters/prod/nodes/n1", Stores: []api.Store{{NotAfter: noon.Add(60 * day)}}}
	n.Agent.Connected, n.Instance.Running = true, true
	controller := api.Controller{Reachable: true, Version: "v1"}
	return Facts{Now: noon, Nodes: []api.Node{n},
		Status: api.Status{Quorum: true, Controllers: []api.Controller{controller, controller}}}
}

type change func(*Facts)

func expiresIn(d time.Duration) change {
	return func(f *Facts) { f.Nodes[0].Stores[0].NotAfter = noon.Add(d) }
}

func problem(text string) change { return func(f *Facts) { f.Status.Problems = []string{text} } }

func condition(severity, kind string) []api.Condition {
	return []api.Condition{{Type: kind, Severity: severity, Resource: "system", Remedy: "look"}}
}

func onNode(severity, kind string) change {
	return func(f *Facts) { f.Nodes[0].Conditions = condition(severity, kind) }
}

func inStatus(severity, kind string) change {
	return func(f *Facts) { f.Status.Conditions = condition(severity, kind) }
}

func frozenFor(d time.Duration) change {
	return func(f *Facts) { f.Status.Freezes = []api.Freeze{{Scope: "system", Since: noon.Add(-d)}} }
}

func TestEachRuleFindsItsProblemAndNothingElse(t *testing.T) {
	stopped := func(f *Facts) { f.Nodes[0].Instance.Running = false }
	lostQuorum := func(f *Facts) { f.Status.Quorum = false }
	frozenCluster := func(f *Facts) {
		f.Nodes[0].Frozen = &api.Freeze{Scope: "tenants/default/clusters/prod",
			Since: noon}
	}
	for name, c := range map[string]struct {
		changes []change
		want    string
	}{
		"healthy":   {nil, ""},
		"due":       {[]change{expiresIn(20 * day)}, "warning expiry/leaf-expires"},
		"stopped":   {[]change{expiresIn(-1), stopped}, "critical expiry/leaf-expires"},
		"no quorum": {[]change{lostQuorum, problem("no quorum")}, "critical quorum/no-quorum"},
		"the restart warning is first": {[]change{expiresIn(-time.Hour), lostQuorum},
			"critical restart/do-not-restart, critical quorum/no-quorum, critical expiry/leaf-expires"},
		"no diagnosis": {[]change{problem("the clock of csm2 is off by 11m: set it")}, "warning controllers/not-diagnosed"},
		"versions":     {[]change{func(f *Facts) { f.Status.Controllers[0].Version = "v2" }}, "info controllers/versions"},
		"CA":           {[]change{inStatus("error", "authority-expires")}, "critical expiry/authority-expires"},
		"backup":       {[]change{inStatus("warning", "no-backup")}, "warning controllers/no-backup"},
		"diagnosed": {[]change{func(f *Facts) { f.Diagnosed = condition("warning", "of-a-newer-peer") }},
			"warning controllers/of-a-newer-peer"},
		"node":          {[]change{onNode("error", "store-failed")}, "critical agents/store-failed"},
		"reported once": {[]change{onNode("error", "leaf-expires")}, ""},
		"held":          {[]change{onNode("warning", "held")}, "warning freeze/held"},
		"grace":         {[]change{func(f *Facts) { f.Status.Grace = &api.Given{Until: noon} }}, "info agents/grace"},
		"frozen":        {[]change{frozenFor(time.Hour)}, "info freeze/frozen"},
		"frozen long":   {[]change{frozenFor(25 * time.Hour)}, "warning freeze/frozen"},
		"frozen and due": {[]change{frozenCluster, expiresIn(20 * day)},
			"critical freeze/frozen, warning expiry/leaf-expires"},
	} {
		f := healthy()
		for _, change := range c.changes {
			change(&f)
		}
		var got []string
		for _, x := range Diagnose(f, DefaultLimits).Findings {
			got = append(got, x.Severity+" "+x.Check+"/"+x.Code)
			if x.Next == "" {
				t.Errorf("%s: %s has no next step", name, x.Code)
			}
		}
		if got := strings.Join(got, ", "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestTheCallerSetsTheLimitsOfExpiry(t *testing.T) {
	d := Diagnose(healthy(), Limits{Warning: 90 * day, Critical: 60 * day})
	if len(d.Findings) != 1 || d.Findings[0].Severity != Critical || !d.FirstExpiry.Equal(noon.Add(60*day)) {
		t.Errorf("%+v", d)
	}
}

func TestAdviceToRenewPointsToAnEndingCAOfTheSameTenant(t *testing.T) {
	for tenant, want := range map[string]int{"default": 2, "acme": 0} {
		f := healthy()
		expiresIn(-day)(&f)
		f.Status.Conditions = []api.Condition{{Type: "authority-expires", Severity: "error",
			Resource: "tenants/" + tenant + "/authorities/main/issuers/root"}}
		got := 0
		for _, x := range Diagnose(f, DefaultLimits).Findings {
			got += strings.Count(x.Next, "uses the CA main")
		}
		if got != want {
			t.Errorf("a CA of %s is named in %d remedies, want %d", tenant, got, want)
		}
	}
}
