package rollout_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestTheStatusNamesTheFailedProofOfAnOpenMove(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2")
	name, n1, n2 := w.start(w.spec()), w.nodes[0], w.nodes[1]
	claim, err := n1.claim(renew)
	n1.must(err)
	n1.write(claim)

	tasks, _, err := w.fleet.RequestProofs(ctx, fleetdb.Caller{UID: n1.uid, Incarnation: n1.incarnation, Node: n1.name, Cluster: cluster},
		&agentv1.RequestProofsRequest{Claim: claim, Store: "node", Ports: n1.store.Ports, LeafSha256: n1.store.LeafSha256}, everywhere)
	n1.must(err)
	n2.must(w.fleet.RecordProof(ctx, n2.uid, n2.incarnation, tasks[0],
		&agentv1.Proof{Verdict: agentv1.Verdict_VERDICT_UNKNOWN, Detail: "cannot reach 10.0.0.1:7000: timed out"}))

	const changing = "prod/n1 is changing its stores"
	want := changing + ": n2 failed to verify the internode port of n1: cannot reach 10.0.0.1:7000: timed out"
	if got := w.get(name).Awaits[0].Message; got != want {
		t.Errorf("after a failed proof: got %q, want %q", got, want)
	}

	n1.prove(claim)
	if got := w.get(name).Awaits[0].Message; got != changing {
		t.Errorf("after a passed proof: got %q, want %q", got, changing)
	}
}

func TestAMemberWithoutAWitnessIsNotCalledDown(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2")
	name, n1, n2 := w.start(w.spec()), w.nodes[0], w.nodes[1]
	n2.must(w.fleet.Disconnected(ctx, n2.uid, n2.incarnation, fmt.Sprint(n2.streams)))

	awaits := w.get(name).Awaits
	at := slices.IndexFunc(awaits, func(r rollout.Reason) bool { return r.Code == "member-down" && r.Node == n1.name })
	if at < 0 || awaits[at].Cause.Code != cause.MemberUnreported {
		t.Errorf("got the waits %+v, want %s for n1", awaits, cause.MemberUnreported)
	}
}

func TestTheWaitForAFrozenNodeNamesItsOperation(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2")
	n1 := w.nodes[0]
	n1.must(w.fleet.Freeze(ctx, n1.name, "disk", time.Time{}, ann))

	got := w.get(w.start(w.spec())).Awaits[0]
	if got.Obstacle != "frozen" {
		t.Errorf("got the obstacle %q, want frozen", got.Obstacle)
	}
	if got.Command == nil || got.Command.Operation != "unfreezeNode" {
		t.Errorf("got the command %+v, want unfreezeNode", got.Command)
	}
}
