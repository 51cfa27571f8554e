//go:build unix

package securing

import (
	"slices"
	"testing"
	"time"
)

func TestTheLastNodeKeepsRunningIfItsPeerDiesDuringItsRestart(t *testing.T) {
	r := runs[slices.IndexFunc(runs, func(r run) bool { return r.name == "two" })]
	w, struck := newWorld(t, startController(t, r), r), false

	w.play(func() {
		isRestarting := slices.ContainsFunc(w.hosts, func(h *host) bool { return h.restart != nil })
		if struck || !isRestarting {
			return
		}

		struck = true
		w.strike(mishap{name: "dead-peer-and-freeze", strike: (*world).losePeerInAFreeze})
	})

	if !struck {
		t.Error("got a run without a restart, want one")
	}
}

// losePeerInAFreeze keeps the other node down for longer than an agent waits for its ring.
func (w *world) losePeerInAFreeze() {
	peer := w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return h.restart == nil })]
	w.stop(peer)
	w.freeze()
	w.after(30*time.Minute, func() { peer.startIn = 1 })
}
