package consensus

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// countingEngine stores the number after the highest one, so a result from a stale state would break the primary key.
func countingEngine(decisions *atomic.Int64) []state.Module {
	decide := func(in *state.Deciding, _ *wrapperspb.BoolValue) (*wrapperspb.Int64Value, error) {
		decisions.Add(1)
		next := &wrapperspb.Int64Value{}
		return next, in.Querier().QueryRowContext(in.Context(), "SELECT coalesce(max(n), 0) + 1 FROM counts").Scan(&next.Value)
	}
	store := func(a *state.Apply, next *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
		_, err := a.Exec("INSERT INTO counts VALUES (?)", next.Value)
		return next, err
	}

	return []state.Module{{Name: "counter", Commands: func(r *state.Registry) { state.HandleDecided(r, decide, store) },
		Migrations: []state.Migration{{Number: 9000, SQL: "CREATE TABLE counts (n INTEGER PRIMARY KEY) STRICT"}}}}
}

func TestOnlyTheLeaderDecidesAndOtherWritesCannotStarveIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes, decisions := []*box{w.box("a"), w.box("b"), w.box("c")}, make([]atomic.Int64, 3)
	for i, b := range boxes {
		b.more = countingEngine(&decisions[i])
	}
	if err := boxes[0].open(true); err != nil {
		t.Fatal(err)
	}
	boxes[1].join(boxes[0])
	boxes[2].join(boxes[0])

	const rounds = 20
	var writers, deciders sync.WaitGroup
	var isDone atomic.Bool
	var sum atomic.Int64
	for _, b := range boxes {
		writers.Go(func() {
			for i := 0; !isDone.Load(); i++ {
				if err := b.write(fmt.Sprint(b.name, "-", i%50), patience); err != nil && i < 50 { // later ones are refused, but logged too
					t.Errorf("%s writes: %v", b.name, err)
				}
			}
		})
		deciders.Go(func() {
			for range rounds {
				n, err := state.Reply[*wrapperspb.Int64Value](t.Context(), b.node,
					state.Proposal{Actor: "tester", Timeout: patience, Command: wrapperspb.Bool(true)})
				if err != nil {
					t.Errorf("%s counts: %v", b.name, err)
				}
				sum.Add(n.GetValue())
			}
		})
	}
	deciders.Wait()
	isDone.Store(true)
	writers.Wait()

	const counts = 3 * rounds
	if got, want := sum.Load(), int64(counts*(counts+1)/2); got != want {
		t.Errorf("got the sum %d, want %d: each number once", got, want)
	}
	if got := decisions[0].Load() + decisions[1].Load() + decisions[2].Load(); got >= 2*counts {
		t.Errorf("got %d decisions for %d commands, want about one each", got, counts)
	}
	w.identical(boxes[0], 3)
}
