package rotation_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// together runs a rotation in which all agents claim before any finishes. It returns the most concurrent moves in each
// phase, and checks that they share a rack and never exceed the number already proved.
func (w *world) together(r rotation.Rotation) map[phases.Phase]int {
	w.t.Helper()
	most, proved, was := map[phases.Phase]int{}, 0, r.Phase
	for range 400 {
		w.tick()
		w.lookAgain()
		if r = w.get(r.Name); r.Phase == phases.Done {
			return most
		}
		if r.Phase == phases.Reissued {
			w.must(w.retire(r.Name))
			continue
		}
		if r.Phase != was {
			was, proved = r.Phase, 0
		}
		claims, rack := map[*member]string{}, ""
		for _, m := range w.nodes {
			if !m.behind() {
				continue
			}
			c, err := m.claim(m.target().Stores[0].Move)
			if err != nil {
				continue
			}
			if claims[m] = c; r.Phase != phases.Distribute && rack != "" && m.instance.Rack != rack {
				w.t.Errorf("%s: nodes of %s and %s at once", r.Phase, rack, m.instance.Rack)
			}
			rack = m.instance.Rack
		}
		if most[r.Phase] = max(most[r.Phase], len(claims)); r.Phase != phases.Distribute && len(claims) > max(proved, 1) {
			w.t.Errorf("%s: %d nodes at once after %d", r.Phase, len(claims), proved)
		}
		for m, c := range claims {
			m.trusts(r.Phase == phases.Retire)
			if r.Phase == phases.Reissue {
				m.leaf = m.issue(c)
			}
			w.must(m.finish(c))
			proved++
		}
		w.unbroken("while it goes wide")
	}
	w.t.Fatalf("not done: %+v", w.get(r.Name))
	return nil
}

// lookAgain lets every agent answer the newest question about the ring.
func (w *world) lookAgain() {
	w.t.Helper()
	if look := w.nodes[0].target().Look; look > w.nodes[0].instance.Health.GetLook() {
		for _, m := range w.nodes {
			m.instance.Health = &agentv1.HealthFacts{Keyspaces: w.keyspaces, Look: look}
			w.must(m.report())
		}
	}
}

func TestLeavesGoToSeveralNodesOfARackWhereNoTwoHoldTheSameData(t *testing.T) {
	t.Parallel()
	w := newWorldWith(t, 0, "", rotation.Rollouts{})
	w.racks, w.keyspaces = 3, shopWith(3)
	w.grow(9)
	if most := w.together(w.start(young)); most[phases.Reissue] != 3 || most[phases.Retire] != 3 {
		t.Errorf("at once: %v, want the whole rack", most)
	}
}

func TestARenewalIsToldTheWidthOfARotation(t *testing.T) {
	t.Parallel()
	for replicas, want := range map[uint32]rollout.SafeWidth{
		3: {Nodes: 16},
		4: {Nodes: 1, Why: "the rack dc1/r0 can hold several replicas of shop, so QUORUM fails without it"},
	} {
		w := newWorld(t, 0)
		w.racks, w.keyspaces = 3, shopWith(replicas)
		w.grow(6)

		got, err := rollout.New(w.log.Store, w.log, w.log.Clock).SafeWidth(ctx, cluster)
		w.must(err)
		if got != want {
			t.Errorf("%d replicas: got %+v, want %+v", replicas, got, want)
		}
	}
}
