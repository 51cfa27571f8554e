package stored_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type note struct {
	Name, Tenant     string
	Words            []string
	Created, Updated time.Time
	Revision         uint64
}

var notes = &stored.Kind[note]{
	Noun: "note", Collection: "notes", Table: "notes", Max: 2, Readable: "Notes", Dependents: "comments.note",
	Columns: func(n *note) stored.Columns {
		return stored.Columns{"name": &n.Name, "tenant": &n.Tenant, "words": state.JSON(&n.Words), "revision": &n.Revision,
			"create_ms": state.Millis(&n.Created), "update_ms": state.Millis(&n.Updated)}
	},
	Created: events.Type{Name: "note.create"}, Updated: events.Type{Name: "note.update"}, Deleted: events.Type{Name: "note.delete"},
	Reasons: stored.Reasons{Missing: "no-note"},
}

const first, second, third = "tenants/acme/notes/a", "tenants/acme/notes/b", "tenants/acme/notes/c"

type fixture struct {
	*testing.T
	log     *statetest.Log
	handler func(*state.Apply) error
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t}
	f.log = statetest.New(t, notes.AddTo(state.Module{
		Name: "notes",
		Migrations: []state.Migration{{Number: 9449, SQL: `
			CREATE TABLE notes (name TEXT PRIMARY KEY, tenant TEXT, words TEXT,
				create_ms INTEGER, update_ms INTEGER, revision INTEGER) STRICT;
			CREATE TABLE comments (note TEXT PRIMARY KEY) STRICT`}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, events.Type{Name: "note.change"},
				func(a *state.Apply, _ *clusterv1.MeasureServiceLevels) error { return f.handler(a) })
		},
	}))
	return f
}

// apply runs a handler as a command, and wants a reason of refusal or none. It returns the command's event.
func (f *fixture) apply(reason string, handler func(*state.Apply) error) events.Event {
	f.Helper()
	f.handler = handler
	_, err := f.log.Propose(f.Context(), state.Proposal{Actor: "ada", Command: &clusterv1.MeasureServiceLevels{}})
	if (err == nil) != (reason == "") || err != nil && !fault.HasReason(err, reason) {
		f.Fatalf("got %v, want the reason %q", err, reason)
	}
	all := f.log.Events(f.T)
	return all[len(all)-1]
}

func (f *fixture) write(reason string, write func(*state.Apply, stored.Change) error, name string, revision uint64) events.Event {
	f.Helper()
	return f.apply(reason, func(a *state.Apply) error {
		return write(a, stored.Change{Name: name, Revision: revision, Set: stored.Columns{"words": `["one"]`},
			Details: events.Values{"words": "1"}})
	})
}

func (f *fixture) get(name string) note {
	f.Helper()
	n, err := notes.Get(f.Context(), f.log.Store, name)
	if err != nil {
		f.Fatal(err)
	}
	return n
}

func (f *fixture) wantNames(parent string, want ...string) {
	f.Helper()
	all, err := notes.List(f.Context(), f.log.Store, parent)
	var got []string
	for _, n := range all {
		got = append(got, notes.NameOf(n))
	}
	if err != nil || !slices.Equal(got, want) {
		f.Errorf("below %s: got %v and %v, want %v", parent, got, err, want)
	}
}

func TestWritesFillTheStandardColumns(t *testing.T) {
	f := newFixture(t)
	f.write("", notes.Create, first, 0)
	f.log.Clock.Advance(time.Hour)
	f.write("", notes.Update, first, f.get(first).Revision)
	want := note{first, "acme", []string{"one"}, statetest.Start, statetest.Start.Add(time.Hour), f.log.Store.Applied()}
	if got := f.get(first); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestEveryWriteIsAuditedAndAnnounced(t *testing.T) {
	f := newFixture(t)
	for _, c := range []struct {
		write       func(*state.Apply, stored.Change) error
		event, verb string
	}{{notes.Put, "note.create", "ADDED"}, {notes.Put, "note.update", "MODIFIED"}, {notes.Delete, "note.delete", "DELETED"}} {
		e := f.write("", c.write, first, 0)
		if e.Type != c.event || e.Tenant != "acme" || e.Details["words"] != "1" ||
			!slices.Equal(e.Touched, []string{c.verb + " " + first}) {
			t.Errorf("%s: %+v", c.event, e)
		}
	}
	if e := f.write("no-note", notes.Delete, first, 0); e.Type != "note.change" || e.Code != "no-note" {
		t.Errorf("a refusal: %+v", e)
	}
}

func TestAWriteNeedsTheCurrentRevision(t *testing.T) {
	f := newFixture(t)
	f.write("", notes.Save, first, 0)
	read := f.get(first).Revision
	f.write("exists", notes.Save, first, 0)
	f.write("", notes.Save, first, read)
	f.write("etag", notes.Save, first, read)
	f.write("etag", notes.Update, second, 0)
}

func TestTheLimitCountsEachParentAndLetsChangesPass(t *testing.T) {
	f := newFixture(t)
	f.write("", notes.Create, first, 0)
	f.write("", notes.Create, second, 0)
	f.write("too-many", notes.Create, third, 0)
	f.write("too-many", notes.Put, third, 0)
	f.write("", notes.Put, second, 0)
	f.write("", notes.Create, "tenants/acme-2/notes/a", 0)
}

func TestAListHoldsOnlyWhatIsBelowItsParent(t *testing.T) {
	f := newFixture(t)
	const system, other, prod, test = "system/notes/a", "tenants/acme-2/notes/a", "tenants/b/clusters/prod/notes/a",
		"tenants/b/clusters/test/notes/a"
	for _, name := range []string{first, system, other, prod, test} {
		f.write("", notes.Create, name, 0)
	}
	f.wantNames("system", system)
	f.wantNames("tenants/acme", first)
	f.wantNames("tenants/-", other, first, prod, test)
	f.wantNames("tenants/b/clusters/-", prod, test)
	f.wantNames("tenants/-/clusters/prod", prod)
}

func TestAResourceAndItsDependentsGoWithTheirTenant(t *testing.T) {
	f := newFixture(t)
	const other = "tenants/acme-2/notes/a"
	for _, name := range []string{first, other} {
		f.write("", notes.Create, name, 0)
	}
	f.apply("", func(a *state.Apply) error {
		_, err := a.Exec(`INSERT INTO comments VALUES (?), (?)`, first, other)
		return err
	})
	e := f.apply("", func(a *state.Apply) error { return a.DeleteTenant("acme") })
	if !slices.Equal(e.Touched, []string{"DELETED " + first}) {
		t.Errorf("%+v", e)
	}
	f.wantNames("tenants/-", other)
	left, err := state.Select(t.Context(), f.log.Store, state.Text, `SELECT note FROM comments`)
	if !slices.Equal(left, []string{other}) {
		t.Errorf("comments: %v, %v", left, err)
	}
}
