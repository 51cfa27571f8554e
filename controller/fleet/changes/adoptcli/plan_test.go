package adoptcli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// foreignRing has two running nodes with stores of another CA, and agents in mode observe.
func foreignRing() ring {
	r := ring{Cluster: api.Cluster{Name: "tenants/default/clusters/prod", UID: "u", Authority: "tenants/default/authorities/root"},
		Plan: api.RotationPlan{Kind: "takeover"}}
	for _, id := range []string{"n1", "n2"} {
		n := api.Node{Name: r.Cluster.Name + "/nodes/" + id, State: "active", Incarnation: 1, Why: "why",
			Names: api.Names{DNS: []string{id}}, Stores: []api.Store{{State: "foreign", LeafSHA256: "theirs", Generation: 5}}}
		n.Agent.Mode, n.Agent.Connected, n.Instance.Running = "observe", true, true
		r.Nodes = append(r.Nodes, n)
		r.Report.Nodes = append(r.Report.Nodes, api.NodeReport{Node: n.Name})
		r.Plan.Members = append(r.Plan.Members, api.PlanMember{Name: id, Node: n.Name, Up: true})
	}
	return r
}

func each(r *ring, change func(*api.Node)) {
	for i := range r.Nodes {
		change(&r.Nodes[i])
	}
}

func finding(r *ring, severity readiness.Severity, code string) {
	n := &r.Report.Nodes[0]
	n.Findings = append(n.Findings, api.Concern{Severity: string(severity), Code: code, Message: code})
}

func TestWhatWouldFailBlocksThePlan(t *testing.T) {
	for _, c := range []struct {
		want   string
		change func(*ring)
	}{
		{"", func(*ring) {}},
		{"", func(r *ring) { finding(r, readiness.Blocker, "names-required") }},
		{"", func(r *ring) { finding(r, readiness.Blocker, restartFinding) }},
		{"", func(r *ring) { finding(r, readiness.Error, "shared-key") }},
		{"expired", func(r *ring) { finding(r, readiness.Blocker, "expired") }},
		{"", func(r *ring) {
			r.Nodes[0].Instance.InternodeTLS, r.Plan.Members[0].InternodeProof = "one-way", "reload"
		}},
		{"released", func(r *ring) { r.Cluster.State = "released" }},
		{"no-nodes", func(r *ring) { r.Nodes = nil }},
		{"not-joined", func(r *ring) { r.Nodes[0].State = "pending"; finding(r, readiness.Blocker, "not-joined") }},
		{"agent-away", func(r *ring) { r.Nodes[0].Agent.Connected = false }},
		{"no-inventory", func(r *ring) { r.Report.Nodes[0].Unseen = []api.Unseen{{What: "certificates"}} }},
		{"no-tls,no-tls", func(r *ring) { r.Plan.Kind = "rekey"; each(r, func(n *api.Node) { n.Stores = nil }) }},
		{"no-tls", func(r *ring) { withoutTLS(r, "none") }},
		{"", func(r *ring) { withoutTLS(r, "plaintext") }},
		{"own-ca-untrusted", func(r *ring) { finding(r, readiness.Warning, "own-ca-untrusted") }},
		{"mixed-stores", func(r *ring) { r.Nodes[1].Stores = []api.Store{{State: "absent"}} }},
		{"not-running", func(r *ring) { r.Nodes[1].Instance.Running = false }},
		{"enrolled", func(r *ring) { r.Plan.Members = append(r.Plan.Members, api.PlanMember{Name: "10.0.0.3", Up: true}) }},
		{"up", func(r *ring) { r.Plan.Members[1].Up = false }},
		{"ring-known", func(r *ring) { r.Plan.Holds = []api.Reason{{Code: "ring-known"}} }},
		{"ring-known", func(r *ring) { r.Plan.Blockers = []api.Reason{{Code: "ring-known"}} }},
		{"one-version", func(r *ring) { r.Plan.Blockers = []api.Reason{{Code: "one-version"}} }},
	} {
		r := foreignRing()
		c.change(&r)
		var codes []string
		for _, x := range makePlan(r).Blockers {
			codes = append(codes, x.Code)
		}
		if got := strings.Join(codes, ","); got != c.want {
			t.Errorf("blockers are %q, want %q", got, c.want)
		}
	}
}

func TestThePlanNamesKeptNamesRisksAndTheOperatorsSteps(t *testing.T) {
	r := foreignRing()
	r.Nodes[0].Agent.Mode = "manage"
	r.Report.Nodes[0].MissingNames = &api.HostNames{DNS: []string{"cql.example"}}
	finding(&r, readiness.Warning, "rsa-only-suites")
	finding(&r, readiness.Blocker, restartFinding)
	text := makePlan(r).text(func(words string) string { return "csm " + words })
	for _, want := range []string{"cql.example", "run `csm-agent mode manage` on n2.", "restart Cassandra", "[rsa-only-suites]",
		"certificate of n1, n2", "csm ca export root", "`csm rotation rollback -c " + resource.Last(r.Cluster.Name)} {
		if !strings.Contains(text, want) {
			t.Errorf("the plan lacks %q:\n%s", want, text)
		}
	}
}

func TestAClosedPathIsARiskOutsideTheHash(t *testing.T) {
	r := foreignRing()
	before := makePlan(r)
	r.Plan.Risks = []api.Risk{{Code: "peer-unreachable", Nodes: []string{r.Nodes[0].Name}, Message: "the agent cannot reach 10.1.0.3:7000"}}

	p := makePlan(r)
	text := p.text(func(words string) string { return "csm " + words })
	if want := "n1: the agent cannot reach 10.1.0.3:7000"; !strings.Contains(text, want) {
		t.Errorf("the plan lacks %q:\n%s", want, text)
	}
	if p.Hash != before.Hash {
		t.Errorf("got hash %s, want %s", p.Hash, before.Hash)
	}
}

func TestTheHashSurvivesProgressButNotAnotherRing(t *testing.T) {
	planned := foreignRing()
	planned.Report.Nodes[0].MissingNames = &api.HostNames{DNS: []string{"cql.example"}}
	hash := makePlan(planned).Hash
	halfway := func() ring {
		r := foreignRing()
		r.Nodes[0].Names.DNS, r.Cluster.OnboardTime = []string{"cql.example", "n1"}, time.Unix(1, 0)
		each(&r, func(n *api.Node) { n.Agent.Mode, n.Stores[0].Installed = "manage", 5 })
		return r
	}
	if makePlan(halfway()).Hash != hash {
		t.Error("the hash changed with progress")
	}
	for name, change := range map[string]func(*ring){
		"a name":    func(r *ring) { r.Report.Nodes[1].MissingNames = &api.HostNames{DNS: []string{"bank.example"}} },
		"a host":    func(r *ring) { r.Nodes[1].Incarnation++ },
		"the nodes": func(r *ring) { r.Nodes = r.Nodes[:1] },
		"the CA":    func(r *ring) { r.Cluster.Authority += "2" },
	} {
		r := halfway()
		if change(&r); makePlan(r).Hash == hash {
			t.Errorf("the hash does not cover %s", name)
		}
	}
}

func TestTheTakeoverStartsOnlyWhenEveryNodeIsReady(t *testing.T) {
	r := foreignRing()
	want := func(phase, wait string) {
		t.Helper()
		p := progressOf(r)
		says := func(x reason) bool { return strings.Contains(x.sentence(), wait) }
		if p.Phase != phase || p.Failed != nil || slices.ContainsFunc(p.Waits, says) != (wait != "") {
			t.Fatalf("got %+v, want phase %s and %q", p, phase, wait)
		}
	}
	want(phaseMode, "n1, n2: the agent is in mode observe; run `csm-agent mode manage`")
	each(&r, func(n *api.Node) { n.Agent.Mode = "manage" })
	r.Nodes[0].Stores[0].Installed = 5
	want(phaseTrust, "n2: why")
	r.Nodes[1].Stores[0].Installed, r.Nodes[1].Claim = 5, &api.Move{}
	want(phaseTrust, "n2: the agent is changing")
	r.Nodes[1].Claim = nil
	finding(&r, readiness.Blocker, restartFinding)
	want(phaseTrust, restartFinding)
	r.Report.Nodes[0].Findings = nil
	want(phaseReplace, "")

	r.Nodes[1].Obstacle = &api.Obstacle{Code: "gave-up", Message: "five rollbacks"}
	if p := progressOf(r); !p.over() || p.Failed == nil || p.Failed.sentence() != "n2: five rollbacks" {
		t.Errorf("a node that gave up is waited for: %+v", p)
	}
}

func TestARingWithoutStoresIsManagedOnlyWhenProved(t *testing.T) {
	r := foreignRing()
	r.Plan.Kind = "rekey"
	for _, c := range []struct {
		state, phase string
		running      bool
		steps        int
	}{{"absent", phaseInstall, false, 3}, {"installed-unproven", phaseProve, false, 2}, {"installed-unproven", phaseProve, true, 1},
		{"proven", phaseManaged, true, 0}} {
		each(&r, func(n *api.Node) {
			n.Agent.Mode, n.Instance.Running, n.Stores = "manage", c.running, []api.Store{{State: c.state}}
		})
		if p := makePlan(r); progressOf(r).Phase != c.phase || len(p.Steps) != c.steps || p.needsConsent() {
			t.Errorf("%+v: phase %s, plan %+v", c, progressOf(r).Phase, p)
		}
	}
}
