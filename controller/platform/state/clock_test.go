package state_test

import (
	"context"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const year = 365 * 24 * time.Hour

// tokens is a module whose command makes a token for an hour, and deletes those that have expired.
var tokens = state.Module{Name: "tokens",
	Migrations: []state.Migration{{Number: 100, SQL: "CREATE TABLE tokens (id INTEGER PRIMARY KEY, made INTEGER, ends INTEGER) STRICT"}},
	Redate:     []string{state.Redate("tokens", "made", "ends")},
	Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, _ *clusterv1.SetGrace) (*clusterv1.Empty, error) {
			a.KeepTime()
			if _, err := a.Exec("DELETE FROM tokens WHERE ends < ?", a.SteadyNow().UnixMilli()); err != nil {
				return nil, err
			}
			_, err := a.Exec("INSERT INTO tokens VALUES (?, ?, ?)", a.Index, a.Now.UnixMilli(), a.Now.Add(time.Hour).UnixMilli())
			return &clusterv1.Empty{}, err
		})
	}}

// wantTokens fails unless so many tokens exist, and each ends an hour from now.
func wantTokens(t *testing.T, log *statetest.Log, want int) {
	t.Helper()
	ends, err := state.Select(t.Context(), log.Store, func(r state.Scanner) (end time.Time, err error) {
		err = r.Scan(state.Millis(&end))
		return end, err
	}, "SELECT ends FROM tokens")
	if err != nil || len(ends) != want {
		t.Fatalf("got %d tokens and the error %v, want %d", len(ends), err, want)
	}

	for _, end := range ends {
		if left := end.Sub(log.Clock.Now()); left != time.Hour {
			t.Errorf("a token lasts %s, want an hour", left)
		}
	}
}

func TestTokensKeepTheirLifetimeAcrossAJumpAndItsCorrection(t *testing.T) {
	for _, by := range []time.Duration{2 * time.Hour, 24 * time.Hour, year} {
		log := statetest.NewAt(t, statetest.Start, tokens)
		log.Must(t, &clusterv1.SetGrace{})

		log.Jump(t, by)
		log.Must(t, &clusterv1.SetGrace{})
		log.Jump(t, -by)
		log.Must(t, &clusterv1.SetGrace{})
		wantTokens(t, log, 3)

		for range 2 { // a time server that keeps failing
			log.Jump(t, -by)
			log.Jump(t, by)
		}
		wantTokens(t, log, 3)
	}
}

func TestPruningWaitsForTheConfirmationOfAGap(t *testing.T) {
	folder := statetest.Folder{Dir: t.TempDir(), ClusterID: "testcluster00000", NodeID: "controller-1"}
	log := folder.Open(t, statetest.Start, tokens)
	log.Upgrade(t)
	log.Must(t, &clusterv1.SetGrace{})
	reopen := func() {
		log.Close()
		log = folder.Open(t, statetest.Start.Add(year), tokens)
	}

	reopen()
	if log.Store.MayPrune() || !log.Store.NeedsStep(log.Clock.Now()) {
		t.Fatal("a year without controllers is no gap")
	}
	log.Must(t, &clusterv1.StepClock{})
	reopen()
	if log.Store.MayPrune() {
		t.Fatal("a restart has closed the gap")
	}

	if err := state.ConfirmClock(t.Context(), log.Store, log, "ada", "the site was off"); err != nil {
		t.Fatal(err)
	}
	log.Must(t, &clusterv1.SetGrace{})
	wantTokens(t, log, 1)

	if log.Clock.Advance(year); !log.Store.MayPrune() {
		t.Error("pruning waits after a year that the controller has seen pass")
	}
}

func TestTheClockOfAnUpgradeInProgressNeverGoesBack(t *testing.T) {
	log := statetest.Released(t, tokens)
	log.Must(t, &clusterv1.TermStart{})
	e := &clusterv1.Envelope{}
	log.Store.Stamp(e, statetest.Start.Add(-year))

	if e.StepsClock || !e.Stamp.AsTime().Equal(statetest.Start) {
		t.Errorf("got the stamp %s with step %t, want the state clock", e.Stamp.AsTime(), e.StepsClock)
	}
}

func TestARetryAfterAJumpGetsItsOutcome(t *testing.T) {
	log := statetest.NewAt(t, statetest.Start, tokens)
	p := state.Proposal{Command: &clusterv1.SetGrace{}, Actor: "ada", ID: "once", Request: []byte("request")}
	if _, err := log.Propose(t.Context(), p); err != nil {
		t.Fatal(err)
	}

	log.Jump(t, year)
	for range 64 { // enough for a prune
		log.Must(t, &clusterv1.StepClock{})
	}
	log.Jump(t, -year)

	if r, err := log.Propose(t.Context(), p); err != nil || !r.Repeated {
		t.Errorf("got repeated %t and the error %v, want the first outcome", r.Repeated, err)
	}
}

func TestEventsAndRevisionsAreFoundByTimeAcrossSteps(t *testing.T) {
	log := statetest.NewAt(t, statetest.Start, tokens)
	write := func(n int) {
		for range n {
			log.Clock.Advance(time.Second)
			log.Must(t, &clusterv1.SetGrace{})
		}
	}
	log.Clock.Advance(time.Hour)
	before := log.Store.Applied()
	write(2)
	for _, by := range []time.Duration{year, -year} {
		log.Jump(t, by)
		write(9)
		log.Jump(t, -by)
		write(2)
	}

	around := func(at time.Time) events.Filter {
		return events.Filter{Command: state.Kind(&clusterv1.SetGrace{}), From: at.Add(-time.Minute), To: at.Add(time.Minute)}
	}
	now := log.Clock.Now()
	err := log.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
		b, err := state.ReadEventBounds(ctx, q)
		if err != nil {
			return err
		}

		for at, want := range map[time.Time]int{now: 6, now.Add(year): 9, now.Add(-year): 9, now.Add(year / 2): 0} {
			if found, _, err := state.SearchEvents(ctx, q, b, around(at), b.Next, 100); err != nil || len(found) != want {
				t.Errorf("around %s: got %d events and the error %v, want %d", at, len(found), err, want)
			}
		}
		if end, err := b.FirstAtTime(ctx, q, now); err != nil || end != b.Next-1 {
			t.Errorf("got %d old events and the error %v, want all %d but the last", end, err, b.Next)
		}

		revision, err := state.RevisionAt(ctx, q, now.Add(-time.Minute))
		if revision > before {
			t.Errorf("got the revision %d for a time before the first token, want at most %d", revision, before)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
