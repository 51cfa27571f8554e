package rotation_test

import (
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// withTLSForClients is an onboarded ring with plaintext links. Its first members serve another CA's leaf to clients, and its last
// one has no TLS.
func withTLSForClients(t *testing.T, members int, clientAuth string) (w *world, plain *member) {
	t.Helper()
	w = emptyWorld(t, statetest.New, "", rotation.Rollouts{}, algorithm.P384)
	noLinks := &agentv1.TLSSection{Mode: "none", ClientAuth: "false"}

	for i := range members {
		w.nodes = append(w.nodes, w.theirMember(fmt.Sprint("n", i+1), i+1, func(m *member) {
			m.instance.Internode, m.instance.Client = noLinks, &agentv1.TLSSection{Enabled: true, ClientAuth: clientAuth}
			m.store.Ports[0].Kind = agentv1.PortKind_PORT_KIND_CQL
		}))
	}
	plain = w.join("plain", members+1, func(m *member) {
		m.instance.Internode, m.instance.Client, m.store = noLinks, &agentv1.TLSSection{ClientAuth: "false"}, nil
	})
	w.nodes = append(w.nodes, plain)
	w.gossip()
	w.nodes = w.nodes[:members] // the fixture moves only nodes with a store

	w.must(w.fleet.Onboard(ctx, cluster, "trust first", ann))
	for _, m := range w.nodes {
		w.must(m.move())
	}
	return w, plain
}

func (w *world) startWithoutCanary() rotation.Rotation {
	w.t.Helper()
	r := w.start(old)
	_, err := w.rotations.Control(ctx, r.Name, "resume", "no agent lists clients", ann, "unseen")
	w.must(err)
	return r
}

func TestATakeoverPassesOverANodeWithoutTLS(t *testing.T) {
	t.Parallel()
	w, _ := withTLSForClients(t, 2, "false")
	r := w.startWithoutCanary()
	w.run(20)

	phaseIs(t, w.get(r.Name), phases.Reissued)
}

func TestACQLPortGetsBackALeafThatNoNodeTrusts(t *testing.T) {
	t.Parallel()
	w, _ := withTLSForClients(t, 2, "false")
	r := w.startWithoutCanary()
	w.until(r.Name, phases.Reissued)
	for _, m := range w.nodes {
		m.store.KeptAnchorSha256 = nil
		w.must(m.report())
	}

	w.must(w.turn(r.Name))
	w.until(r.Name, phases.RolledBack)
}

func TestANodeGetsItsFirstStoreBeforeTheTakeoverIsRetired(t *testing.T) {
	t.Parallel()
	w, plain := withTLSForClients(t, 2, "false")
	w.until(w.startWithoutCanary().Name, phases.Reissued)
	plain.store = &agentv1.StoreFacts{Store: "node", State: agentv1.InstallState_INSTALL_STATE_ABSENT,
		Ports: []*agentv1.Port{{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: plain.instance.ListenAddress, Port: 7000}}}
	w.must(plain.report())

	if _, err := plain.claim(first); err != nil {
		t.Errorf("got %v, want a claim", err)
	}
}

func TestTheOnlyNodeWithTLSMustNotAskForCertificates(t *testing.T) {
	t.Parallel()
	for clientAuth, want := range map[string]bool{"true": true, "false": false} {
		w, _ := withTLSForClients(t, 1, clientAuth)
		plan, err := w.rotations.Plan(ctx, w.wanted(old))
		w.must(err)

		if got := hasCode(plan.Blockers, "no-prober"); got != want {
			t.Errorf("require_client_auth %s: got the blockers %+v, want no-prober: %t", clientAuth, plan.Blockers, want)
		}
	}
}
