package state_test

import (
	"context"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestARevisionIsFoundByItsTimeAndTheOtherWay(t *testing.T) {
	log := statetest.Released(t, state.Module{Name: "m", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, _ *clusterv1.SetGrace) (*clusterv1.Empty, error) {
			a.KeepTime()
			return &clusterv1.Empty{}, nil
		})
	}})
	at := func(d time.Duration) time.Time { return statetest.Start.Add(d) }
	for n := range 40 { // two commands each hour
		if n > 0 && n%2 == 0 {
			log.Clock.Advance(time.Hour)
		}
		if _, err := log.Propose(t.Context(), state.Proposal{Command: &clusterv1.SetGrace{}, Actor: "t"}); err != nil {
			t.Fatal(err)
		}
	}
	err := log.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
		first, err := state.RevisionAt(ctx, q, at(0))
		if err != nil {
			t.Fatal(err)
		}
		for hour, want := range map[time.Duration]uint64{-time.Hour: first - 2, time.Minute: first, time.Hour: first + 2,
			90 * time.Minute: first + 2, 19 * time.Hour: first + 38, 99 * time.Hour: first + 38} {
			if got, err := state.RevisionAt(ctx, q, at(hour)); err != nil || got != want {
				t.Errorf("at %s: revision %d, %v; want %d", hour, got, err, want)
			}
		}
		for revision, want := range map[uint64]time.Time{first: at(0), first + 1: at(time.Hour),
			first + 38: at(19 * time.Hour), first + 39: {}} {
			if got, err := state.AppliedAt(ctx, q, revision); err != nil || !got.Equal(want) {
				t.Errorf("revision %d was applied at %s, %v; want %s", revision, got, err, want)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
