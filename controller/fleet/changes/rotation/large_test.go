package rotation_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

// Apply reads this view for each claim, and the leader at each pass.
func BenchmarkTheViewOfARingOf250(b *testing.B) {
	w := newWorld(b, 250)
	r := w.start(young)
	for b.Loop() {
		w.get(r.Name)
	}
}

// The cost of a move must not grow with the ring.
func BenchmarkARotation(b *testing.B) {
	for _, size := range []int{60, 240, 1000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			w := newWorldWith(b, 0, "", rotation.Rollouts{})
			w.racks, w.keyspaces = 3, shopWith(3)
			w.grow(size)
			for b.Loop() {
				took := w.rotate(w.start(young), func(_ phases.Phase, m *member) error { return m.move() })
				b.ReportMetric(float64(took.Milliseconds())/float64(3*size), "ms/move")
			}
		})
	}
}

// rotate moves a ring through a rotation, node by node, and returns the time taken.
func (w *world) rotate(r rotation.Rotation, move func(phases.Phase, *member) error) time.Duration {
	for _, m := range w.nodes {
		m.installed = m.target().Stores[0].Generation
	}
	began, phase := time.Now(), time.Now()
	for was := r.Phase; r.Phase != phases.Done; {
		w.tick()
		w.lookAgain()
		if r = w.get(r.Name); r.Phase != was {
			w.t.Logf("%s took %s", was, time.Since(phase))
			was, phase = r.Phase, time.Now()
		}
		if r.Phase == phases.Reissued {
			w.must(w.retire(r.Name))
		}
		for _, m := range w.nodes {
			if t := m.target().Stores[0]; t.Generation > m.installed && move(r.Phase, m) == nil {
				m.installed = t.Generation
			}
		}
	}
	return time.Since(began)
}
