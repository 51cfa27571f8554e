package rollout_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func (w *world) wantControlled(want ...bool) {
	w.t.Helper()
	for i, m := range w.nodes {
		got, err := state.Read(ctx, w.log.Store, func(ctx context.Context, q state.Querier) (bool, error) {
			return rollout.ControlsStore(ctx, q, cluster, m.name, "node")
		})
		if err != nil || got != want[i] {
			w.t.Errorf("%s: controlled: got %t, %v; want %t", m.name, got, err, want[i])
		}
	}
}

func TestARolloutControlsOnlyTheStoresThatItHasYetToMove(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2", "r3", "r4")
	w.wantControlled(false, false, false, false)

	s := w.spec()
	s.Bake, s.Nodes = time.Hour, []string{"n1", "n2", "n3"}
	name := w.start(s)
	w.nodes[0].move()
	w.wantControlled(false, true, true, false)

	// A node outside the plan renews on request, and a node whose wave is closed renews by its schedule.
	_, err := w.fleet.RequestRenewal(ctx, w.nodes[3].name, "", "a person", ann)
	w.nodes[3].must(err)
	w.nodes[3].move()
	w.nodes[1].move()
	w.want(name, rollout.Running, "proved", "pending", "pending", "")

	_, err = w.nodes[2].claim(agentv1.MoveKind_MOVE_KIND_TRUST)
	wantReason(t, err, "wave-busy")

	w.nodes[2].must(w.fleet.Revoke(ctx, w.nodes[2].name, "stolen", ann))
	w.tick()
	w.wantControlled(false, true, false, false)
}

func TestRepeatedRefusalsFailANode(t *testing.T) {
	t.Parallel()
	for _, why := range []string{"store-changed: the files are not as planned", "signer-busy"} {
		w := newWorld(t, "r1", "r2")
		name, m := w.start(w.spec()), w.nodes[0]
		for range 3 {
			c, err := m.claim(renew)
			m.must(err)
			m.must(m.reportBecause(c, refused, why))
		}
		w.want(name, rollout.Halted, "failed", "pending")
	}
}

func TestFrozenNodesDoNotHideTheNodesBehindThem(t *testing.T) {
	t.Parallel()
	w := newWorld(t, slices.Repeat([]string{"r1"}, 12)...)
	slices.SortFunc(w.nodes, func(a, b *member) int { return strings.Compare(a.name, b.name) })
	name := w.start(w.spec())
	for _, m := range w.nodes[2:11] {
		m.must(w.fleet.Freeze(ctx, m.name, "a test", w.log.Clock.Now().Add(time.Hour), ann))
	}

	w.nodes[0].move()
	w.nodes[1].move()
	if got := w.phases(name)[11]; got != rollout.Told {
		t.Errorf("the last node: got %s, want %s", got, rollout.Told)
	}
}

func TestTheRestFollowsTheLastNodeOfALargeWave(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r1", "r1", "r1", "r2")
	s := w.spec()
	s.Bake = time.Hour
	name := w.start(s)
	w.nodes[0].move()
	w.log.Clock.Advance(s.Bake)
	w.tick()

	for _, m := range w.nodes[1:4] {
		m.move()
		w.log.Clock.Advance(20 * time.Minute)
	}
	w.tick()
	w.want(name, rollout.Running, "proved", "proved", "proved", "proved", "pending")
}

func TestALaterFailureOfAProvedStoreDoesNotHaltTheRollout(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2")
	s := w.spec()
	s.Bake = time.Hour
	name := w.start(s)

	w.nodes[0].move()
	w.nodes[0].back(rolledBack)
	w.want(name, rollout.Running, "proved", "pending")
}

func TestTrustDoesNotGrowDuringARollout(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2")
	w.start(w.spec())

	_, err := w.fleet.GrowTrust(ctx, cluster, ann)
	wantReason(t, err, "in-rollout")
}

func TestTheWavesOfAnAutomaticRotationLetTrustGrowButKeepTheirStores(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "r1", "r2")
	s := w.spec()
	s.Waived = []string{rollout.WaiveRevoked}
	w.start(s)

	if _, err := w.fleet.GrowTrust(ctx, cluster, ann); err != nil {
		t.Errorf("grow the trust: %v", err)
	}
	_, err := w.fleet.RequestRenewal(ctx, w.nodes[1].name, "", "now", ann)
	wantReason(t, err, "in-rollout")
}
