package state_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestWhatIsFinalizedIsWhatWasNamed(t *testing.T) {
	m := newYard(t)
	word := &clusterv1.FinalizeUpgrade{Numbers: []uint32{relabel}}
	for range 2 {
		m.mustDo(word)
	}
	if got, err := m.Finalized(t.Context()); err != nil || !slices.Equal(got, []int{relabel}) {
		t.Errorf("finalized %v, %v", got, err)
	}
	m.change(relabel, 0, nil)
	if got, err := m.Finalized(t.Context()); err != nil || len(got) > 0 {
		t.Errorf("still to do: %v, %v", got, err)
	}
	if _, err := m.do(&clusterv1.FinalizeUpgrade{}, "empty"); !fault.HasReason(err, "nothing-to-finalize") {
		t.Errorf("nothing was finalized: %v", err)
	}
}

func TestAControllerKnowsSinceWhenAnUpgradeWaits(t *testing.T) {
	dir, clock := t.TempDir(), clockwork.NewFakeClockAt(time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC))
	began := clock.Now()
	start := func(alterations ...state.Alteration) *machine {
		m, err := tryOpen(t, dir, func(o *state.Options) { o.Modules, o.Clock = []state.Module{crates(alterations...)}, clock })
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	m := start(nextRelease...)
	if got := m.PendingSince(); !got.Equal(began) {
		t.Errorf("since %s", got)
	}
	m.Close()
	clock.Advance(time.Hour)
	m = start(nextRelease...) // a restart is no upgrade
	if got := m.PendingSince(); !got.Equal(began) {
		t.Errorf("after a restart: since %s", got)
	}
	m.Close()
	m = start(append(slices.Clone(nextRelease), state.Alteration{Number: relabel + 1})...)
	if got := m.PendingSince(); !got.Equal(clock.Now()) {
		t.Errorf("after another upgrade: since %s", got)
	}
	for _, n := range m.pending() {
		m.change(uint32(n), 0, nil)
	}
	if got := m.PendingSince(); !got.IsZero() {
		t.Errorf("when nothing waits: since %s", got)
	}
}

func TestTheCostOfACopyIsAboutWhatItTakes(t *testing.T) {
	m := newYard(t)
	for i := range 300 {
		if err := m.add("ann", fmt.Sprintf("%0200d", i)); err != nil {
			t.Fatal(err)
		}
	}
	m.change(3, 0, nil)
	copies, err := m.Copies(t.Context(), m.pending())
	if err != nil || len(copies) != 1 || copies[0].Table != "crates" || copies[0].Rows != 300 {
		t.Fatal(copies, err)
	}
	// The table has an index on its key and one on the label.
	if taken := m.count("SELECT sum(pgsize) FROM dbstat WHERE name LIKE '%crates%'"); copies[0].Bytes < int64(taken)/2 ||
		copies[0].Bytes > 2*int64(taken) {
		t.Errorf("%d bytes instead of %d", copies[0].Bytes, taken)
	}
}
