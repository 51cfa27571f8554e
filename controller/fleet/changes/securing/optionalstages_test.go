package securing_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// withOptionalStages returns a ring whose agents can have every optional stage. Its runs write no roles.
func withOptionalStages(t *testing.T, origin nodeconfig.Settings) *ring {
	r := toSecure(t, 3, origin, "audit", "logins", "replication", "superuser")
	for _, n := range r.nodes {
		n.facts.Doors = &agentv1.DoorFacts{Keystore: "/tls/keys", Truststore: "/tls/trust", HostNames: &agentv1.HostNameFacts{}}
		n.Instance.BroadcastAddress, n.Instance.LinkSources = "10.0.0.1", []string{"10.0.0.1"}
		for _, name := range protection.Conditional {
			n.facts.Doors.Doors = append(n.facts.Doors.Doors, &agentv1.Door{Name: name})
		}
	}
	r.turn()
	return r
}

func allClosed() nodeconfig.Settings {
	s := stock.After(nodeconfig.Require, true)
	s.Internode.Peers, s.JVM = nodeconfig.OnlyPeerCA, nodeconfig.JVM{GuardJMX: true, PostQuantum: true}
	return s
}

func TestAStockRingClosesItsDoorsInTheSamePasses(t *testing.T) {
	r := withOptionalStages(t, stock)
	r.start()
	r.nodes[1].facts.Doors.JmxClients = []string{"10.9.0.1"}
	r.stuckOn(cause.Cause{Code: cause.JMXClient, Node: "n2", Client: "10.9.0.1"}, "n1 n2 n3 n1 n2 n3")

	r.must(r.set(securing.Resume, []string{"10.9.0.1"}, nil))
	r.until(securing.Done)
	r.restarted("n1 n2 n3")
	r.allRun(allClosed())

	n2 := r.nodes[1]
	n2.file.Internode.Peers, n2.running.Internode.Peers, n2.cutOff = nodeconfig.NoPeerCA, nodeconfig.NoPeerCA, true
	r.turn()
	r.start()
	r.until(securing.Done)
	r.restarted("n2")
	r.allRun(allClosed())
}

func TestARingWithTLSGetsThePeerCAUnaskedAndNeverSplits(t *testing.T) {
	origin := stock.After(nodeconfig.Require, false)
	r := withOptionalStages(t, origin)
	if p := r.plan(); p.Secure.Restarts != 9 || stageState(p, nodeconfig.NodesOnly) != "pending" {
		t.Fatalf("got %d restarts and the stages %v, want three passes with nodes-only", p.Secure.Restarts, p.Secure.Stages)
	}

	linkedUntil := func(state string) {
		for turn := 0; turn < 150 && r.status().State != state; turn++ {
			r.turn()
			if a, b := r.nodes[0].file.Internode.Peers, r.nodes[2].running.Internode.Peers; !a.LinksWith(b) {
				t.Fatalf("n1 starts at step %d while n3 runs at %d", a, b)
			}
		}
	}
	r.spec.Add = []string{nodeconfig.Endpoints}
	r.start()
	linkedUntil(securing.Done)
	r.allRun(allClosed())

	n2 := r.nodes[1]
	n2.file.Internode.VerifyEndpoints, n2.running.Internode.VerifyEndpoints = false, false
	r.turn()
	if p := r.plan(); len(p.Passes) != 1 || p.Passes[0].Number != 0 || len(p.Passes[0].Nodes) != 1 {
		t.Errorf("got the passes %+v, want one that restores endpoints on n2", p.Passes)
	}
	n2.file.Internode.VerifyEndpoints, n2.running.Internode.VerifyEndpoints = true, true
	r.turn()

	r.must(r.set(securing.Back, nil, nil))
	linkedUntil(securing.RolledBack)
	r.allRun(origin)
}

func TestADoorStaysOpenAndIsNamed(t *testing.T) {
	for name, c := range map[string]struct {
		change        func(*ring, *node)
		door, warning string
		addable       bool
	}{
		"an unread file": {func(_ *ring, n *node) { n.facts.Doors = nil }, "nodes-only", "the agent of n2 has not read cassandra.yaml", false},
		"older release":  {func(_ *ring, n *node) { n.facts.Doors.Doors[2].Obstacle = "it is old" }, "post-quantum", "on n2, it is old", false},
		"Reaper":         {func(_ *ring, n *node) { n.facts.Doors.JmxClients = []string{"10.9.0.1"} }, "jmx", "10.9.0.1 used it", true},
		"other source":   {func(_ *ring, n *node) { n.Instance.LinkSources = []string{"10.9.0.2"} }, "endpoints", "", false},
		"skipped":        {func(r *ring, _ *node) { r.spec.Skip = append(r.spec.Skip, "jmx") }, "jmx", "--add jmx", false},
	} {
		t.Run(name, func(t *testing.T) {
			r := withOptionalStages(t, stock)
			c.change(r, r.nodes[1])
			r.turn()

			p := r.plan().Secure
			if !slices.ContainsFunc(p.Stages, func(s securing.SecureStage) bool { return s.Name == c.door && s.State == "skipped" }) {
				t.Errorf("got the stages %v, want %s skipped", p.Stages, c.door)
			}
			if !strings.Contains(strings.Join(p.Warnings, " "), c.warning) {
				t.Errorf("got the warnings %q, want %q", p.Warnings, c.warning)
			}

			r.spec.Add = []string{c.door}
			if _, err := r.Plan(t.Context(), r.spec); (err == nil) != c.addable || fault.Is(err, fault.Internal) {
				t.Errorf("--add: got %v, want success: %t", err, c.addable)
			}
		})
	}
}
