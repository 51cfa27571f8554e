package watched_test

import (
	"errors"
	"strconv"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// newLog returns a state, and a function that changes one resource in it.
func newLog(t *testing.T) (*statetest.Log, func(name string)) {
	log := statetest.New(t, state.Module{Name: "touch", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *clusterv1.TermStart) (*clusterv1.Empty, error) {
			a.Touch(state.Signalled, c.Leader)
			return &clusterv1.Empty{}, nil
		})
	}})

	return log, func(name string) {
		t.Helper()
		if _, err := log.Propose(t.Context(), state.Proposal{Actor: "test", Command: &clusterv1.TermStart{Leader: name}}); err != nil {
			t.Fatal(err)
		}
	}
}

func countLoads(old int) (int, error) { return old + 1, nil }

func TestAValueIsLoadedAgainOnlyAfterItsResourceChanged(t *testing.T) {
	log, touch := newLog(t)
	var loads watched.Value[int]

	for _, step := range []struct {
		touch string
		want  int
	}{{"other", 1}, {"other", 1}, {"a", 2}, {"other", 2}} {
		touch(step.touch)
		if got, err := loads.Get(log.Store, []string{"a"}, countLoads); got != step.want || err != nil {
			t.Errorf("loads after a change of %s: got %d, %v, want %d", step.touch, got, err, step.want)
		}
	}
}

func TestAStaleValueIsLoadedAgainWithoutAChange(t *testing.T) {
	log, _ := newLog(t)
	loads := watched.Value[int]{IsStale: func(loads int) bool { return loads < 2 }}

	for call, want := range []int{1, 2, 2} {
		if got, err := loads.Get(log.Store, []string{"a"}, countLoads); got != want || err != nil {
			t.Errorf("loads after call %d: got %d, %v, want %d", call+1, got, err, want)
		}
	}
}

func TestAChangeDuringALoadIsNotMissed(t *testing.T) {
	log, touch := newLog(t)
	var loads watched.Value[int]

	_, err := loads.Get(log.Store, []string{"a"}, func(int) (int, error) {
		touch("a")
		return 1, nil
	})
	if err != nil {
		t.Fatal(err)
	}

	if got, err := loads.Get(log.Store, []string{"a"}, countLoads); got != 2 || err != nil {
		t.Errorf("loads: got %d, %v, want 2", got, err)
	}
}

func TestAFailedLoadIsNotKept(t *testing.T) {
	log, _ := newLog(t)
	var loads watched.Map[string, int]

	failure := errors.New("no disk")
	if _, err := loads.Get(log.Store, "a", []string{"a"}, func(int) (int, error) { return 7, failure }); !errors.Is(err, failure) {
		t.Fatalf("error: got %v, want %v", err, failure)
	}

	if got, err := loads.Get(log.Store, "a", []string{"a"}, countLoads); got != 1 || err != nil {
		t.Errorf("loads: got %d, %v, want 1", got, err)
	}
}

func TestAGrowingMapForgetsOnlyOutdatedValues(t *testing.T) {
	log, touch := newLog(t)
	var values watched.Map[string, int]
	get := func(key string, load func(int) (int, error)) int {
		value, err := values.Get(log.Store, key, []string{key}, load)
		if err != nil {
			t.Fatal(err)
		}
		return value
	}

	get("deleted", countLoads)
	get("kept", func(int) (int, error) { return 7, nil })
	touch("deleted")
	for i := range 100 {
		get(strconv.Itoa(i), countLoads)
	}

	if got := get("deleted", countLoads); got != 1 {
		t.Errorf("loads of the outdated value since it was forgotten: got %d, want 1", got)
	}
	if got := get("kept", countLoads); got != 7 {
		t.Errorf("the current value: got %d, want 7", got)
	}
}
