package rotation_test

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// prove lets a neighbour probe each port and see what Cassandra has loaded. Like an agent, the node needs the result of
// each task.
func (m *member) prove(claim string) {
	m.w.t.Helper()
	cursor, err := m.w.fleet.ProofCursor(ctx, m.name)
	m.w.must(err)
	tasks, prober, err := m.w.fleet.RequestProofs(ctx,
		fleetdb.Caller{UID: m.uid, Incarnation: m.incarnation, Node: m.name, Cluster: cluster},
		&agentv1.RequestProofsRequest{Claim: claim, Store: m.w.store, Ports: m.store.Ports, LeafSha256: m.store.LeafSha256}, m.w.present)
	m.w.must(err)
	i := slices.IndexFunc(m.w.nodes, func(n *member) bool { return n.name == prober })
	if i < 0 {
		return
	}
	m.w.nodes[i].answer()
	results, _, err := m.w.fleet.Results(ctx, m.name, cursor)
	m.w.must(err)
	for _, task := range tasks {
		if !slices.ContainsFunc(results, func(r *agentv1.ProofResult) bool { return r.Task == task }) {
			m.w.t.Fatalf("%s never receives the answer of %s to task %s", m.name, prober, task)
		}
	}
}

func (w *world) present(node, _ string) bool { return !w.down[node] }

// answer runs a prober's task against what the probed node really trusts.
func (m *member) answer() {
	m.w.t.Helper()
	tasks, err := m.w.fleet.OpenTasks(ctx, m.name)
	m.w.must(err)
	for _, task := range tasks {
		offered := task.Authority
		if offered == "" {
			offered = m.leaf
		}
		p := &agentv1.Proof{Port: task.Port, Verdict: agentv1.Verdict_VERDICT_REFUSED, Authority: task.Authority, Asked: true}
		for _, x := range m.w.nodes {
			if x.name == task.TargetNode && x.trusted[offered] {
				p.Verdict, p.ServedSha256 = agentv1.Verdict_VERDICT_ACCEPTED, x.served
			}
		}
		m.w.must(m.w.fleet.RecordProof(ctx, m.uid, m.incarnation, task.Task, p))
	}
}
