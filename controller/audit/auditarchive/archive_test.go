package auditarchive_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

type fixture struct {
	*archivetest.Fixture
	t     *testing.T
	state *statetest.Log
	log   audit.Log
	dir   string
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// newFixture records 1,200 events of the system and two tenants, a hundred a day.
func newFixture(t *testing.T) *fixture {
	source := auditarchive.Source()
	l := statetest.New(t, append(archivetest.Modules([]archive.Source{source}), audit.Module(), members.Module())...)
	f := &fixture{Fixture: archivetest.New(t, l, source), t: t, state: l, dir: t.TempDir()}
	f.log = audit.Log{Store: l.Store, Archive: auditarchive.Reader{Archive: f.Archive}}
	for day := range 12 {
		var batch []events.Event
		for i := range 100 {
			scope := []string{"system", "tenants/a", "tenants/b"}[i%3]
			e := events.Type{Name: "thing.change"}.On(fmt.Sprintf("%s/things/%d", scope, i))
			e.Actor, e.Correlation = fmt.Sprint("user:u", i%11), fmt.Sprint("day", day)
			batch = append(batch, e)
		}
		f.must(state.AppendEvents(l)(t.Context(), rand.Text(), batch))
		l.Clock.Advance(24 * time.Hour)
	}
	return f
}

func (f *fixture) grow() {
	f.must(audit.Sealer{Store: f.state.Store, Log: f.state, Origin: "test"}.Seal(f.t.Context()))
}

// seal brings all events into a signed checkpoint.
func (f *fixture) seal() audit.Progress {
	f.t.Helper()
	f.grow()
	witness := audit.Witness{Audit: f.log, Log: f.state, Events: f.state.Recorder(), Keyring: f.Keyring, Controller: "csm1", Dir: f.dir}
	f.must(witness.Cosign(f.t.Context()))
	return f.progress()
}

func (f *fixture) progress() audit.Progress {
	p, err := state.Read(f.t.Context(), f.state.Store, audit.ReadProgress)
	f.must(err)
	return p
}

func (f *fixture) search(filter events.Filter) (all []events.Event) {
	for query := (audit.Query{Filter: filter, Limit: 90}); ; {
		found, token, err := f.log.Search(f.t.Context(), query)
		f.must(err)
		if all, query.Token = append(all, found...), token; token == "" {
			return all
		}
	}
}

func TestArchivedEventsAreFoundAsBefore(t *testing.T) {
	f := newFixture(t)
	f.grow()
	f.Move(f.state.Clock.Now())
	if first := f.progress().First; first != 0 {
		t.Fatalf("%d events were archived before a signed checkpoint covered them", first)
	}
	f.seal()
	day := func(n int) time.Time { return statetest.Start.AddDate(0, 0, n) }
	filters := []events.Filter{{Type: "thing"}, {Tenant: "a", Type: "thing"}, {Actor: "user:u3"},
		{Actor: "u3", Aliases: []string{"u4"}}, {Resource: "tenants/b/things/5"},
		{Resource: "system/things/"}, {Correlation: "day2"}, {Type: "thing", From: day(2), To: day(7)}}
	var want [][]events.Event
	for _, filter := range filters {
		want = append(want, f.search(filter))
	}
	f.Move(day(4))
	if first := f.progress().First; first != audit.Block {
		t.Fatalf("%d events are archived, want the one block that is old enough", first)
	}
	f.Move(day(12))
	for i, filter := range filters {
		if got := f.search(filter); len(got) == 0 || !reflect.DeepEqual(got, want[i]) {
			t.Errorf("%+v finds %d events instead of %d, or other ones", filter, len(got), len(want[i]))
		}
	}
}

func TestArchivedEventsAreProvedEvenAfterATenantIsShredded(t *testing.T) {
	f, ctx := newFixture(t), context.Background()
	size := f.seal().Signed
	root, err := f.log.Root(ctx, size)
	f.must(err)
	earlyRoot, err := f.log.Root(ctx, 300)
	f.must(err)
	f.Move(f.state.Clock.Now())
	f.must(f.Keyring.Shred(ctx, "b", "ada", "left"))

	withheld := 0
	for seq := uint64(250); seq < 262; seq++ {
		records, err := f.log.Records(ctx, seq, seq+1)
		f.must(err)
		proof, err := f.log.ProveInclusion(ctx, seq, size)
		f.must(err)
		r := records[0]
		f.must(tlog.CheckRecord(proof, int64(size), root, int64(seq), r.Hash))
		if len(r.Body) == 0 {
			withheld++
		} else if r.Entry.Hash() != r.Hash {
			t.Errorf("event %d has changed in the archive", seq)
		}
	}
	proof, err := f.log.ProveConsistency(ctx, 300, size)
	f.must(err)
	f.must(tlog.CheckTree(proof, int64(size), root, 300, earlyRoot))
	first := f.progress().First
	archived := func(e events.Event) bool { return e.Seq < first }
	if withheld != 4 || first != 4*audit.Block || slices.ContainsFunc(f.search(events.Filter{Tenant: "b"}), archived) {
		t.Errorf("%d of 12 events are withheld, and %d are archived", withheld, first)
	}
	f.seal() // the tree still grows
}
