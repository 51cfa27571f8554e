package rotation_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestTheStatusNamesTheFailedProofOfAnOpenMove(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2)
	name, n1, n2 := w.start(young).Name, w.nodes[0], w.nodes[1]
	w.tick()
	claim, err := n1.claim(agentv1.MoveKind_MOVE_KIND_TRUST)
	w.must(err)

	tasks, _, err := w.fleet.RequestProofs(ctx, fleetdb.Caller{UID: n1.uid, Incarnation: n1.incarnation, Node: n1.name, Cluster: cluster},
		&agentv1.RequestProofsRequest{Claim: claim, Store: "node", Ports: n1.store.Ports, LeafSha256: n1.store.LeafSha256},
		func(string, string) bool { return true })
	w.must(err)

	const cause = "cannot reach 10.0.0.1:7000: timed out"
	w.must(w.fleet.RecordProof(ctx, n2.uid, n2.incarnation, tasks[0], &agentv1.Proof{Verdict: agentv1.Verdict_VERDICT_UNKNOWN, Detail: cause}))

	if got := w.get(name).Reasons[0]; got.Code != "waves" || !strings.HasSuffix(got.Message, cause) {
		t.Errorf("got %+v, want the waves to wait for %q", got, cause)
	}
}
