package node

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAProofDialsTheAddressThatCassandraOrADriverDials(t *testing.T) {
	const public, private = "203.0.113.2", "10.2.0.2"
	const internode, cql = agentv1.PortKind_PORT_KIND_INTERNODE, agentv1.PortKind_PORT_KIND_CQL
	for _, c := range []struct {
		name                 string
		kind                 agentv1.PortKind
		broadcast            string
		isNear, prefersLocal bool
		want                 string
	}{
		{"the default", internode, public, true, false, public},
		{"prefer_local", internode, public, true, true, private},
		{"prefer_local, another data centre", internode, public, false, true, public},
		{"prefer_local is not for clients", cql, public, true, true, public},
		{"no broadcast address", internode, "", false, false, private},
	} {
		task := &agentv1.ProofTask{Port: &agentv1.Port{Kind: c.kind, Address: private}, BroadcastAddress: c.broadcast, SameDatacenter: c.isNear}
		if got := addressesOf(task, &cassandra.Instance{PrefersLocal: c.prefersLocal})[0]; got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestAnotherHostAtAPrivateAddressIsNoVerdict(t *testing.T) {
	leaf := [32]byte{1}
	answers := map[string]probe.Result{
		"192.0.2.1": {Verdict: agentv1.Verdict_VERDICT_UNKNOWN, Unanswered: true},
		"192.0.2.2": {Verdict: agentv1.Verdict_VERDICT_WRONG_LEAF, Served: [32]byte{2}},
		"192.0.2.3": {Verdict: agentv1.Verdict_VERDICT_ACCEPTED, Served: leaf},
		"192.0.2.4": {Verdict: agentv1.Verdict_VERDICT_REFUSED, Served: leaf},
		"127.0.0.1": {Verdict: agentv1.Verdict_VERDICT_WRONG_LEAF, Served: [32]byte{2}},
	}
	n := &prober{shared: sharing(Options{Probe: func(_ context.Context, q probe.Request) probe.Result { return answers[q.Address] }})}

	for addresses, want := range map[string]agentv1.Verdict{
		"192.0.2.1 192.0.2.2": agentv1.Verdict_VERDICT_UNKNOWN,
		"192.0.2.1 192.0.2.3": agentv1.Verdict_VERDICT_ACCEPTED,
		"192.0.2.4 192.0.2.3": agentv1.Verdict_VERDICT_REFUSED,
		"192.0.2.2":           agentv1.Verdict_VERDICT_WRONG_LEAF,
		"127.0.0.1":           agentv1.Verdict_VERDICT_UNKNOWN,
	} {
		q := probe.Request{ExpectLeaf: leaf, Local: netip.MustParseAddr("192.0.2.9")}
		if got := n.probeAt(t.Context(), q, strings.Fields(addresses)).Verdict; got != want {
			t.Errorf("%s: got %s, want %s", addresses, got, want)
		}
	}
}

// twoOnOneAddress returns a node whose ring has a second instance on 127.0.0.1.
func twoOnOneAddress(t *testing.T) (n *healthChecker, own *cassandra.Instance, other *cassandratest.Node) {
	ca := cassandratest.NewCA(t, "ring")
	start := func() *cassandratest.Node {
		store := cassandratest.NewStore(t, keystore.PEM)
		cassandratest.Write(t, store, ca.Leaf(), ca.Root)
		return cassandratest.Start(t, store)
	}
	own, other = start().Instance(), start()

	n = &healthChecker{shared: sharing(Options{Probe: probe.Probe, Clock: clockwork.NewRealClock()})}
	n.o.Config.Mode, n.ring.view = "manage", &agentv1.RingView{}
	for _, i := range []*cassandra.Instance{own, other.Instance()} {
		n.ring.view.Members = append(n.ring.view.Members, &agentv1.RingMember{Address: net.IP{127, 0, 0, 1}, Port: uint32(i.StoragePort), Up: true})
	}
	return n, own, other
}

func TestAHandshakeTellsAClosedPortFromARefusal(t *testing.T) {
	n, own, other := twoOnOneAddress(t)
	peer := netip.AddrPortFrom(own.Listen, other.Instance().StoragePort).String()

	c := &agentv1.LinkCheck{}
	n.dialPeers(t.Context(), own, n.peers(t.Context(), own), c)
	if c.HandshakePeer != peer || c.HandshakeError != "" {
		t.Errorf("an open port: got %v, want a handshake with %s", c, peer)
	}

	other.Stop()
	n.dialPeers(t.Context(), own, n.peers(t.Context(), own), c)
	if want := "cannot reach " + peer + ": connection refused"; c.HandshakeError != want || !c.HandshakeUnanswered {
		t.Errorf("a closed port: got %v, want %q and no answer", c, want)
	}
}

func TestAClosedPathIsAFindingBeforeAMigration(t *testing.T) {
	n, own, other := twoOnOneAddress(t)
	if got := n.tryPaths(t.Context(), own); len(got) != 0 {
		t.Errorf("an open path: got %v, want no finding", got)
	}

	other.Stop()
	want := "the agent cannot reach " + netip.AddrPortFrom(own.Listen, other.Instance().StoragePort).String() + ": connection refused"
	if got := n.tryPaths(t.Context(), own); len(got) != 1 || got[0].Message != want {
		t.Errorf("a closed path: got %v, want %q", got, want)
	}

	n.target = &agentv1.Target{Migration: &agentv1.MigrationTarget{}}
	if got := n.tryPaths(t.Context(), own); len(got) != 0 {
		t.Errorf("during a migration: got %v, want no finding", got)
	}
}
