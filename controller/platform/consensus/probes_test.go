package consensus

import (
	"testing"
	"time"
)

func TestAControllerIsSilentSinceItsFirstFailedPing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	all := w.cluster("a", "b", "c")
	a, b := all[0].node, all[1]
	w.eventually("a hears b", func() bool { return a.contacts.fresh(b.nodeID) })

	// After a pause of its own process, a has only an old answer.
	killed := time.Now()
	a.contacts.put(b.nodeID, func(c *contact) { c.at = killed.Add(-time.Hour) })
	if got := a.SilentSince("b"); got.Before(killed) {
		t.Errorf("without a failed ping: got %s, want the current time", got)
	}

	b.kill()
	w.eventually("a ping fails", func() bool { return a.contacts.get(b.nodeID).failed != nil })
	first := a.SilentSince("b")
	if first.Before(killed) {
		t.Errorf("after a failed ping: got %s, want a time after %s", first, killed)
	}

	a.pingAll(t.Context())
	if got := a.SilentSince("b"); !got.Equal(first) {
		t.Errorf("after another failed ping: got %s, want %s", got, first)
	}
}
