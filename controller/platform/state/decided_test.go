package state_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// counter is an engine that decides on the next multiple of a step, and refuses the step 0.
type counter struct{ decisions int }

func (c *counter) module() state.Module {
	return state.Module{Name: "counter",
		Migrations: []state.Migration{{Number: 9000, SQL: "CREATE TABLE counts (n INTEGER PRIMARY KEY) STRICT"}},
		Commands: func(r *state.Registry) {
			state.HandleDecided(r, c.decide, func(a *state.Apply, n *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
				_, err := a.Exec("INSERT INTO counts VALUES (?)", n.Value)
				return n, err
			})
		}}
}

func (c *counter) decide(in *state.Deciding, step *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
	c.decisions++
	in.Record(events.Type{Name: "count.raise"}.On("system"))
	if step.Value == 0 {
		return nil, fault.New(fault.Refused, "no-step", "the step is 0")
	}

	if step.Value < 0 {
		panic("a defect")
	}

	var last int64
	err := in.Querier().QueryRowContext(in.Context(), "SELECT coalesce(max(n), 0) FROM counts").Scan(&last)
	return wrapperspb.Int64(last + step.Value), err
}

func count(t *testing.T, log *statetest.Log, step int64) (int64, error) {
	n, err := state.Reply[*wrapperspb.Int64Value](t.Context(), log, state.Proposal{Actor: "ann", Command: wrapperspb.Int64(step)})
	return n.GetValue(), err
}

// withhold returns a function that appends the decision on a step.
func withhold(t *testing.T, log *statetest.Log) (deliver func() error) {
	t.Helper()
	log.Intercept(func(d func() error) bool { deliver = d; return false })
	defer log.Intercept(nil)

	if _, err := count(t, log, 1); !fault.Is(err, fault.Unknown) {
		t.Fatalf("got %v, want an unknown outcome", err)
	}
	return deliver
}

func TestACommandIsDecidedOnceBeforeAndAfterFinalizing(t *testing.T) {
	c := &counter{}
	log := statetest.Released(t, c.module())

	for i, want := range []int64{2, 4} {
		if got, err := count(t, log, 2); got != want || err != nil || c.decisions != i+1 {
			t.Errorf("got %d and %v after %d decisions, want %d after %d", got, err, c.decisions, want, i+1)
		}
		if all := log.Events(t); all[len(all)-1].Type != "count.raise" || all[len(all)-1].Actor != "ann" {
			t.Errorf("got the event %+v, want the decision's, by ann", all[len(all)-1])
		}
		log.Upgrade(t)
	}
}

func TestTheRefusalOfADecisionIsAudited(t *testing.T) {
	log := statetest.NewAt(t, statetest.Start, new(counter).module())

	if _, err := count(t, log, 0); !fault.HasReason(err, "no-step") {
		t.Errorf("got %v, want no-step", err)
	}
	if all := log.Events(t); all[len(all)-1].Code != "no-step" {
		t.Errorf("got the event %+v, want the refusal", all[len(all)-1])
	}
}

func TestADecisionIsStoredOnlyRightAfterTheStateThatItRestsOn(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*statetest.Log)
		want      int64
	}{
		"nothing":         {func(*statetest.Log) {}, 1},
		"another command": {func(log *statetest.Log) { log.Must(t, &clusterv1.RecordEvents{}) }, 0},
		"another entry":   {func(log *statetest.Log) { log.Skip(1) }, 0},
	} {
		log := statetest.NewAt(t, statetest.Start, new(counter).module())
		deliver := withhold(t, log)
		c.meanwhile(log)

		err := deliver()
		if isStale := fault.HasReason(err, state.DecisionStale); isStale != (c.want == 0) {
			t.Errorf("%s: got %v", name, err)
		}
		log.Clock.Advance(time.Second)
		if got, err := count(t, log, 10); got != c.want+10 || err != nil {
			t.Errorf("%s: got %d and %v next, want %d", name, got, err, c.want+10)
		}
	}
}

func TestARepeatedDecisionIsStoredOnce(t *testing.T) {
	log := statetest.NewAt(t, statetest.Start, new(counter).module())
	deliver := withhold(t, log)

	if err := errors.Join(deliver(), deliver()); err != nil {
		t.Errorf("got %v, want the first outcome twice", err)
	}
	if got, err := count(t, log, 10); got != 11 || err != nil {
		t.Errorf("got %d and %v next, want 11", got, err)
	}
}

func TestADryRunDecidesAndStoresNothing(t *testing.T) {
	log := statetest.NewAt(t, statetest.Start, new(counter).module())
	try := func(step int64) error {
		_, err := log.Propose(state.OnlyTry(t.Context()), state.Proposal{Actor: "ann", Command: wrapperspb.Int64(step)})
		return err
	}

	if err := try(0); !fault.HasReason(err, "no-step") {
		t.Errorf("a refused step: got %v, want no-step", err)
	}
	if err := try(1); !errors.Is(err, state.ErrTried) {
		t.Errorf("a good step: got %v, want ErrTried", err)
	}
	if got, err := count(t, log, 10); got != 10 || err != nil {
		t.Errorf("got %d and %v next, want 10", got, err)
	}
}

func TestAPanicOfADecisionFailsOnlyItsCommand(t *testing.T) {
	log := statetest.NewAt(t, statetest.Start, new(counter).module())

	for _, ctx := range []context.Context{t.Context(), state.OnlyTry(t.Context())} {
		_, err := log.Propose(ctx, state.Proposal{Actor: "ann", Command: wrapperspb.Int64(-1)})
		if err == nil || errors.Is(err, state.ErrTried) {
			t.Errorf("got %v, want a failure", err)
		}
	}
	if got, err := count(t, log, 10); got != 10 || err != nil {
		t.Errorf("got %d and %v next, want 10", got, err)
	}
}
