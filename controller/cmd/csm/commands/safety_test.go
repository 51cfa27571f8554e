//go:build components

package commands_test

import (
	"crypto/rand"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ops/system/summary"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety/safetytest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// summaryOf returns what the browser shows of a cluster.
func (u user) summaryOf(cluster string) summary.ClusterSummary {
	var d struct{ Clusters []summary.ClusterSummary }
	body := u.getBody(u.w.Client(&u.w.Ada), "tenants/default/diagnosis?summary=true&cluster="+cluster)
	u.must(json.Unmarshal([]byte(body), &d))
	return d.Clusters[0]
}

// newUserWithNode has a backup, and the cluster prod with one node that is sound but for change.
func newUserWithNode(t *testing.T, change func(*agentv1.InstanceFacts)) user {
	u := newUser(t)
	u.w.BackUp()

	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	change(safetytest.MakeSound(agent.Instance, u.w.Log.Clock.Now()))
	agent.Report()
	return u
}

func TestASoundClusterIsOK(t *testing.T) {
	t.Parallel()
	u := newUserWithNode(t, func(*agentv1.InstanceFacts) {})

	u.prints(0, "cluster get prod", "prod shows no serious problem in")
	u.prints(0, "check safety", "no cluster shows a serious problem")
	if got := u.summaryOf("prod").Status; got != "ok" {
		t.Errorf("got the status %s, want ok", got)
	}
}

// The tests of `csm examine` and `csm-agent inspect` take the same weaknesses.
func TestEveryWeaknessHasTheSameVerdictInEveryView(t *testing.T) {
	t.Parallel()
	statuses := map[string]string{safety.NotSafe: "critical", safety.AtRisk: "warning"}
	nagiosCodes := map[string]int{safety.NotSafe: 2, safety.AtRisk: 1}

	for _, w := range safetytest.Weaknesses {
		t.Run(w.Rule, func(t *testing.T) {
			t.Parallel()
			u := newUserWithNode(t, w.Report)

			for _, view := range []string{"status", "doctor", "cluster get prod"} {
				u.prints(0, view, "prod "+w.Verdict)
			}
			u.prints(0, "check", "csm check safety")
			u.prints(nagiosCodes[w.Level], "check safety", w.Verdict)

			if got := u.summaryOf("prod"); got.Status != statuses[w.Level] || got.Safety.Level != w.Level {
				t.Errorf("the browser: got %s and %+v, want %s and %s", got.Status, got.Safety, statuses[w.Level], w.Level)
			}
			if got := u.findings(w.Rule); len(got) != 1 {
				t.Errorf("compliance: got the findings %v, want one", got)
			}
		})
	}
}

func TestAnAcceptedPortIsNamedButDecidesNoVerdict(t *testing.T) {
	t.Parallel()
	u := newUserWithNode(t, safetytest.OpenJolokia)

	u.prints(0, "protection accept prod --port 8778 --reason firewall --yes")
	u.prints(0, "cluster get prod -o wide", "prod shows no serious problem in", "port 8778")
	u.prints(0, "check safety", "no cluster shows a serious problem")
}

func TestAClusterSaysWhenNoChannelWouldPage(t *testing.T) {
	t.Parallel()
	u := newUserWithNode(t, func(*agentv1.InstanceFacts) {})
	const create = "notify create system/pager --type webhook --url https://pager.invalid/ --secret-file "
	secret := filepath.Join(t.TempDir(), "secret")
	u.must(os.WriteFile(secret, []byte(rand.Text()+rand.Text()), 0o600))
	u.prints(0, "cluster get prod", "not set up, or no channel works")

	u.prints(0, create+secret+" --event certificate")
	u.prints(0, "cluster get prod", "not set up, or no channel works")

	u.prints(0, "notify rule add system/pager -c prod")
	u.omits("cluster get prod", "not set up, or no channel works")
}

func TestAClusterWithAnUntriedDefaultPasswordIsNotOK(t *testing.T) {
	t.Parallel()
	u := newUserWithNode(t, func(i *agentv1.InstanceFacts) { i.Migration.Proofs = nil })

	u.prints(0, "cluster get prod -o wide", "Unknown: default password", "csm protection keep prod")
	u.prints(3, "check safety", "too much is unknown")
	if got := u.summaryOf("prod").Status; got != "unknown" {
		t.Errorf("got the status %s, want unknown", got)
	}
}

func TestAClusterThatNoAgentObservesDoesNotPassAsSafe(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*agentv1.InstanceFacts){
		"stopped":  func(i *agentv1.InstanceFacts) { i.Running = false },
		"no facts": (*agentv1.InstanceFacts).Reset,
	} {
		t.Run(name, func(t *testing.T) {
			u := newUserWithNode(t, change)

			u.prints(3, "check safety", "CSM UNKNOWN", "prod")
			u.prints(3, "check safety -c prod", "CSM UNKNOWN", "prod")
		})
	}
}

func TestTheDiagnosisOfAClusterHasNothingOfAnotherTenant(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.BackUp()
	u.w.Cluster("prod")
	u.prints(0, "tenant create acme")
	u.confirms("tenant suspend acme --reason unpaid")

	u.wantText(u.run("doctor", "-T", "acme", "-o", "json").out, "tenants/acme")
	u.omits("doctor -c prod -o json", "acme")
}

func TestTheOwnLoginOfTheControllersIsNoApplication(t *testing.T) {
	t.Parallel()
	u := newUser(t)

	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	u.must(err)
	names := certificate.Names{DNS: []string{"csm-db.prod"}}
	csr, err := certificate.NewRequest(key, names)
	u.must(err)
	_, err = u.w.Issue.Issue(t.Context(), issuance.Request{RequestID: rand.Text(), Actor: "system", Tenant: "default",
		Authority: "tenants/default/authorities/internal", Region: "eu", Template: "application", CSR: csr, Names: names})
	u.must(err)

	u.omits("inventory expiries --kind application", "no registered application")
	if got := u.getBody(u.w.Client(&u.w.Ada), "tenants/default/expiries"); strings.Contains(got, `"applications":1`) {
		t.Errorf("got the chart %s, want no application in it", got)
	}
}
