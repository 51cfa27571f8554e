package archive_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const day = 24 * time.Hour

// notes is the smallest source: a table to which each TermStart command adds a row. Its Leader is the tenant.
var notes = archive.Source{
	Name: "notes",
	Estimate: func(ctx context.Context, q state.Querier, before time.Time) (n int64, err error) {
		err = q.QueryRowContext(ctx, `SELECT count(*) FROM notes WHERE time < ?`, before.UnixMilli()).Scan(&n)
		return n, err
	},
	Next: func(ctx context.Context, q state.Querier, before, _ time.Time) (b archive.Batch, err error) {
		b.Records, err = state.Collect(ctx, q, func(row state.Scanner) (archive.Record, error) {
			r, at := archive.Record{Kind: archive.AuditEvents}, int64(0)
			err := row.Scan(&r.Key, &r.Tenant, &at)
			r.Time, r.Terms = state.Time(at), []string{fmt.Sprint("key=", r.Key)}
			r.Data, r.Body = fmt.Appendf(nil, "secret note %d", r.Key), bytes.Repeat([]byte("secret body "), 1000)
			b.Count, b.Receipt = b.Count+1, binary.BigEndian.AppendUint64(nil, r.Key)
			return r, err
		}, `SELECT key, tenant, time FROM notes WHERE time < ? ORDER BY key LIMIT 4`, before.UnixMilli())
		return b, err
	},
	Remove: func(a *state.Apply, receipt []byte) error {
		_, err := a.Exec(`DELETE FROM notes WHERE key <= ?`, int64(binary.BigEndian.Uint64(receipt)))
		return err
	},
}

var notesModule = state.Module{
	Name:       "notes",
	Migrations: []state.Migration{{Number: 9000, SQL: `CREATE TABLE notes (key INTEGER PRIMARY KEY, tenant TEXT, time INTEGER) STRICT`}},
	Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *clusterv1.TermStart) (*clusterv1.Empty, error) {
			_, err := a.Exec(`INSERT INTO notes VALUES (?, ?, ?)`, int64(a.Index), c.Leader, a.Now.UnixMilli())
			return &clusterv1.Empty{}, err
		})
	},
}

type fixture struct {
	*archivetest.Fixture
	t       *testing.T
	log     *statetest.Log
	checker *archive.Checker
	events  []events.Event
}

func newFixture(t *testing.T) *fixture {
	log := statetest.New(t, append(archivetest.Modules([]archive.Source{notes}), members.Module(), notesModule)...)
	f := &fixture{Fixture: archivetest.New(t, log, notes), t: t, log: log}
	f.checker = &archive.Checker{Archive: f.Archive, Controller: "csm1", Logger: slog.New(slog.DiscardHandler),
		Linearize: func(context.Context) error { return nil },
		Record:    func(_ context.Context, e events.Event) { f.events = append(f.events, e) }}
	return f
}

func (f *fixture) propose(c proto.Message) error {
	_, err := f.log.Propose(f.t.Context(), state.Proposal{Command: c, Actor: "ada", Reason: "test"})
	return err
}

// add writes a note for each tenant, and lets a minute pass.
func (f *fixture) add(tenants ...string) {
	for _, tenant := range tenants {
		must(f.t, f.propose(&clusterv1.TermStart{Leader: tenant}))
	}
	f.log.Clock.Advance(time.Minute)
}

func (f *fixture) moveAll() { f.Move(f.log.Clock.Now()) }

func (f *fixture) segments() []archive.Segment {
	all, err := f.Archive.List(f.t.Context(), archive.Query{})
	must(f.t, err)
	return all
}

// want checks the number of notes in the state, and the tenants of those that can be read from the archive.
func (f *fixture) want(inState int64, archived ...string) {
	f.t.Helper()
	n, err := state.Read(f.t.Context(), f.log.Store, func(ctx context.Context, q state.Querier) (int64, error) {
		return notes.Estimate(ctx, q, f.log.Clock.Now())
	})
	must(f.t, err)
	var got []string
	for _, s := range f.segments() {
		records, err := archive.New(f.Archive.Options).Records(f.t.Context(), s) // without the cache
		must(f.t, err)
		for _, r := range records {
			got = append(got, r.Tenant)
		}
	}
	if slices.Sort(got); n != inState || !slices.Equal(got, archived) {
		f.t.Fatalf("%d notes in the state and %q in the archive, want %d and %q", n, got, inState, archived)
	}
}

func (f *fixture) files() int {
	all, err := f.Folder.List(f.t.Context())
	must(f.t, err)
	return len(all)
}

func (f *fixture) conditions() string {
	reports, err := f.Archive.Reports(f.t.Context(), "csm1")
	must(f.t, err)
	controllers := 1
	if m, ok := f.Archive.Store.(archive.Mirror); ok {
		controllers += len(m.Peers.Peers())
	}
	var out []string
	for _, c := range archive.Conditions(reports, controllers) {
		out = append(out, c.Type+": "+c.Message)
	}
	return strings.Join(out, "\n")
}

func TestSegmentsAreCompressedEncryptedAndReadBack(t *testing.T) {
	f := newFixture(t)
	f.add("acme", "acme", "acme")
	before := f.log.Clock.Now()
	f.add("acme")
	f.Move(before)
	f.want(1, "acme", "acme", "acme")

	s := f.segments()[0]
	file, err := f.Archive.File(t.Context(), s.ID)
	if err != nil || bytes.Contains(file, []byte("secret")) || len(file) > 2000 {
		t.Errorf("a file of %d bytes, %v", len(file), err)
	}
	terms, err := f.Archive.Terms(t.Context(), s)
	if err != nil || !terms.MayHave(fmt.Sprint("key=", s.FirstKey)) || terms.MayHave("key=0") {
		t.Errorf("the terms are wrong: %v", err)
	}
	if bodies, err := f.Archive.Bodies(t.Context(), s); err != nil || len(bodies[s.LastKey]) != 12000 {
		t.Errorf("%d bodies, %v", len(bodies), err)
	}
}

func TestTheLeaderStartsAJobOnlyWhenRecordsAreOverdue(t *testing.T) {
	f := newFixture(t)
	f.add("acme")
	for _, step := range []struct {
		pass time.Duration
		due  bool
	}{{91 * day, false}, {4 * day, true}, {0, false}} {
		f.log.Clock.Advance(step.pass)
		job, err := f.StartIfDue(t.Context())
		if err != nil || (job.Name != "") != step.due {
			t.Fatalf("%+v: job %q, %v", step, job.Name, err)
		}
		if step.due {
			f.Finish(job)
		}
	}
	f.want(0, "acme")
}

// killedLog drops every command from the second CommitSegments on, like a controller that is killed at that moment.
type killedLog struct {
	state.Log
	commits int
	dropped *clusterv1.CommitSegments
}

func (l *killedLog) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	if c, ok := p.Command.(*clusterv1.CommitSegments); ok {
		if l.commits++; l.commits > 1 {
			l.dropped = c
			return state.Result{}, fault.New(fault.Unavailable, "killed", "the controller is gone")
		}
	}
	return l.Log.Propose(ctx, p)
}

func TestAnInterruptedJobLosesAndRepeatsNothing(t *testing.T) {
	f := newFixture(t)
	f.add("a", "a", "a", "a", "b", "b")
	killed := &killedLog{Log: f.log}
	f.Archive.Log = killed
	if job := f.Run(f.log.Clock.Now()); job.State != jobs.Failed {
		t.Fatal(job.State)
	}
	f.want(2, "a", "a", "a", "a")

	f.Archive.Log = f.log
	f.moveAll()
	if err := f.propose(killed.dropped); !fault.HasReason(err, "lease-lost") {
		t.Errorf("the late command of the first attempt: %v", err)
	}
	f.want(0, "a", "a", "a", "a", "b", "b")
	for _, files := range []int{3, 2} { // the orphan goes after an hour
		must(t, f.checker.Check(t.Context()))
		if n := f.files(); n != files {
			t.Errorf("%d files, want %d", n, files)
		}
		f.log.Clock.Advance(61 * time.Minute)
	}
}

func TestRecordsStayInTheStateUntilAMajorityHoldsThem(t *testing.T) {
	f, others := newFixture(t), newPeers(t, "csm2")
	f.Archive.Store = archive.Mirror{Folder: f.Folder, Peers: others}
	others["csm2"].stop()
	f.add("acme")
	if job := f.Run(f.log.Clock.Now()); job.State != jobs.Failed || job.Fault.Reason != "too-few-copies" {
		t.Errorf("%+v", job)
	}
	f.want(1)
}

func TestDamagedAndMissingSegmentsAreRepairedFromAPeer(t *testing.T) {
	f, others := newFixture(t), newPeers(t, "csm2", "csm3")
	f.Archive.Store = archive.Mirror{Folder: f.Folder, Peers: others}
	f.add("a", "b")
	f.moveAll()
	one, two := f.segments()[0].ID, f.segments()[1].ID
	archivetest.Damage(t, f.Folder, one)
	_, err := f.Archive.Terms(t.Context(), f.segments()[0]) // a read repairs what it needs
	must(t, err)

	archivetest.Damage(t, f.Folder, one)
	archivetest.Damage(t, others["csm2"].Folder, one)
	must(t, os.Remove(archivetest.Path(f.Folder, two)))
	must(t, f.checker.Check(t.Context()))
	if len(f.events) != 2 || f.events[0].Details["was"] != "damaged" || f.conditions() != "" {
		t.Errorf("events %+v, conditions %q", f.events, f.conditions())
	}

	others["csm3"].stop()
	must(t, os.Truncate(archivetest.Path(f.Folder, one), 20))
	must(t, f.checker.Check(t.Context()))
	if got := f.conditions(); !strings.HasPrefix(got, "archive-incomplete: archive segment "+one+" is damaged on csm1") {
		t.Error(got)
	}
	revision := f.log.Store.Applied()
	must(t, f.checker.Check(t.Context()))
	if f.log.Store.Applied() != revision {
		t.Error("an unchanged problem was reported again")
	}
	if err := f.Archive.Abandon(t.Context(), one, []string{"csm1", "csm2", "csm3"}, "ada"); !fault.HasReason(err, "segment-not-lost") {
		t.Errorf("abandon while a controller is down: %v", err)
	}
}

func TestALostSegmentFailsReadsUntilItIsAbandoned(t *testing.T) {
	f := newFixture(t)
	f.add("a", "b")
	f.moveAll()
	lost := f.segments()[0]
	must(t, os.Remove(archivetest.Path(f.Folder, lost.ID)))
	if _, err := f.Archive.Records(t.Context(), lost); !fault.HasReason(err, archive.Unreadable) ||
		!strings.Contains(err.Error(), lost.ID) {
		t.Errorf("read: %v", err)
	}
	must(t, f.checker.Check(t.Context()))
	if got := f.conditions(); got != "archive-segment-lost: no controller has an intact copy of archive segment "+lost.ID {
		t.Error(got)
	}
	must(t, f.Archive.Abandon(t.Context(), lost.ID, []string{"csm1"}, "ada"))
	must(t, f.checker.Check(t.Context()))
	if f.want(0, "a"); f.conditions() != "" {
		t.Error(f.conditions())
	}
}

func TestOnlyARetentionPeriodDeletesAndAHoldStopsIt(t *testing.T) {
	f := newFixture(t)
	f.add("", "a", "b")
	f.log.Clock.Advance(3650 * day)
	f.add("a")
	f.Move(f.log.Clock.Now().Add(-day))
	f.moveAll()
	f.want(0, "", "a", "a", "b")

	for _, c := range []*clusterv1.SetRetention{{AuditMs: proto.Int64(1000)}, {ArchiveAfterMs: proto.Int64(0)},
		{Tenant: "a", ArchiveAfterMs: proto.Int64((30 * day).Milliseconds())}} {
		if err := f.propose(c); !fault.Is(err, fault.Invalid) {
			t.Errorf("%v: %v", c, err)
		}
	}
	must(t, f.propose(&clusterv1.SetRetention{Tenant: "a", AuditMs: proto.Int64((365 * day).Milliseconds())}))
	old := f.segments()[slices.IndexFunc(f.segments()[1:], func(s archive.Segment) bool { return s.Tenant == "a" })+1]
	for _, scope := range []string{"a", ""} {
		must(t, f.propose(&clusterv1.PlaceLegalHold{Tenant: scope, Id: "case"}))
		f.moveAll()
		f.want(0, "", "a", "a", "b")
		if err := f.propose(&clusterv1.DeleteSegments{Ids: []string{old.ID}}); !fault.HasReason(err, archive.Held) {
			t.Errorf("a deletion that was proposed before the hold: %v", err)
		}
		if err := f.Keyring.Shred(t.Context(), "a", "ada", "test"); !fault.HasReason(err, archive.Held) {
			t.Errorf("shred: %v", err)
		}
		must(t, f.propose(&clusterv1.ReleaseLegalHold{Tenant: scope, Id: "case"}))
	}
	f.moveAll()
	f.want(0, "", "a", "b")
}

func TestShreddingATenantCoversItsArchiveAndRotationDoesNot(t *testing.T) {
	f := newFixture(t)
	f.add("a", "b")
	f.moveAll()
	_, err := f.Keyring.Rotate(t.Context(), "", "ada", "yearly")
	must(t, err)
	f.want(0, "a", "b")

	ofB := f.segments()[0]
	must(t, f.Keyring.Shred(t.Context(), "b", "ada", "left"))
	f.want(0, "a")
	if _, err := f.Archive.Records(t.Context(), ofB); !fault.HasReason(err, "shredded") {
		t.Errorf("reading the file itself: %v", err)
	}
	f.add("b") // such as the event of the shredding
	f.moveAll()
	f.want(0, "a", "b")
}
