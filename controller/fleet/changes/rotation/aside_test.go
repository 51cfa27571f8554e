package rotation_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// until runs the leader and the agents until a phase is reached.
func (w *world) until(name string, phase phases.Phase) {
	w.t.Helper()
	for range 30 {
		now := w.get(name).Phase
		if now == phase {
			return
		}
		if now == phases.Reissued {
			if w.retire(name) == nil {
				continue
			}
		}
		w.log.Clock.Advance(2 * time.Minute)
		w.work()
	}
	phaseIs(w.t, w.get(name), phase)
}

// work runs the leader once, and then lets every agent move that may.
func (w *world) work() {
	w.tick()
	for _, m := range w.nodes {
		if !w.down[m.name] && m.pending() {
			_ = m.move()
		}
	}
}

// catchUp lets the agent of a member whose Cassandra is down make its pending moves.
func (w *world) catchUp(m *member) {
	w.t.Helper()
	for range 6 {
		if w.tick(); m.pending() {
			w.must(m.move())
		}
	}
}

// ends waits for the end and for late members, and checks that every member serves and trusts only one CA.
func (w *world) ends(name string, phase phases.Phase, is, gone string) {
	w.t.Helper()
	w.until(name, phase)
	for range 8 {
		w.log.Clock.Advance(2 * time.Minute)
		w.work()
	}
	for _, n := range w.nodes {
		if n.leaf != is || !n.trusted[is] || n.trusted[gone] || n.pending() {
			w.t.Errorf("%s serves %s and trusts %v, something to do %v", n.name, n.leaf, n.trusted, n.pending())
		}
	}
	if got := w.get(name); len(got.Asides) > 0 {
		w.t.Errorf("still set aside: %+v", got.Asides)
	}
}

// setAside sets a member aside by the name that the rotation shows.
func (w *world) setAside(name string, m *member) {
	w.t.Helper()
	for _, x := range w.get(name).Members {
		if x.Node == m.name && x.HostID != "" {
			_, err := w.rotations.SetAside(ctx, name, x.Node, x.Incarnation, "its board is broken", ann)
			w.must(err)
			return
		}
	}
	w.t.Fatalf("%s is no member", m.name)
}

func TestARotationGoesOnWithoutWhoWasSetAsideWhichCatchesUpWhenItComes(t *testing.T) {
	t.Parallel()
	cases := tier.Sample(t,
		"distribute to retire, its Cassandra first",
		"reissue to done, its Cassandra first",
		"reissued to done, its agent first")
	inPhases := []phases.Phase{phases.Distribute, phases.Reissue, phases.Reissued, phases.Retire, phases.Done}
	for i, leaves := range inPhases[:4] {
		for _, comes := range inPhases[i:] {
			for _, first := range []string{"its agent", "its Cassandra"} {
				cases.Run(fmt.Sprintf("%s to %s, %s first", leaves, comes, first), func(t *testing.T) {
					t.Parallel()
					w := newWorld(t, 4)
					r := w.start(young)
					w.until(r.Name, leaves)
					w.tick() // the waves of the phase have begun
					m := w.nodes[3]
					w.stop(m)
					w.setAside(r.Name, m)
					w.until(r.Name, comes)
					w.tick()
					if first == "its agent" {
						w.catchUp(m)
						w.startCassandra(m)
						w.unbroken("after its start")
					} else {
						w.startCassandra(m)
					}
					w.ends(r.Name, phases.Done, young, old)
				})
			}
		}
	}
}

func TestAWayBackGoesOnWithoutWhoWasSetAside(t *testing.T) {
	t.Parallel()
	cases := tier.Sample(t, "reissue to undo-distribute, its Cassandra first false", "reissued to rolled-back, its Cassandra first true")
	for _, leaves := range []phases.Phase{phases.Reissue, phases.Reissued} { // with the old leaf, and with the new one
		for i, comes := range []phases.Phase{phases.Undoing, phases.Withdrawing, phases.RolledBack, phases.Undoing,
			phases.Withdrawing, phases.RolledBack} {
			cassandraFirst := i > 2
			cases.Run(fmt.Sprintf("%s to %s, its Cassandra first %v", leaves, comes, cassandraFirst), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, 4)
				r := w.start(young)
				w.until(r.Name, leaves)
				w.tick()
				m := w.nodes[3]
				w.stop(m)
				w.setAside(r.Name, m)
				w.until(r.Name, phases.Reissued)
				_, err := w.rotations.Control(ctx, r.Name, "rollback", "clients complain", ann)
				w.must(err)
				w.until(r.Name, comes)
				if !cassandraFirst {
					w.catchUp(m)
				}
				if w.startCassandra(m); !cassandraFirst {
					w.unbroken("after its start")
				}
				w.ends(r.Name, phases.RolledBack, old, young)
			})
		}
	}
}

func TestAStoreThatKeepsTheOldAnchorShrinksOnlyOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	r := w.start(young)
	w.until(r.Name, phases.Reissued)
	m := w.nodes[3]
	m.pinned = true
	w.stop(m)
	w.setAside(r.Name, m)
	w.until(r.Name, phases.Done)
	w.catchUp(m)
	if w.tick(); m.behind() || !m.trusted[old] {
		t.Errorf("it trusts %v and has the target %v", m.trusted, m.target().Stores[0])
	}
}
