//go:build components

package commands_test

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// runningRing joins two nodes whose Cassandras see each other. prepare gives each node its store.
func (u user) runningRing(prepare func(*resttest.Agent)) (agents []*resttest.Agent) {
	cluster := u.w.Cluster("prod")
	view := &agentv1.RingView{Source: "nodetool"}
	for i := range byte(2) {
		view.Members = append(view.Members, &agentv1.RingMember{HostId: bytes.Repeat([]byte{i + 1}, 16), Address: []byte{10, 0, 0, i + 1},
			Up: true, State: agentv1.RingState_RING_STATE_NORMAL})
	}
	for i, m := range view.Members {
		a := u.w.Join(cluster, fmt.Sprintf("n%d", i+1))
		prepare(a)
		id := m.HostId
		a.Instance.HostId = fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
		a.Instance.Running, a.Instance.Ring = true, view
		a.Report()
		agents = append(agents, a)
	}
	return agents
}

// foreignRing has certificates of another CA that also carry the name cql.example.
func (u user) foreignRing() []*resttest.Agent {
	ca := cassandratest.NewCA(u.t, "corp")
	return u.runningRing(func(a *resttest.Agent) {
		leaf := ca.Leaf(func(c *x509.Certificate) {
			c.DNSNames, c.IPAddresses = []string{"cql.example"}, []net.IP{{10, 0, 0, 1}}
		})
		a.Foreign(leaf.Chain[0].Raw, ca.Root.Raw)
	})
}

func (u user) explains(r result, want ...string) {
	u.t.Helper()
	all := strings.Join(strings.Fields(r.out+r.err), " ")
	for _, w := range want {
		if !strings.Contains(all, w) {
			u.t.Errorf("%q is not in\n%s%s", w, r.out, r.err)
		}
	}
	if strings.Contains(all, "continues by itself") {
		u.t.Errorf("it does not continue by itself:\n%s%s", r.out, r.err)
	}
}

func TestThePlanListsLostNamesUntilTheyAreKept(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.foreignRing()
	plan := func() result { return u.ok(u.run("rotation", "plan", "-c", "prod", "--to", "internal")) }
	u.explains(plan(), "risk: n1,n2: ", "cql.example [names-lost]", "`csm cluster keep-names prod`")
	u.exits(3, u.run("cluster", "keep-names", "prod"))
	u.explains(u.ok(u.run("cluster", "keep-names", "prod", "--dry-run")), "prod/n2: its next certificate also carries cql.example")
	u.explains(plan(), "[names-lost]")
	u.ok(u.run("cluster", "keep-names", "prod", "--yes"))
	u.explains(u.ok(u.run("node", "get", "prod/n2")), "cql.example", "n2.example", "10.0.0.1")
	u.explains(u.ok(u.run("cluster", "keep-names", "prod")), "no name is missing")
	if out := plan().out; strings.Contains(out, "cql.example") {
		t.Errorf("the name is kept, and the plan says:\n%s", out)
	}
}

func TestEachViewOfATakeOverBeforeOnboardingNamesTheCommand(t *testing.T) {
	t.Parallel()
	const command = "`csm cluster adopt prod -T default`"
	u := newUser(t)
	u.foreignRing()
	u.explains(u.run("doctor", "-o", "wide"), command)
	u.explains(u.exits(9, u.run("node", "renew", "prod/n1", "--wait")), command)
	u.explains(u.exits(3, u.run("rollout", "plan", "-c", "prod")), command)
	u.explains(u.ok(u.run("rotation", "plan", "-c", "prod", "--to", "internal")), command, "it cannot finish until")
	u.begun("rotation", "--to", "internal")
	for range 2 { // the waves begin, then the first one opens
		if err := u.w.Rotations.Watch(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := u.w.Rollouts.Watch(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	u.explains(u.exits(9, u.run("rotation", "status", "-c", "prod", "--wait", "--timeout", "1m")), "waits for an operator", command)
	for _, args := range [][]string{{"why", "prod/n2"}, {"rotation", "explain", "-c", "prod"}, {"rollout", "explain", "-c", "prod"}} {
		u.explains(u.ok(u.run(args...)), command)
	}
}

func TestABlockedStoreIsNamedByThePlanAndEndsTheWait(t *testing.T) {
	t.Parallel()
	const remedy = "add its folder to `store_roots`"
	u := newUser(t)
	u.runningRing(func(a *resttest.Agent) {
		a.Install()
		a.Instance.Findings = []*agentv1.Finding{{Code: "outside-roots", Severity: "error", Message: "outside",
			Remedy: remedy, Blocks: true}}
	})
	u.explains(u.run("doctor", "-o", "wide"), remedy, "renews nothing")
	u.explains(u.exits(9, u.run("node", "renew", "prod/n1", "--wait")), "waits for an operator", remedy)
	u.explains(u.ok(u.run("rollout", "plan", "-c", "prod")), "prod/n2 is blocked", remedy)
	u.begun("rollout")
	u.explains(u.exits(9, u.run("rollout", "status", "-c", "prod", "--wait", "--timeout", "1m")), "waits for an operator", remedy)
}

func TestAWaitBehindAHoldFileSaysWhatEndsIt(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.runningRing(func(a *resttest.Agent) {
		a.Install()
		a.Agent.Hold = "new disk"
	})
	u.explains(u.exits(9, u.run("node", "renew", "prod/n1", "--wait", "--timeout", "2s")), "waits for an operator", "`csm-agent release`")
}

func TestAPlanSaysThatTheTemplateForbidsTheKeyThatANodeNeeds(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.runningRing(func(a *resttest.Agent) {
		a.Install()
		a.Instance.Findings = []*agentv1.Finding{{Code: "rsa-only-suites", Severity: "warning", Store: "node", Message: "m", Remedy: "r"}}
	})
	u.explains(u.ok(u.run("cluster", "readiness", "prod")), "2 of 2 nodes")
	file := filepath.Join(t.TempDir(), "ec.yaml")
	if err := os.WriteFile(file, []byte("base: node\nreplaces: {clusters: [prod]}\nkey: {algorithms: [P-384]}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	u.ok(u.run("certificate", "template", "set", "ec", "-f", file, "--reason", "a test", "--yes"))
	u.explains(u.exits(10, u.run("cluster", "readiness", "prod")), "0 of 2 nodes")
	u.explains(u.ok(u.run("rollout", "plan", "-c", "prod")), "fails: n1,n2: ", "[key-not-allowed]")
}
