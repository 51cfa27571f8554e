package node

import (
	"crypto/x509"
	"net/url"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestWhoCouldNotBeAskedIsNotANeighbourThatFailed(t *testing.T) {
	for code, want := range map[fault.Code]string{fault.Unavailable: "proof-not-asked", fault.Unknown: "proof-not-asked",
		fault.Refused: "no-quorum", fault.Stale: "no-quorum"} {
		if err := notAsked(fault.New(code, "no-quorum", "1 of 3 controllers answers")); !fault.HasReason(err, want) {
			t.Errorf("%s: %v, want %s", code, err, want)
		}
	}
}

func TestANeighbourThatGoesBackToAnotherCAIsJudgedByWhatCassandraTrusts(t *testing.T) {
	for _, x := range []struct {
		name  string
		store *agentv1.StoreTarget
		want  bool
	}{
		{"ours", &agentv1.StoreTarget{}, false},
		{"another CA's", &agentv1.StoreTarget{TrustOnly: true}, true},
		{"taken over, and the way back is open", &agentv1.StoreTarget{KeptSha256: []byte{1}}, true},
		{"taken over for good", &agentv1.StoreTarget{KeptSha256: []byte{1}, KeptDone: true}, false},
	} {
		if got := livesByAnother(&agentv1.Target{Stores: []*agentv1.StoreTarget{x.store}}); got != x.want {
			t.Errorf("%s: %v", x.name, got)
		}
	}
}

func TestANeighbourLeavesOnlyAnotherCAsLeafOnACQLPortToTheClients(t *testing.T) {
	const cql, internode = agentv1.PortKind_PORT_KIND_CQL, agentv1.PortKind_PORT_KIND_INTERNODE
	ours := &x509.Certificate{URIs: []*url.URL{{Scheme: "spiffe", Host: "0123456789abcdef.csm", Path: "/node/default/prod/n1"}}}
	for name, c := range map[string]struct {
		kind   agentv1.PortKind
		leaf   *x509.Certificate
		served byte
		want   bool
	}{
		"another CA's leaf":  {cql, &x509.Certificate{}, 1, true},
		"an unexpected leaf": {cql, &x509.Certificate{}, 2, false},
		"a leaf of CSM":      {cql, ours, 1, false},
		"the internode port": {internode, &x509.Certificate{}, 1, false},
	} {
		r := probe.Result{Served: [32]byte{c.served}, Chain: []*x509.Certificate{c.leaf}}

		if got := isForClientsToJudge(probe.Request{Kind: c.kind, ExpectLeaf: [32]byte{1}}, r); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
