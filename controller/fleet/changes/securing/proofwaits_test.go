package securing_test

import (
	"crypto/rand"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// failProof gives n1 and n2 certificates, and lets n2 fail to reach a port of n1. It returns a function that asks for the proof again.
func (r *ring) failProof(port *agentv1.Port) (ask func()) {
	ctx, n1, n2 := r.t.Context(), r.nodes[0], r.nodes[1]
	n1.Store.Ports = []*agentv1.Port{port}
	n1.Install()
	n2.Install()

	view, err := r.w.Fleet.GetNode(ctx, n1.Node)
	r.must(err)
	claim, _, err := r.w.Fleet.Claim(ctx, n1.UID, &agentv1.ClaimMoveRequest{Node: n1.Node, Incarnation: n1.Incarnation, Store: "node",
		Generation: view.Stores[0].Generation, Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text(),
		KeystoreSha256: n1.Store.KeystoreSha256, TruststoreSha256: n1.Store.TruststoreSha256})
	r.must(err)

	var tasks []string
	ask = func() {
		caller := fleetdb.Caller{UID: n1.UID, Incarnation: n1.Incarnation, Node: n1.Node, Cluster: resource.Parent(n1.Node)}
		request := &agentv1.RequestProofsRequest{Claim: claim, Store: "node", Ports: n1.Store.Ports, LeafSha256: n1.Store.LeafSha256}
		tasks, _, err = r.w.Fleet.RequestProofs(ctx, caller, request, func(string, string) bool { return true })
		r.must(err)
	}
	ask()
	r.must(r.w.Fleet.RecordProof(ctx, n2.UID, n2.Incarnation, tasks[0],
		&agentv1.Proof{Verdict: agentv1.Verdict_VERDICT_UNKNOWN, Detail: "cannot reach it: timed out"}))
	return ask
}

func TestTheStatusSaysWhyAProofWaits(t *testing.T) {
	r := newRing(t, 2, plaintext)
	r.start()
	r.failProof(&agentv1.Port{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: "10.0.1.1", Port: 7000})

	const want = "n2 failed to verify the internode port of n1: cannot reach it: timed out"
	if got := r.status().Awaits; !slices.ContainsFunc(got, func(x securing.Reason) bool { return x.Message == want }) {
		t.Errorf("got %+v, want %q", got, want)
	}
}

func TestANodeVerifiesItsOwnCQLPort(t *testing.T) {
	w := resttest.Start(t, resttest.Options{})
	r := ringOf(t, w, 2, plaintext)
	askAgain := r.failProof(&agentv1.Port{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: "10.0.1.1", Port: 9042})
	askAgain()

	own, err := w.Fleet.OpenTasks(t.Context(), r.nodes[0].Node)
	if err != nil || len(own) != 1 {
		t.Errorf("got own tasks %v, %v, want one", own, err)
	}
}
