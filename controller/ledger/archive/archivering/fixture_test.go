//go:build linux && components

package archivering_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/note"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivering"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/test/harness/ledgerring"
)

const day = 24 * time.Hour

type fixture struct {
	*archivetest.Fixture
	t       *testing.T
	state   *statetest.Log
	log     audit.Log
	witness audit.Witness
	checker *archive.Checker
	// node is nil for the embedded kind.
	node        *ledgerring.Node
	store       archivering.Store
	mover       archivering.Mover
	toCassandra bool
	// size is that of the checkpoint to which the answers refer.
	size uint64
}

// newFixture records 1,200 events of the system and two tenants, a hundred a day, and a refused command each day.
func newFixture(t *testing.T, node *ledgerring.Node) *fixture {
	f, source := &fixture{t: t, node: node, toCassandra: node != nil}, auditarchive.Source()
	direction := func(context.Context, state.Querier) (bool, error) { return f.toCassandra, nil }
	f.state = statetest.New(t, append(archivetest.Modules([]archive.Source{source}), audit.Module(), members.Module(),
		archivering.Module(source, direction))...)
	f.Fixture = archivetest.New(t, f.state, source)
	f.log = audit.Log{Store: f.state.Store, Archive: auditarchive.Reader{Archive: f.Archive}}
	f.witness = audit.Witness{Audit: f.log, Log: f.state, Events: f.state.Recorder(), Keyring: f.Keyring, Controller: "csm1",
		Dir: t.TempDir()}
	f.checker = &archive.Checker{Archive: f.Archive, Controller: "csm1", Logger: slog.New(slog.DiscardHandler), Linearize: current,
		Record: func(context.Context, events.Event) {}}
	if node != nil {
		f.store = archivering.Store{Keyspace: ledgerring.Open(t, node, archivering.Table), Clock: f.state.Clock}
		f.Archive.Ledger, f.mover = f.store, archivering.Mover{Archive: f.Archive, Events: source, ToCassandra: direction}
	}
	for n := range 12 {
		f.record(100, fmt.Sprint("day", n))
		refused := state.Proposal{Command: &clusterv1.ReleaseLegalHold{Tenant: "a", Id: "absent"}, Actor: "ada"}
		if _, err := f.state.Propose(t.Context(), refused); err == nil {
			t.Fatal("a hold that does not exist was released")
		}
		f.state.Clock.Advance(day)
	}
	f.size = f.seal().Signed
	return f
}

func current(context.Context) error { return nil }

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) propose(c proto.Message) {
	f.t.Helper()
	_, err := f.state.Propose(f.t.Context(), state.Proposal{Command: c, Actor: "ada", Reason: "test"})
	f.must(err)
}

func (f *fixture) record(count int, correlation string) {
	var batch []events.Event
	for i := range count {
		scope := []string{"system", "tenants/a", "tenants/b"}[i%3]
		e := events.Type{Name: "thing.change"}.On(fmt.Sprintf("%s/things/%d", scope, i))
		e.Actor, e.Correlation = fmt.Sprint("user:u", i%11), correlation
		if batch = append(batch, e); len(batch) == 100 || i == count-1 {
			f.must(state.AppendEvents(f.state)(f.t.Context(), rand.Text(), batch))
			batch = nil
		}
	}
}

// seal brings all events into a signed checkpoint.
func (f *fixture) seal() audit.Progress {
	f.must(audit.Sealer{Store: f.state.Store, Log: f.state, Origin: "test"}.Seal(f.t.Context()))
	f.must(f.witness.Cosign(f.t.Context()))
	return f.progress()
}

func (f *fixture) progress() audit.Progress {
	p, err := state.Read(f.t.Context(), f.state.Store, audit.ReadProgress)
	f.must(err)
	return p
}

func (f *fixture) migrate() error { return f.mover.Migrate(f.t.Context(), func(int64, int64) {}, nil) }

// moveOut takes the first four blocks out of the state, in the way of the fixture's kind.
func (f *fixture) moveOut() {
	f.t.Helper()
	if f.node == nil {
		f.Move(f.state.Clock.Now())
	} else {
		f.must(f.migrate())
	}
	if first := f.progress().First; first != 4*audit.Block {
		f.t.Fatalf("%d events have left the state", first)
	}
}

// tidy lets two hours pass twice, in which files that are no longer needed are deleted.
func (f *fixture) tidy() {
	for range 2 {
		f.state.Clock.Advance(2 * time.Hour)
		f.must(f.checker.Check(f.t.Context()))
		if f.node != nil {
			f.must(f.store.Sweep(f.t.Context(), f.Archive, current))
		}
	}
}

func (f *fixture) files(in archive.Store) int {
	all, err := in.List(f.t.Context())
	f.must(err)
	return len(all)
}

// uncached returns the log as a controller reads it that has just started.
func (f *fixture) uncached() audit.Log {
	return audit.Log{Store: f.state.Store, Archive: auditarchive.Reader{Archive: archive.New(f.Archive.Options)}}
}

// search returns the events of the first checkpoint that a filter selects.
func (f *fixture) search(filter events.Filter) (all []events.Event) {
	f.t.Helper()
	for log, query := f.uncached(), (audit.Query{Filter: filter, Limit: 90, Token: fmt.Sprint("s", f.size)}); query.Token != ""; {
		found, token, err := log.Search(f.t.Context(), query)
		f.must(err)
		all, query.Token = append(all, found...), token
	}
	return all
}

// export returns what `csm audit export` writes, and what the offline verifier says about it.
func (f *fixture) export() ([]byte, auditfile.Report) {
	f.t.Helper()
	var header auditfile.Header
	trust := auditfile.Trust{AllowWithheld: true}
	f.must(f.state.Store.View(f.t.Context(), func(ctx context.Context, q state.Querier) error {
		signed, err := audit.SignedCheckpoints(ctx, q, 100)
		f.must(err)
		keys, err := audit.Keys(ctx, q)
		f.must(err)
		header = auditfile.NewHeader(signed[len(signed)-1].Note(), []string{keys[0].Verifier})
		verifier, err := note.NewVerifier(keys[0].Verifier)
		trust.Keys = append(trust.Keys, verifier)
		return err
	}))
	file, log := header.Line(), f.uncached()
	for from := uint64(0); from < f.size; from += audit.Block {
		records, err := log.Records(f.t.Context(), from, f.size)
		f.must(err)
		for _, r := range records {
			file = r.AppendLine(file)
		}
	}
	report, err := auditfile.Verify(bytes.NewReader(file), trust)
	f.must(err)
	return file, report
}

// answers returns what each reader of the audit log gets.
func (f *fixture) answers() map[string]any {
	f.t.Helper()
	ctx, log, all := f.t.Context(), f.uncached(), map[string]any{}
	add := func(name string, answer any, err error) {
		f.must(err)
		all[name] = answer
	}
	for _, filter := range []events.Filter{{}, {Type: "thing"}, {Tenant: "a", Type: "thing"}, {Actor: "user:u3"}, {Unsuccessful: true},
		{Resource: "tenants/b/things/5"}, {Resource: "system/things/"}, {Correlation: "day2"},
		{From: statetest.Start.Add(2 * day), To: statetest.Start.Add(7 * day)}} {
		found := f.search(filter)
		if len(found) == 0 || filter.Unsuccessful && found[len(found)-1].Message == "" {
			f.t.Fatalf("%+v finds nothing, or a refusal without its text", filter)
		}
		all[fmt.Sprintf("search %+v", filter)] = found
	}
	all["export"], all["verifier"] = f.export()
	inclusion, err := log.ProveInclusion(ctx, 300, f.size)
	add("inclusion", inclusion, err)
	consistency, err := log.ProveConsistency(ctx, 300, f.size)
	add("consistency", consistency, err)
	custody, err := log.Custody(ctx, nil, "tenants/a/things/4")
	add("custody", slices.DeleteFunc(custody.Events, func(e events.Event) bool { return e.Seq >= f.size }), err)
	delivered, err := notify.StoredLog{Log: log}.Events(ctx, 10, int(f.size)-10)
	add("a channel's cursor", delivered, err)
	return all
}
