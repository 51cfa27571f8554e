package state_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var lockOpened = events.Type{Name: "lock.open", Severity: events.High, Security: true}

// locks is a module whose one command is a sentence: a verb and the names of locks. wording is its refusal.
func locks(wording string) state.Module {
	handle := func(a *state.Apply, c *wrapperspb.StringValue) (*clusterv1.Empty, error) {
		words := strings.Fields(c.Value)
		for _, name := range words[1:] {
			a.Touch(state.Updated, name)
			if _, err := a.Exec(`INSERT INTO locks (secret, name, holder, until_ms) VALUES (?1 || '-hush', ?2, ?1, ?3)
				ON CONFLICT DO UPDATE SET secret = excluded.secret, holder = excluded.holder`, words[0], name,
				a.Now.UnixMilli()); err != nil {
				return nil, err
			}
		}
		switch words[0] {
		case "refuse":
			a.Record(lockOpened.On("never"))
			return nil, fault.New(fault.Conflict, "locked", "%s", wording).Do("%s again", wording)
		case "delete":
			_, err := a.Exec("DELETE FROM locks")
			return nil, err
		case "beat":
			a.Routine()
		case "open":
			a.Record(lockOpened.On(words[1]).Changed(events.Values{"open": "no", "color": "red"},
				events.Values{"open": "yes", "color": "red"}))
		case "date":
			a.KeepTime()
		case "prune":
			return nil, state.PruneEvents(a, state.EventSpan)
		}
		return nil, nil
	}
	return state.Module{Name: "locks",
		Migrations: []state.Migration{{Number: 9000, SQL: `CREATE TABLE locks (secret TEXT NOT NULL, name TEXT PRIMARY KEY,
			holder TEXT NOT NULL, until_ms INTEGER NOT NULL) STRICT, WITHOUT ROWID`}},
		Commands: func(r *state.Registry) {
			state.Handle(r, handle)
			r.Track(state.TrackedTable{Table: "locks", Noun: "lock", Columns: "holder until_ms absent"})
		}}
}

const lockA, lockB, lockOther = "tenants/acme/locks/a", "tenants/acme/locks/b", "tenants/other/locks/a"

// say proposes a sentence and returns the events that it left.
func say(t *testing.T, log *statetest.Log, sentence string) []events.Event {
	t.Helper()
	before := len(log.Events(t))
	_, err := log.Propose(t.Context(), state.Proposal{Command: wrapperspb.String(sentence), Actor: "ann", Reason: "why",
		CorrelationID: "c1", Source: "192.0.2.7", Resource: "tenants/acme/locks"})
	if err != nil && !fault.HasReason(err, "locked") {
		t.Fatal(err)
	}
	return log.Events(t)[before:]
}

func TestACommandGetsAnEventWithTheTrackedValuesThatChanged(t *testing.T) {
	log := statetest.New(t, locks("no"))
	for _, c := range []struct {
		sentence      string
		before, after events.Values
	}{
		{"ada " + lockA, nil, events.Values{"lock.holder": "ada", "lock.until": "2026-03-01T12:00:00Z"}},
		{"bob " + lockA, events.Values{"lock.holder": "ada"}, events.Values{"lock.holder": "bob"}},
		{"bob " + lockA + " " + lockB, nil,
			events.Values{"lock[" + lockB + "].holder": "bob", "lock[" + lockB + "].until": "2026-03-01T12:00:00Z"}},
	} {
		got := say(t, log, c.sentence)
		if len(got) != 1 || !reflect.DeepEqual(got[0].Before, c.before) || !reflect.DeepEqual(got[0].After, c.after) {
			t.Fatalf("%s: %+v", c.sentence, got)
		}
		e := got[0]
		if fmt.Sprint(e.Type, " ", e.Actor, " ", e.Source, " ", e.Reason, " ", e.Correlation, " ", e.Tenant, " ",
			e.Resource, " ", e.Result) !=
			"value.string ann 192.0.2.7 why c1 acme "+lockA+" ok" || strings.Contains(string(e.Encode()), "hush") {
			t.Errorf("%s: %s", c.sentence, e.Encode())
		}
	}
	if e := say(t, log, "delete "+lockA)[0]; e.Before["lock["+lockA+"].holder"] != "bob" || e.After != nil {
		t.Errorf("a row that is changed and then deleted: %s", e.Encode())
	}
}

func TestHandlersChooseTheirEvents(t *testing.T) {
	log := statetest.New(t, locks("it is locked"))
	if got := say(t, log, "beat "+lockA); len(got) != 0 {
		t.Errorf("a routine command left %+v", got)
	}
	if changes, _, err := log.Store.Changes(t.Context(), lockA, 0, 10); err != nil || len(changes) != 1 {
		t.Errorf("the feed lacks the routine command: %v, %v", changes, err)
	}
	got := say(t, log, "open "+lockA)
	if len(got) != 1 || got[0].Type != "lock.open" || !got[0].Security || len(got[0].After) != 1 || len(got[0].Touched) != 1 {
		t.Errorf("a recorded event: %+v", got)
	}
	got = say(t, log, "refuse "+lockA)
	if len(got) != 1 || got[0].Result != events.Refused || got[0].Code != "locked" || got[0].Message != "it is locked" ||
		got[0].Resource != "tenants/acme/locks" || got[0].Tenant != "acme" || got[0].After != nil {
		t.Errorf("a refusal: %+v", got)
	}
}

func TestNoEventNamesResourcesOfTwoTenants(t *testing.T) {
	got := say(t, statetest.New(t, locks("no")), "ada "+lockA+" "+lockOther)
	if len(got) != 2 || got[0].Tenant != "acme" || got[1].Tenant != "other" || got[0].ID == got[1].ID ||
		strings.Contains(string(got[0].Encode()), "other") || strings.Contains(string(got[1].Encode()), "acme") {
		t.Errorf("%+v", got)
	}
}

// checksumOf runs the same commands with the same IDs, and returns the checksum of the state.
func checksumOf(t *testing.T, wording string) [32]byte {
	log, n := statetest.Released(t, locks(wording)), 0
	propose := func(c proto.Message) (state.Result, error) {
		n++
		return log.Propose(t.Context(), state.Proposal{Command: c, Actor: "ann", ID: fmt.Sprint(n)})
	}
	for range 2 { // the second time is a retry
		if _, err := propose(wrapperspb.String("refuse")); err == nil || err.Error() != wording+"; "+wording+" again" {
			t.Errorf("the caller reads %v", err)
		}
		n--
	}
	n++
	marker, _ := propose(&clusterv1.Marker{})
	sum, _, err := log.Store.Checksum(t.Context(), marker.Index)
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

func TestReleasesMayWordARefusalDifferently(t *testing.T) {
	if checksumOf(t, "it is locked") != checksumOf(t, "another holds the lock") {
		t.Error("the wording of a refusal is in the checksum")
	}
}

func bounds(t *testing.T, log *statetest.Log) state.EventBounds {
	t.Helper()
	b, err := state.Read(t.Context(), log.Store, state.ReadEventBounds)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func propose(t *testing.T, log *statetest.Log, c proto.Message) state.Result {
	t.Helper()
	res, err := log.Propose(t.Context(), state.Proposal{Command: c, Actor: "ann"})
	if err != nil && !fault.HasReason(err, "locked") {
		t.Fatal(err)
	}
	return res
}

// recordMany records events by several actors on several resources, a second apart in groups.
func recordMany(t *testing.T, log *statetest.Log, n int) {
	add := state.AppendEvents(log)
	for i := 0; i < n; {
		var batch []events.Event
		for ; len(batch) < 200 && i < n; i++ {
			e := events.Type{Name: []string{"lock.open", "lock.close", "door.open"}[i%3], Severity: events.Severity(i % 5)}.
				On(fmt.Sprintf("tenants/t%d/locks/%d", i/1500, i%700))
			e.Actor = fmt.Sprint("spiffe://csm/admin/a", i%997)
			if i%1300 == 0 {
				e.Result, e.Security = events.Denied, true
			}
			batch = append(batch, e)
		}
		log.Clock.Advance(time.Second)
		if i%600 == 0 { // a rollback makes the writer forget the terms of the open block
			_ = log.Store.Try(state.Proposal{Command: wrapperspb.String("beat"), Actor: "ann"}, log.Clock.Now())
		}
		if err := add(t.Context(), "", batch); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheIndexFindsWhatAScanFinds(t *testing.T) {
	log := statetest.New(t, locks("no"))
	recordMany(t, log, state.EventSpan+700)
	check := func() {
		all, b := log.Events(t), bounds(t, log)
		slices.Reverse(all)
		for _, f := range []events.Filter{
			{Actor: "a5"}, {Actor: "spiffe://csm/admin/a996"}, {Actor: "a"}, {Result: events.Denied}, {Security: true, Tenant: "t1"},
			{Resource: "tenants/t2/locks/69"}, {Resource: "tenants/t3/"}, {Resource: "tenants/t3/locks"}, {Type: "door", Actor: "a7"},
			{Severity: events.High, Actor: "a9", Type: "lock.open"}, {Unsuccessful: true},
			{From: statetest.Start.Add(22 * time.Second), To: statetest.Start.Add(23 * time.Second)},
		} {
			var got []events.Event
			for next := b.Next; next > b.First; {
				if err := log.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
					page, rest, err := state.SearchEvents(ctx, q, b, f, next, 37)
					got, next = append(got, page...), rest
					return err
				}); err != nil {
					t.Fatal(err)
				}
			}
			want := slices.DeleteFunc(slices.Clone(all), func(e events.Event) bool { return !f.Match(e) })
			if !slices.EqualFunc(got, want, func(a, b events.Event) bool { return a.Seq == b.Seq }) {
				t.Errorf("%+v finds %d events instead of %d", f, len(got), len(want))
			}
		}
	}
	check()
	propose(t, log, &clusterv1.ConvertAuditRows{})
	propose(t, log, wrapperspb.String("prune"))
	check()
	if _, err := state.Read(t.Context(), log.Store, func(ctx context.Context, q state.Querier) ([]events.Event, error) {
		return state.ReadEvents(ctx, q, 5, 10)
	}); !fault.HasReason(err, "events-archived") {
		t.Errorf("a cursor before the oldest event: %v", err)
	}
}

func TestTheChangeFeedIsPruned(t *testing.T) {
	log := statetest.New(t, locks("no"))
	for i := range 200 {
		if i == 100 {
			log.Skip(200_000)
		}
		propose(t, log, wrapperspb.String("beat "+lockA))
	}
	rows, err := state.Read(t.Context(), log.Store, func(ctx context.Context, q state.Querier) (n int, err error) {
		return n, q.QueryRowContext(ctx, "SELECT count(*) FROM local_changes").Scan(&n)
	})
	if err != nil || rows != 100 {
		t.Errorf("%d rows in the feed, %v", rows, err)
	}
}
