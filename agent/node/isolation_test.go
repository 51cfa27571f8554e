package node

import (
	"context"
	"errors"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/reload"
)

func TestPeersAreDownOnlyIfNoneAcceptsAConnection(t *testing.T) {
	n, own, other := twoOnOneAddress(t)
	n.ring.view.Members[1].Up = false
	if keeperOf(n.shared).arePeersDown(t.Context(), own) {
		t.Error("an open port that gossip shows as down: got true, want false")
	}

	other.Stop()
	if !keeperOf(n.shared).arePeersDown(t.Context(), own) {
		t.Error("a closed port: got false, want true")
	}

	n.ring.view.Members = n.ring.view.Members[:1]
	if keeperOf(n.shared).arePeersDown(t.Context(), own) {
		t.Error("a ring of one: got true, want false")
	}
}

// failingLister is a nodetool that cannot reach JMX.
type failingLister struct {
	reload.Reloader
	calls int
}

func (l *failingLister) Ring(context.Context) (string, error) {
	l.calls++
	return "", errors.New("connection refused")
}

func TestARestartPausesAfterAFailedListing(t *testing.T) {
	nodetool, clock := &failingLister{}, clockwork.NewFakeClock()
	n := sharing(Options{Reloader: nodetool, Clock: clock})
	n.up = true

	for range 50 {
		if keeperOf(n).isolated(t.Context()) == "" {
			t.Fatal("got a node in its ring, want the failure of the listing")
		}
		clock.Advance(relistAfter / 25)
	}

	if got, want := nodetool.calls, 2; got != want {
		t.Errorf("calls of nodetool: got %d, want %d", got, want)
	}
}

func keeperOf(sh *shared) *configKeeper { return &configKeeper{instance: &instance{shared: sh}} }
