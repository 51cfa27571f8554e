package state_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// These tests use a table of crates. A StringValue is an SQL statement on that table. The next release adds a colour
// and lets two owners use the same label.

const (
	colour  = 20301 // adds a column
	relabel = 20302 // rebuilds the table
)

func crates(alterations ...state.Alteration) state.Module {
	return state.Module{
		Name: "crates",
		Migrations: []state.Migration{{Number: 9300,
			SQL: `CREATE TABLE crates (owner TEXT NOT NULL, label TEXT NOT NULL UNIQUE, size INTEGER NOT NULL, PRIMARY KEY (owner, label)) STRICT`}},
		Alterations: alterations,
		Commands: func(r *state.Registry) {
			state.Handle(r, func(a *state.Apply, c *wrapperspb.StringValue) (*clusterv1.Empty, error) {
				_, err := a.Exec(c.Value)
				return &clusterv1.Empty{}, err
			})
		},
	}
}

var nextRelease = []state.Alteration{
	{Number: colour, SQL: `ALTER TABLE crates ADD COLUMN colour TEXT NOT NULL DEFAULT 'grey'`},
	{Number: relabel, Rebuild: "crates",
		SQL: `CREATE TABLE crates_next (owner TEXT NOT NULL, label TEXT NOT NULL, size INTEGER NOT NULL, colour TEXT NOT NULL DEFAULT 'grey',
		PRIMARY KEY (owner, label)) STRICT; CREATE INDEX crates_label ON crates_next (label)`},
}

func yard(t testing.TB, dir string, alterations ...state.Alteration) (*machine, error) {
	return tryOpen(t, dir, func(o *state.Options) { o.Modules = []state.Module{crates(alterations...)} })
}

func newYard(t testing.TB) *machine {
	t.Helper()
	m, err := yard(t, t.TempDir(), nextRelease...)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *machine) sql(format string, args ...any) error {
	m.t.Helper()
	_, err := m.do(wrapperspb.String(fmt.Sprintf(format, args...)), "")
	return err
}

func (m *machine) add(owner, label string) error {
	return m.sql("INSERT INTO crates (owner, label, size) VALUES ('%s', '%s', 1)", owner, label)
}

// change brings a number into force in chunks of rows, and calls between after each chunk but the last.
func (m *machine) change(number, rows uint32, between func()) {
	m.t.Helper()
	for {
		if m.mustDo(&clusterv1.ChangeSchema{Number: number, Rows: rows}).Reply.(*clusterv1.SchemaChanged).Done {
			return
		}
		if between != nil {
			between()
		}
	}
}

func TestTheOldSchemaServesUntilTheCommandAndTheNewOneAfterIt(t *testing.T) {
	m := newYard(t)
	if err := m.add("ann", "a"); err != nil {
		t.Fatal(err)
	}
	if err := m.sql("UPDATE crates SET colour = 'red'"); err == nil || m.InForce(colour) {
		t.Error("the new column is there before its command")
	}
	if err := m.add("bob", "a"); err == nil {
		t.Error("the old constraint does not hold")
	}
	m.change(colour, 0, nil)
	m.change(relabel, 0, nil)
	if err := m.sql("UPDATE crates SET colour = 'red'"); err != nil || !m.InForce(colour) {
		t.Errorf("the new column is not there: %v", err)
	}
	if err := m.add("bob", "a"); err != nil {
		t.Errorf("the new constraint does not hold: %v", err)
	}
	if n := m.count("SELECT count(*) FROM sqlite_schema WHERE name LIKE '%\\_next' ESCAPE '\\' OR name LIKE '%\\_last' ESCAPE '\\' OR type = 'trigger'"); n != 0 {
		t.Errorf("%d tables and triggers are left", n)
	}
	m.change(colour, 0, nil) // repeating it is harmless
	for _, n := range m.pending() {
		if n == colour || n == relabel {
			t.Errorf("%d is still pending", n)
		}
	}
}

func (m *machine) pending() []int {
	m.t.Helper()
	p, err := m.Pending(context.Background())
	if err != nil {
		m.t.Fatal(err)
	}
	return p
}

func TestAnOlderProgramGoesOnUntilTheChangeAndIsRefusedAfterIt(t *testing.T) {
	dir := t.TempDir()
	newer, err := yard(t, dir, nextRelease...)
	if err != nil {
		t.Fatal(err)
	}
	if err := newer.add("ann", "a"); err != nil {
		t.Fatal(err)
	}
	newer.Close()
	older, err := yard(t, dir)
	if err != nil {
		t.Fatalf("a downgrade before the change: %v", err)
	}
	if err := older.add("ann", "b"); err != nil {
		t.Error(err)
	}
	entry := older.entry(proposal(&clusterv1.ChangeSchema{Number: colour}, "schema"))
	older.Apply(entry)
	if !fault.HasReason(older.fatal, "newer-command") || !strings.Contains(fault.From(older.fatal).Remedy, "newer csm-controller") {
		t.Errorf("an older program met the change with %v", older.fatal)
	}
	older.Close()
	if newer, err = yard(t, dir, nextRelease...); err != nil {
		t.Fatal(err)
	}
	newer.Apply(entry)
	newer.Close()
	if _, err = yard(t, dir); !fault.HasReason(err, "schema-newer") || fault.From(err).Remedy == "" {
		t.Errorf("an older program opens the new schema: %v", err)
	}
}

// Writes during a rebuild give the same result as without it, on every controller, regardless of batch boundaries,
// restarts and restores.
func TestARebuildLosesNoWrite(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		m, plain := newYard(t), newYard(t)
		defer m.Close()
		defer plain.Close()
		var logs []*raft.Log
		write := func() {
			owner, label := rapid.SampledFrom([]string{"ann", "bob"}).Draw(r, "owner"), rapid.StringMatching("[a-f]").Draw(r, "label")
			q := rapid.SampledFrom([]string{
				"INSERT INTO crates (owner, label, size) VALUES ('%[1]s', '%[2]s', 1) ON CONFLICT DO NOTHING",
				"INSERT OR IGNORE INTO crates (owner, label, size) VALUES ('%[1]s', '%[2]s', 2)",
				"INSERT OR REPLACE INTO crates (owner, label, size) VALUES ('%[1]s', '%[2]s', 3)",
				"INSERT INTO crates (owner, label, size) VALUES ('%[1]s', '%[2]s', 4) ON CONFLICT (owner, label) DO UPDATE SET size = size + 1",
				"UPDATE crates SET size = size + 1 WHERE label >= '%[2]s'",
				"UPDATE OR IGNORE crates SET owner = '%[1]s' WHERE label = '%[2]s'",
				"DELETE FROM crates WHERE label = '%[2]s'",
			}).Draw(r, "write")
			p := proposal(wrapperspb.String(fmt.Sprintf(q, owner, label)), fmt.Sprintf("w%d", len(logs)))
			l := m.entry(p)
			logs = append(logs, l)
			_, err := decide(m.Apply(l))
			_, other := decide(plain.Apply(plain.entry(p)))
			if (err == nil) != (other == nil) {
				r.Fatalf("%s: %v, without a rebuild %v", p.Command, err, other)
			}
		}
		for range rapid.IntRange(0, 12).Draw(r, "before") {
			write()
		}
		for done := false; !done; {
			l := m.entry(proposal(&clusterv1.ChangeSchema{Number: relabel, Rows: 2}, fmt.Sprintf("s%d", len(logs))))
			logs = append(logs, l)
			res, err := decide(m.Apply(l))
			if err != nil {
				t.Fatal(err)
			}
			done = res.Reply.(*clusterv1.SchemaChanged).Done
			if !m.InForce(relabel) { // after that the constraints differ
				for range rapid.IntRange(0, 2).Draw(r, "between") {
					write()
				}
			}
			if rapid.IntRange(0, 4).Draw(r, "restore") == 0 {
				if err := m.restore(m.snapshot()); err != nil {
					t.Fatal(err)
				}
			}
		}
		for _, q := range []string{"SELECT count(*) FROM crates",
			"SELECT coalesce(sum(size * unicode(label) * length(owner) + unicode(owner)), 0) FROM crates"} {
			if got, want := m.count(q), plain.count(q); got != want {
				r.Fatalf("%s: %d, without a rebuild %d", q, got, want)
			}
		}
		whole := newYard(t)
		defer whole.Close()
		whole.ApplyBatch(logs)
		whole.index = m.index
		a, _ := m.markedAs("m")
		if b, _ := whole.markedAs("m"); a != b {
			r.Fatal("one batch gives another state than many")
		}
	})
}

func TestARowWhoseKeyChangesDuringARebuildIsNotLost(t *testing.T) {
	m := newYard(t)
	defer m.Close()
	for _, owner := range []string{"bob", "cid", "dan"} {
		if err := m.add(owner, owner); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := decide(m.Apply(m.entry(proposal(&clusterv1.ChangeSchema{Number: relabel, Rows: 1}, "first piece")))); err != nil {
		t.Fatal(err)
	}
	if err := m.sql("UPDATE crates SET owner = 'ann' WHERE owner = 'dan'"); err != nil { // moves rows into the range that was already copied
		t.Fatal(err)
	}
	m.change(relabel, 1, nil)
	if n := m.count("SELECT count(*) FROM crates WHERE owner IN ('ann', 'bob', 'cid')"); n != 3 {
		t.Errorf("%d of 3 rows are left", n)
	}
}

func TestADiskThatIsFullInTheMiddleOfARebuildCostsOnlyTime(t *testing.T) {
	m, other := newYard(t), newYard(t)
	for i := range 400 {
		for _, x := range []*machine{m, other} {
			if err := x.add(strings.Repeat("o", 400), fmt.Sprint(i)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := m.LimitPages(20); err != nil {
		t.Fatal(err)
	}
	var last *raft.Log
	for m.fatal == nil {
		last = m.entry(proposal(&clusterv1.ChangeSchema{Number: relabel, Rows: 20}, fmt.Sprint("s", m.index)))
		m.Apply(last)
	}
	m.Close()
	again, err := yard(t, m.dir, nextRelease...)
	if err != nil {
		t.Fatal(err)
	}
	if again.Applied() != last.Index-1 || again.InForce(relabel) {
		t.Fatalf("applied %d of %d", again.Applied(), last.Index-1)
	}
	again.Apply(last)
	again.index = last.Index
	again.change(relabel, 20, nil)
	other.change(relabel, 20, nil)
	if n := again.count("SELECT count(*) FROM crates"); n != 400 {
		t.Errorf("%d rows", n)
	}
	if a, b := again.count("SELECT sum(size) FROM crates"), other.count("SELECT sum(size) FROM crates"); a != b {
		t.Errorf("%d, elsewhere %d", a, b)
	}
}

func TestAChangeThatFailsOnOneControllerStopsThatOne(t *testing.T) {
	m, other := newYard(t), newYard(t)
	if err := m.Tamper("CREATE TABLE crates_next (x INTEGER PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	if err := m.TrySchema(relabel); err == nil {
		t.Error("a leader would propose what fails")
	}
	if m.fatal != nil || m.InForce(relabel) {
		t.Errorf("a trial left %v", m.fatal)
	}
	m.do(&clusterv1.ChangeSchema{Number: relabel}, "s")
	if !fault.HasReason(m.fatal, "schema-change-failed") || !strings.Contains(fault.From(m.fatal).Remedy, "state") {
		t.Errorf("it stopped with %v", m.fatal)
	}
	other.change(relabel, 0, nil)
	if err := other.add("ann", "a"); err != nil || other.fatal != nil {
		t.Errorf("the others do not go on: %v", err)
	}
}

func TestARowThatBreaksTheNewRulesKeepsTheOldSchema(t *testing.T) {
	stricter := state.Alteration{Number: relabel, Rebuild: "crates",
		SQL: `CREATE TABLE crates_next (owner TEXT NOT NULL UNIQUE, label TEXT NOT NULL, size INTEGER NOT NULL, PRIMARY KEY (owner, label)) STRICT`}
	m, err := yard(t, t.TempDir(), stricter)
	if err != nil {
		t.Fatal(err)
	}
	for _, label := range []string{"a", "b"} {
		if err := m.add("ann", label); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := m.do(&clusterv1.ChangeSchema{Number: relabel}, "s"); !fault.HasReason(err, "schema-constraint") || m.fatal != nil {
		t.Errorf("%v, %v", err, m.fatal)
	}
	if n := m.count("SELECT count(*) FROM crates"); n != 2 || m.InForce(relabel) {
		t.Errorf("%d rows", n)
	}
}

func TestASnapshotOfTheOldSchemaIsRestoredIntoTheNewOneAndChangedAgain(t *testing.T) {
	old, m := newYard(t), newYard(t)
	if err := old.add("ann", "a"); err != nil {
		t.Fatal(err)
	}
	m.change(colour, 0, nil)
	if err := m.restore(old.snapshot()); err != nil {
		t.Fatal(err)
	}
	if m.InForce(colour) {
		t.Error("the restored state has the new schema")
	}
	m.index = m.Applied()
	m.change(colour, 0, nil)
	if n := m.count("SELECT count(*) FROM crates WHERE colour = 'grey'"); n != 1 {
		t.Errorf("%d crates", n)
	}
	var b bytes.Buffer
	p, err := m.Pin()
	if err != nil {
		t.Fatal(err)
	}
	defer p.Release()
	if _, err := p.Write(&b); err != nil {
		t.Fatal(err)
	}
	if have := p.Migrations(); have[len(have)-1] != colour {
		t.Errorf("in force: %v", have)
	}
}

func TestACommandOfALaterReleaseWaitsForItsMigration(t *testing.T) {
	m, err := tryOpen(t, t.TempDir(), func(o *state.Options) {
		o.Modules = append(o.Modules,
			state.Module{Name: "lids", Migrations: []state.Migration{{Number: 20100, SQL: lidTable}}, Commands: func(r *state.Registry) {
				state.HandleSince(r, 20100, func(a *state.Apply, c *wrapperspb.DoubleValue) (*clusterv1.Empty, error) {
					return &clusterv1.Empty{}, nil
				})
			}})
	})
	if err != nil {
		t.Fatal(err)
	}
	check := func() error {
		e, err := state.NewEnvelope(proposal(wrapperspb.Double(1), "d"), m.now)
		if err != nil {
			t.Fatal(err)
		}
		return m.Check(e)
	}
	if err := check(); !fault.HasReason(err, "not-upgraded") || fault.From(err).Remedy == "" {
		t.Errorf("%v", err)
	}
	m.change(20100, 0, nil)
	if err := check(); err != nil {
		t.Error(err)
	}
}
