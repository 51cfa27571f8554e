package rotation_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// rejoin simulates an agent that has lost its state folder while Cassandra keeps running on its files.
func (m *member) rejoin() {
	w := m.w
	w.t.Helper()
	node := resource.Last(m.name)
	token, _, err := w.joining.CreateToken(ctx, cluster, joining.TokenSpec{Node: node, Rejoin: true}, ann)
	w.must(err)
	j, err := w.joining.Join(ctx,
		joining.JoinSpec{Token: token, Key: sha256.Sum256(fmt.Append(nil, node, m.incarnation)), Cluster: "prod",
			Peer: m.instance.ListenAddress, Agent: m.agent, Instance: m.instance})
	w.must(err)
	m.uid, m.incarnation = j.UID, j.Incarnation
	m.store.State, m.store.KeptSha256, m.store.KeptUntil, m.store.KeptAnchorSha256 = agentv1.InstallState_INSTALL_STATE_FOREIGN, nil, nil, nil
	w.must(m.report())
}

func TestANodeThatRejoinsInAnyPhaseHoldsNobody(t *testing.T) {
	t.Parallel()
	cases := tier.Sample(t, "distribute", "retire")
	for _, phase := range stages {
		cases.Run(string(phase), func(t *testing.T) {
			w, name := at(t, phase)
			w.nodes[1].rejoin()
			end := w.finishRotation(name)
			t.Log(end.Phase)
			for _, m := range w.nodes {
				if m.pending() {
					t.Errorf("%s has something to do still", m.name)
				}
			}
		})
	}
}

func TestANodeThatRejoinsInATakeOverHoldsNobody(t *testing.T) {
	t.Parallel()
	cases := tier.Sample(t, "2")
	for taken := range 4 {
		cases.Run(fmt.Sprint(taken), func(t *testing.T) {
			w := adopted(t, 3, "")
			r := w.takenTo(taken)
			w.nodes[0].rejoin()
			if end := w.finishRotation(r.Name); end.Phase != phases.Done {
				t.Fatalf("phase %s", end.Phase)
			}
			for _, m := range w.nodes {
				if m.leaf != old || m.pending() {
					t.Errorf("%s serves a leaf of %s", m.name, m.leaf)
				}
			}
		})
	}
}
