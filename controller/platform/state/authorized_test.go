package state_test

import (
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestALeadersCheckOfAccessHoldsOnlyInItsTerm(t *testing.T) {
	m := open(t, t.TempDir())
	checkedInTermOne := func(term uint64) (state.Result, error) {
		e, err := state.NewEnvelope(proposal(wrapperspb.String("box"), "id-1"), m.now)
		if err != nil {
			t.Fatal(err)
		}
		e.Stamp, e.AuthorizedAt, e.CheckedInTerm = timestamppb.New(m.now), 1, 1
		m.index++
		return decide(m.Apply(&raft.Log{Index: m.index, Term: term, Type: raft.LogCommand, Data: encode(t, e)}))
	}

	if _, err := checkedInTermOne(3); !fault.HasReason(err, state.AccessOutdated) {
		t.Errorf("in a later term: got %v, want %s", err, state.AccessOutdated)
	}
	if res, err := checkedInTermOne(1); err != nil || res.Repeated {
		t.Errorf("in its term: got %+v, %v, want a first run", res, err)
	}
	if res, err := checkedInTermOne(3); err != nil || !res.Repeated {
		t.Errorf("repeated in a later term: got %+v, %v, want the recorded outcome", res, err)
	}
}

func TestAStateThatWasJustOpenedTakesAllEarlierAuthorizationsForOutdated(t *testing.T) {
	dir := t.TempDir()
	m := open(t, dir)
	first := m.mustDo(wrapperspb.String("a")).Index
	last := m.mustDo(wrapperspb.String("b")).Index
	if err := m.CheckAuthorized(first); err != nil {
		t.Errorf("without a change of access: %v", err)
	}
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}

	m = open(t, dir)
	if m.CheckAuthorized(first) == nil {
		t.Error("an earlier index passes, although the state cannot know what changed since")
	}
	if err := m.CheckAuthorized(last); err != nil {
		t.Errorf("at the applied index: %v", err)
	}
}
