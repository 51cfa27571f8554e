package rotation_test

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

// coordinator joins a node without a token (join_ring: false). It connects to all members, but gossip does not list it.
func (w *world) coordinator(node string) *member {
	m := w.join(node, len(w.nodes)+1)
	m.firstInstall()
	w.nodes, w.tokenless = append(w.nodes, m), map[string]bool{m.name: true}
	w.gossip()
	c, err := m.claim(first)
	w.must(err)
	w.must(m.finish(c))
	return m
}

func TestANodeWithoutTokensIsRotatedWithTheRing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	m := w.coordinator("n4")
	r := w.start(young)
	for range 40 {
		w.run(10) // checks after each move that no member is cut off
		if w.get(r.Name).Phase == phases.Reissued {
			break
		}
	}
	if got := w.get(r.Name); got.Phase != phases.Reissued || !m.trusted[young] || m.leaf != young {
		t.Fatalf("phase %s, the coordinator serves a leaf of %s: %v", got.Phase, m.leaf, got.Reasons)
	}
	w.must(w.retire(r.Name))
	for range 40 {
		w.run(10)
	}
	if got := w.get(r.Name); got.Phase != phases.Done || m.trusted[old] {
		t.Errorf("phase %s, the coordinator trusts %v: %v", got.Phase, m.trusted, got.Reasons)
	}
}

func TestACoordinatorThatIsDownHoldsThePhase(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	m := w.coordinator("n4")
	w.stop(m)
	r := w.start(young)
	w.run(100)
	up := func(x rotation.Reason) bool { return x.Code == "up" && x.Node == "n4" }
	if got := w.get(r.Name); got.Phase != phases.Distribute || !slices.ContainsFunc(got.Reasons, up) {
		t.Errorf("phase %s: %v", got.Phase, got.Reasons)
	}
}

// What the gate says to do must be enough.
func TestANodeThatNeverStartedHoldsUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	m := w.join("n4", 4)
	m.firstInstall()
	c, err := m.claim(first)
	w.must(err)
	w.must(m.done(c, unproven))
	r := w.start(young)
	w.run(100)
	started := func(x rotation.Reason) bool { return x.Code == "started" }
	if got := w.get(r.Name); got.Phase != phases.Distribute || !slices.ContainsFunc(got.Reasons, started) {
		t.Fatalf("phase %s: %v", got.Phase, got.Reasons)
	}
	w.must(w.fleet.Revoke(ctx, m.name, "it is not to come", ann))
	w.run(100)
	if got := w.get(r.Name); got.Phase == phases.Distribute {
		t.Errorf("n4 was removed, and it is held: %v", got.Reasons)
	}
}
