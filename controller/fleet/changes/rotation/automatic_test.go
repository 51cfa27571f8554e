package rotation_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// The tests of package commands cover when the leader starts an automatic rotation. These cover its commands.

// evicting returns a ring whose automatic rotation has begun its first waves.
func evicting(t *testing.T, bake time.Duration) (w *world, name string) {
	w = newPeerWorld(t)
	root, next := w.nextPeerCA()
	w.must(w.authorities.CreateStandbyPeer(ctx, next, root, cluster, "eu"))

	name = w.startEviction(bake)
	w.tick()
	return w, name
}

func (w *world) startEviction(bake time.Duration) string {
	w.t.Helper()
	reply, err := state.Reply[*clusterv1.StartRotationReply](ctx, w.log, state.Proposal{Actor: ann,
		Command: &clusterv1.StartEviction{Cluster: cluster, Reason: "shut out a node", BakeMs: bake.Milliseconds()}})
	w.must(err)
	return reply.Name
}

func TestAnAutomaticRotationEndsWithoutARevokedMemberAndForgetsIt(t *testing.T) {
	t.Parallel()
	w, name := evicting(t, 0)
	stolen := w.nodes[2]
	w.must(w.fleet.Revoke(ctx, stolen.name, "stolen", ann))
	w.setAside(name, stolen)

	w.nodes = w.nodes[:2]
	w.reportLinks(&agentv1.LinkFacts{Old: 4, FollowsOrders: true}, w.nodes...)
	w.run(20)
	phaseIs(t, w.get(name), phases.Retire)
	for range w.nodes {
		m := w.asked()
		if kept := m.target().CycleOrders.Groups[0].Addresses; len(kept) != 2 {
			t.Errorf("the connections that stay: got %v, want those of the two other members", kept)
		}
		m.finishRequest("done", 2)
	}

	r := w.get(name)
	phaseIs(t, r, phases.Done)
	if len(r.Asides) > 0 {
		t.Errorf("members set aside: got %+v, want none", r.Asides)
	}
}

func TestASecondEvictionChangesThePaceOfTheFirst(t *testing.T) {
	t.Parallel()
	w, name := evicting(t, time.Hour)
	if got := w.startEviction(time.Second); got != name {
		t.Fatalf("the rotation: got %s, want %s", got, name)
	}

	all, err := rollout.New(w.log.Store, w.log, w.log.Clock).List(ctx, cluster, 1)
	w.must(err)
	if got := all[0].BakeSeconds; got != 1 {
		t.Errorf("the pause between waves: got %v s, want 1", got)
	}
}

func TestOnlyAnAutomaticRotationGivesWayOrStops(t *testing.T) {
	t.Parallel()
	w, name := evicting(t, 0)
	w.must(w.raw(&clusterv1.StopEviction{Name: name}))
	phaseIs(t, w.get(name), phases.RolledBack)

	name = w.startEviction(0)
	wanted := rotation.Wanted{Cluster: cluster, Peers: true, Emergency: true}
	plan, err := w.rotations.Plan(ctx, wanted)
	w.must(err)

	_, err = w.rotations.Start(ctx, wanted, plan.Hash, 0, "a leak", ann, "unknown")
	wantReason(t, err, "no-client")
	phaseIs(t, w.get(name), phases.Distribute)

	emergency, err := w.rotations.Start(ctx, wanted, plan.Hash, 0, "a leak", ann)
	w.must(err)
	phaseIs(t, w.get(name), phases.RolledBack)
	wantReason(t, w.raw(&clusterv1.StopEviction{Name: emergency.Name}), "not-automatic")
}

func TestNoAutomaticRotationStartsBeforeTheUpgradeIsFinalized(t *testing.T) {
	t.Parallel()
	w := emptyWorld(t, statetest.Released, "", rotation.Rollouts{}, algorithm.P384)
	wantReason(t, w.raw(&clusterv1.StartEviction{Cluster: cluster, Reason: "shut out a node"}), "not-upgraded")
}
