package registry_test

import (
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// failing answers the tasks of one kind of port with a verdict, and accepts the others.
func failing(kind agentv1.PortKind, verdict agentv1.Verdict) func(*agentv1.ProofTask) *agentv1.Proof {
	return func(t *agentv1.ProofTask) *agentv1.Proof {
		if t.Port.Kind == kind {
			return &agentv1.Proof{Port: t.Port, Verdict: verdict}
		}
		return good(t)
	}
}

func (m *member) ownTasks() []*agentv1.ProofTask {
	m.w.t.Helper()
	tasks, err := m.w.OpenTasks(ctx, m.name)
	m.must(err)
	return tasks
}

func TestANodeProvesTheTrustOfItsCQLPortAfterTwoNeighboursCouldNot(t *testing.T) {
	t.Parallel()
	_, _, r, claim := rotating(t)
	m := r["n1"]
	for round := range 2 {
		m.ask(claim)
		if own := m.ownTasks(); len(own) != 0 {
			t.Fatalf("request %d: got own tasks %v, want none", round+1, own)
		}
		m.answer(r, failing(agentv1.PortKind_PORT_KIND_CQL, agentv1.Verdict_VERDICT_UNKNOWN))
	}
	wantReason(t, m.report(claim, proven), "not-proved")

	m.ask(claim)
	if own := m.ownTasks(); len(own) != 2 {
		t.Fatalf("got own tasks %v, want the leaf and the next authority on the CQL port", own)
	}
	m.answer(r, good)
	m.must(m.report(claim, proven))
	if gaps := m.untrusting(); len(gaps) != 0 {
		t.Errorf("got gaps %v, want none", gaps)
	}
}

func TestANodeNeverProvesARefusingPortOrItsInternodePort(t *testing.T) {
	t.Parallel()
	for kind, verdict := range map[agentv1.PortKind]agentv1.Verdict{agentv1.PortKind_PORT_KIND_CQL: agentv1.Verdict_VERDICT_REFUSED,
		agentv1.PortKind_PORT_KIND_INTERNODE: agentv1.Verdict_VERDICT_UNKNOWN} {
		_, _, r, claim := rotating(t)
		m := r["n1"]
		for range 4 {
			m.ask(claim)
			if own := m.ownTasks(); len(own) != 0 {
				t.Fatalf("%s: got own tasks %v, want none", kind, own)
			}
			m.answer(r, failing(kind, verdict))
		}
		wantReason(t, m.report(claim, proven), "not-proved")
	}
}

func TestAProberLearnsTheBroadcastAddressesOfItsTarget(t *testing.T) {
	t.Parallel()
	w, _, r, claim := rotating(t, func(m *member) {
		m.instance.ListenAddress, m.instance.BroadcastAddress, m.instance.BroadcastRpcAddress = "10.1.0.1", "203.0.113.1", "203.0.113.101"
	})
	_, prober := r["n1"].ask(claim)

	want := map[agentv1.PortKind]string{agentv1.PortKind_PORT_KIND_INTERNODE: "203.0.113.1", agentv1.PortKind_PORT_KIND_CQL: "203.0.113.101"}
	for _, task := range r[resource.Last(prober)].ownTasks() {
		if task.BroadcastAddress != want[task.Port.Kind] || !task.SameDatacenter {
			t.Errorf("got %v, want %s in the same data centre", task, want[task.Port.Kind])
		}
	}

	local, err := w.LocalPeers(ctx, prober)
	if err != nil || len(local) != 1 || local[0].ListenAddress != "10.1.0.1" {
		t.Errorf("got local peers %v, %v, want the listen address of n1", local, err)
	}
}
