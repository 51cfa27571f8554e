package rotation_test

import (
	"io"
	"testing"
	"testing/iotest"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// removedOne returns a ring whose third node has been removed, and has left.
func removedOne(t *testing.T) (*world, *rotation.Evictor) {
	w := newPeerWorld(t)
	w.must(w.fleet.Revoke(ctx, w.nodes[2].name, "gone", ann))
	w.nodes = w.nodes[:2]
	w.gossip()
	return w, &rotation.Evictor{Rotations: w.rotations}
}

func (w *world) allRotations() []rotation.Rotation {
	w.t.Helper()
	all, err := w.rotations.List(ctx, trust)
	w.must(err)
	return all
}

func (w *world) wantRotations(when string, want int) {
	w.t.Helper()
	if got := len(w.allRotations()); got != want {
		w.t.Fatalf("%s: got %d rotations, want %d", when, got, want)
	}
}

func (w *world) wantConditions(x *rotation.Evictor, when string, want int) {
	w.t.Helper()
	got, err := x.Conditions(ctx)
	w.must(err)
	if len(got) != want {
		w.t.Errorf("%s: got the conditions %v, want %d", when, got, want)
	}
}

func TestTheLeaderEvictsOnlyForItsTenantsAndStopsWithTheLastNode(t *testing.T) {
	t.Parallel()
	w, x := removedOne(t)
	w.wantConditions(x, "after the removal", 1)

	w.must(x.Run(tenantscope.With(ctx, func(string) bool { return false })))
	w.wantRotations("another region's tenant", 0)
	w.must(x.Run(ctx))
	w.wantRotations("its own tenant", 1)

	for _, m := range w.nodes {
		w.must(w.fleet.Revoke(ctx, m.name, "gone", ann))
	}
	w.wantConditions(x, "without a node", 0)
	w.must(x.Run(ctx))
	phaseIs(t, w.allRotations()[0], phases.RolledBack)
}

func TestABlockedEvictionIsNoFailure(t *testing.T) {
	t.Parallel()
	w, x := removedOne(t)
	w.nodes[0].instance.CassandraVersion = "4.1.9"
	w.must(w.nodes[0].report())

	w.must(x.Run(ctx))
	w.wantRotations("during an upgrade of Cassandra", 0)
}

func TestAFailedStartIsReportedAndNotRepeatedAtOnce(t *testing.T) {
	t.Parallel()
	w, x := removedOne(t)
	w.rotations.Peers = authority.New(w.log.Store, w.log, w.keyring, w.log.Clock, iotest.ErrReader(io.EOF), authority.Options{})

	if err := x.Run(ctx); err == nil {
		t.Fatal("the first start: got no error")
	}
	w.must(x.Run(ctx))
}

func TestAReleasedClusterGetsNoEviction(t *testing.T) {
	t.Parallel()
	w, x := removedOne(t)
	w.must(w.fleet.Release(ctx, cluster, "handed over", ann))
	w.wantConditions(x, "after the release", 0)
}

func TestAnOperatorsRotationIsNeitherHurriedNorReplaced(t *testing.T) {
	t.Parallel()
	w := newPeerWorld(t)
	start := func(wanted rotation.Wanted) (rotation.Rotation, error) {
		plan, err := w.rotations.Plan(ctx, wanted)
		w.must(err)
		return w.rotations.Start(ctx, wanted, plan.Hash, time.Hour, "by hand", ann)
	}
	r, err := start(rotation.Wanted{Cluster: cluster, Peers: true})
	w.must(err)

	if err := w.raw(&clusterv1.StartEviction{Cluster: cluster, Reason: "shut out a node"}); err == nil {
		t.Error("an eviction: got no refusal")
	}
	if _, err := start(rotation.Wanted{Cluster: cluster, Peers: true, Emergency: true}); err == nil {
		t.Error("an emergency: got no refusal")
	}
	phaseIs(t, w.get(r.Name), phases.Distribute)
}

func TestOnlyAnAutomaticRotationGoesOnWithoutARevokedMemberThatIsDown(t *testing.T) {
	t.Parallel()
	asides := func(w *world, name string) (n int) {
		w.down[w.nodes[1].name], w.down[w.nodes[2].name] = true, true
		w.gossip()
		w.must(w.fleet.Revoke(ctx, w.nodes[2].name, "gone", ann))

		for _, m := range w.get(name).Members {
			if m.Aside != "" {
				n++
			}
		}
		return n
	}
	if got := asides(evicting(t, 0)); got != 1 {
		t.Errorf("an automatic rotation: got %d members aside, want 1", got)
	}

	w := newWorld(t, 3)
	if got := asides(w, w.start(young).Name); got != 0 {
		t.Errorf("an operator's rotation: got %d members aside, want 0", got)
	}
}

func TestThePlanOfARemovalSaysHowTheNodeIsShutOut(t *testing.T) {
	t.Parallel()
	lines := func(w *world, node string) int {
		all, err := w.rotations.DescribeEnd(ctx, node, 1, removal.Removed)
		w.must(err)
		return len(all)
	}
	w, plain := newPeerWorld(t), newWorld(t, 1)
	w.down[w.nodes[2].name] = true
	w.gossip()

	for name, c := range map[string]struct{ got, want int }{
		"no peer CA":          {lines(plain, plain.nodes[0].name), 1},
		"it has no such key":  {lines(w, cluster+"/nodes/new"), 0},
		"it is down":          {lines(w, w.nodes[2].name), 2},
		"the ring sees it up": {lines(w, w.nodes[0].name), 3},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %d lines, want %d", name, c.got, c.want)
		}
	}
}

func TestAnEvictionWithoutAFormerPeerIsNotReportedButStops(t *testing.T) {
	t.Parallel()
	w, name := evicting(t, 0)
	x := &rotation.Evictor{Rotations: w.rotations}
	w.must(w.fleet.Revoke(ctx, w.join("new", 9).name, "never installed", ann))
	w.wantConditions(x, "a node without a key", 0)

	for _, m := range w.nodes {
		w.must(w.fleet.Revoke(ctx, m.name, "gone", ann))
	}
	w.log.Clock.Advance(100 * 24 * time.Hour) // their keys have expired
	w.must(x.Run(ctx))
	phaseIs(t, w.get(name), phases.RolledBack)
}

func TestATheftHurriesAnEvictionAndARemovalWaitsADayForTheNext(t *testing.T) {
	t.Parallel()
	w, x := removedOne(t)
	w.must(x.Run(ctx))
	name := w.allRotations()[0].Name
	w.must(w.raw(&clusterv1.StopEviction{Name: name}))
	w.must(x.Run(ctx))
	w.wantRotations("on the same day", 1)

	w.log.Clock.Advance(25 * time.Hour)
	w.gossip()
	w.must(x.Run(ctx))
	w.tick()
	w.must(w.fleet.RecordTheft(ctx, removal.End{Node: cluster + "/nodes/n3", Incarnation: 1, Time: w.log.Clock.Now()}))
	w.must(x.Run(ctx))

	waves, err := rollout.New(w.log.Store, w.log, w.log.Clock).List(ctx, cluster, 1)
	w.must(err)
	if got := waves[0].BakeSeconds; got != 0 {
		t.Errorf("the pause between waves: got %v s, want none", got)
	}
}

func TestAnEvictionWaitsForAHostThatHasJoinedAgain(t *testing.T) {
	t.Parallel()
	w, name := evicting(t, 0)
	m := w.nodes[2]
	w.must(w.fleet.Revoke(ctx, m.name, "rebuilt", ann))
	m.rejoin()
	w.down[m.name] = true
	w.gossip()

	for _, x := range w.get(name).Members {
		if x.Aside != "" {
			t.Errorf("%s: got it set aside, want it awaited", x.Name)
		}
	}
}
