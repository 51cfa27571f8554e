package registry_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// troublesOfAll compares the cached troubles and outlines with those of a Fleet that judges every node.
func (w *world) troublesOfAll(cached *registry.Fleet, holds registry.Controllers) ([]registry.Trouble, error) {
	got, err := cached.Troubles(ctx)
	if err != nil {
		return nil, err
	}
	fresh := registry.New(w.log.Store, w.log, w.log.Clock, nil)
	fresh.SetReachable(holds)
	want, err := fresh.Troubles(ctx)
	if err == nil && !reflect.DeepEqual(got, want) {
		err = fmt.Errorf("cached troubles %+v, of all nodes %+v", got, want)
	}
	all := func(string) bool { return true }
	kept, keptErr := cached.Outlines(ctx, all)
	read, readErr := fresh.Outlines(ctx, all)
	if err = errors.Join(err, keptErr, readErr); err == nil && !reflect.DeepEqual(kept, read) {
		err = fmt.Errorf("cached outlines %+v, of all nodes %+v", kept, read)
	}
	return got, err
}

// countingStore counts the queries of its readers.
type countingStore struct {
	*state.Store
	queries int
}

type countingQuerier struct {
	state.Querier
	queries *int
}

func (s *countingStore) View(ctx context.Context, fn func(context.Context, state.Querier) error) error {
	return s.Store.View(ctx, func(ctx context.Context, q state.Querier) error { return fn(ctx, countingQuerier{q, &s.queries}) })
}

func (q countingQuerier) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	*q.queries++
	return q.Querier.QueryContext(ctx, query, args...)
}

func TestTheStatusJudgesOnlyTheNodesThatChanged(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var m *member
	for i := range 30 {
		m = w.joined(fmt.Sprint("n", i))
	}
	store, holds := &countingStore{Store: w.log.Store}, &controllers{}
	f := registry.New(store, w.log, w.log.Clock, nil)
	f.SetReachable(holds)
	const all = 200
	after := func(what, trouble string, mostQueries int) {
		t.Helper()
		store.queries = 0
		got, err := w.troublesOfAll(f, holds)
		types := ""
		for _, x := range got {
			types += x.Type
		}
		if err != nil || types != trouble || store.queries > mostQueries {
			t.Fatalf("%s: %q after %d queries, want %q after at most %d: %v", what, types, store.queries, trouble, mostQueries, err)
		}
	}
	after("at first", "", all)
	after("no change", "", 0)
	m.agent.Hold = "maintenance"
	m.must(m.connect())
	after("a report", "held", 10)
	m.agent.Hold, m.store.NotAfter = "", timestamppb.New(w.log.Clock.Now().Add(21*24*time.Hour+time.Minute))
	m.must(m.connect())
	after("another report", "", 10)
	w.log.Clock.Advance(time.Minute + time.Second)
	after("a deadline", "leaf-expires", 10)
	m.must(w.Freeze(ctx, "system", "a test", w.log.Clock.Now().Add(time.Minute), ann))
	after("a freeze", "leaf-expires", all)
	w.log.Clock.Advance(time.Minute + time.Second)
	after("its end", "leaf-expires", all)
	holds.silentSince = w.log.Clock.Now()
	after("a lost controller", "leaf-expires", all)
	w.log.Clock.Advance(nodehealth.MaxAgentAbsence + time.Second)
	after("agents that found no other", "agent-awayleaf-expires", all)
	after("no change", "agent-awayleaf-expires", 0)
}

func TestTheAnswerToAFreezeLeavesTheNodesToTheNextReader(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i := range 30 {
		w.joined(fmt.Sprint("n", i))
	}
	store := &countingStore{Store: w.log.Store}
	f := registry.New(store, w.log, w.log.Clock, nil)
	holds := &controllers{}
	f.SetReachable(holds)

	_, first := f.Troubles(ctx)
	frozen := w.Freeze(ctx, "system", "incident", time.Time{}, "ada")
	store.queries = 0
	_, answer := f.Troubles(registry.AfterFreeze(ctx))
	if err := errors.Join(first, frozen, answer); err != nil || store.queries > 2 {
		t.Errorf("the answer: got %d queries, %v; want at most 2", store.queries, err)
	}

	if _, err := w.troublesOfAll(f, holds); err != nil {
		t.Errorf("the next reader: %v", err)
	}
}
