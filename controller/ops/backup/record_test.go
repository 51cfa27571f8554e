package backup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// ends has a command that journals a number of entries.
var ends = state.Module{Name: "ends",
	Migrations: []state.Migration{{Number: 9000, SQL: `CREATE TABLE ends (id INTEGER PRIMARY KEY) STRICT;`}},
	Journal: state.Journal{Tables: []string{"ends"},
		Entries: func(_ string, _, after state.Row) [][]byte { return [][]byte{fmt.Append(nil, after["id"])} }},
	Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *wrapperspb.Int32Value) (*clusterv1.Empty, error) {
			_, err := a.Exec(`WITH RECURSIVE n (i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < ?) INSERT INTO ends SELECT NULL FROM n`, c.Value)
			return &clusterv1.Empty{}, err
		})
	}}

// recording is a controller that keeps the record, with one backup.
type recording struct {
	*fixture
	keys    *keyring.Keyring
	backups *backup.Backups
	first   backup.Backup
	place   backup.Place
}

func startRecording(t *testing.T, keep int) *recording {
	return startRecordingIn(t, backup.Options{Keep: keep})
}

// startRecordingIn uses a folder unless o names a bucket.
func startRecordingIn(t *testing.T, o backup.Options) *recording {
	f, all := newFixture(t), append([]state.Module{ends, keyring.Module()}, modules...)
	migrations, err := state.Numbers(all)
	f.must(err)
	f.log, f.migrations = statetest.New(t, all...), migrations

	r := &recording{fixture: f, keys: keyring.New(f.log.Store, f.log, f.kek, "csm1")}
	f.must(r.keys.Initialise(t.Context(), "ann", f.recovery.Public()))
	o.Folder, o.Keys = f.folder, r.keys
	r.backups = f.controller("csm1", f.log, o)
	r.first = r.makeBackup()

	file, err := backup.Locate(t.Context(), o.S3, r.first.Location)
	f.must(err)
	r.place = file.Place()
	return r
}

func (r *recording) makeBackup() backup.Backup {
	r.t.Helper()
	k, err := r.backups.Get(r.t.Context(), r.backUp(r.backups).ID)
	r.must(err)
	return k
}

// end ends n accesses in one command, and writes the record.
func (r *recording) end(n int32) {
	r.t.Helper()
	r.log.Must(r.t, wrapperspb.Int32(n))
	r.must(r.backups.WriteRecord(r.t.Context()))
}

func (r *recording) read(after backup.Backup) backup.Record {
	return backup.ReadRecord(r.t.Context(), []backup.Place{r.place}, r.keys, "testcluster00000", after.Index)
}

func (r *recording) files() []string {
	r.t.Helper()
	files, err := filepath.Glob(filepath.Join(r.folder, "*"+backup.RecordExtension))
	r.must(err)
	slices.SortFunc(files, func(a, b string) int { return len(a) - len(b) }) // their last number grows
	return files
}

func (r *recording) expectComplete(when string, after backup.Backup, entries int) {
	r.t.Helper()
	got := r.read(after)
	if len(got.Entries) != entries || got.Through != r.log.Store.Applied() || len(got.Problems) > 0 {
		r.t.Errorf("%s: got %d entries through %d with the problems %q, want %d through %d",
			when, len(got.Entries), got.Through, got.Problems, entries, r.log.Store.Applied())
	}
}

func TestOneMoreEndRewritesOnlyTheLastPartOfTheRecord(t *testing.T) {
	r := startRecording(t, 0)
	for range 5 {
		r.end(600)
	}
	full := r.files()[0]
	before, err := os.Stat(full)
	r.must(err)

	r.end(1)

	r.expectComplete("after 3001 ends", r.first, 3001)
	if after, err := os.Stat(full); err != nil || !os.SameFile(before, after) {
		t.Errorf("the full part %s was written again (%v)", full, err)
	}
}

func TestScriptsStillFindTheNewestBackupByNameOrDate(t *testing.T) {
	r := startRecording(t, 0)
	r.end(1)

	record, err := os.Stat(r.files()[0])
	r.must(err)
	newest, err := os.Stat(r.first.Location)
	r.must(err)
	if record.Name() > newest.Name() || !record.ModTime().Before(newest.ModTime()) {
		t.Errorf("%s of %s follows %s of %s", record.Name(), record.ModTime(), newest.Name(), newest.ModTime())
	}
}

func TestTheRecordSaysUntilWhenNothingElseHasEnded(t *testing.T) {
	r := startRecording(t, 0)
	r.end(1)

	r.log.Clock.Advance(time.Minute)
	r.must(r.backups.WriteRecord(t.Context()))

	if got, want := r.read(r.first).Time, r.log.Clock.Now().Truncate(time.Millisecond); !got.Equal(want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAHarmedRecordIsReportedAndThenRepaired(t *testing.T) {
	stranger := startRecording(t, 0) // it has the same system ID, and other keys
	stranger.end(7)
	forged, err := os.ReadFile(stranger.files()[0])
	stranger.must(err)

	for name, harm := range map[string]func(content []byte) []byte{
		"cut": func(content []byte) []byte { return content[:len(content)-1] },
		"changed": func(content []byte) []byte {
			return slices.Replace(content, len(content)/2, len(content)/2+1, ^content[len(content)/2])
		},
		"forged": func([]byte) []byte { return forged },
	} {
		r := startRecording(t, 0)
		r.end(1001)
		r.end(2)
		content, err := os.ReadFile(r.files()[0])
		r.must(err)
		r.must(os.WriteFile(r.files()[0], harm(content), 0o600))

		if got := r.read(r.first); got.Through != 0 || got.Last == 0 || len(got.Problems) != 1 || len(got.Entries) != 2 {
			t.Errorf("%s: got %d entries through %d with the problems %q, want a gap, one problem and the 2 later entries",
				name, len(got.Entries), got.Through, got.Problems)
		}
		r.end(1)
		r.expectComplete(name+" and written again", r.first, 1004)
	}
}

func TestABackupOpensTheRecordAfterItsKeysWereReplaced(t *testing.T) {
	r := startRecording(t, 0)
	keys, err := r.keys.ActiveDataKeys(t.Context())
	r.must(err)
	r.must(r.keys.RotateDataKey(t.Context(), keys[0], "ann", "test"))
	r.end(3)

	file, err := backup.Open(r.first.Location, backup.Key(r.recovery))
	r.must(err)
	defer file.Close()
	dir := t.TempDir()
	info, err := file.Restore(t.Context(), dir, r.migrations)
	r.must(err)
	store, err := state.Open(t.Context(), state.Options{Dir: dir, ClusterID: info.ClusterID, NodeID: "n1",
		Modules: append([]state.Module{ends, keyring.Module()}, modules...)})
	r.must(err)
	defer store.Close()
	r.keys = keyring.New(store, nil, r.recovery, keyring.RecoveryRecipient)
	r.must(r.keys.Unseal(t.Context()))

	r.expectComplete("with the keys of the backup", r.first, 3)
}

func TestTheRecordEndsWithTheOldestBackup(t *testing.T) {
	r := startRecording(t, 1)
	r.end(1001)
	full := r.files()[0]

	r.log.Clock.Advance(time.Hour)
	second := r.makeBackup()
	r.end(2)

	r.expectComplete("for the second backup", second, 2)
	if slices.Contains(r.files(), full) {
		t.Errorf("%s is still there, although no backup needs it", full)
	}
}

func TestABackupFromAWrongClockIsNotTheNewest(t *testing.T) {
	f := newFixture(t)
	future := f.order()
	future.ID, future.Now = "20990301t120000z-1", future.Now.AddDate(73, 0, 0)
	f.write(future)
	b := f.controller("csm1", f.log, backup.Options{Folder: f.folder, Keep: 2})
	all, err := b.List(t.Context())
	f.must(err)
	if want := []string{"is dated by a wrong clock"}; !slices.Equal(all[0].Notes(), want) {
		t.Errorf("got the notes %q, want %q", all[0].Notes(), want)
	}

	var want []string
	for range 2 {
		f.log.Clock.Advance(time.Minute)
		want = append(want, f.backUp(b).ID)
	}

	files, err := backup.Files(f.folder, "")
	f.must(err)
	if len(files) != 2 || files[0].Header.ID != want[0] || files[1].Header.ID != want[1] {
		t.Errorf("got the files %+v, want %q", files, want)
	}
}

func TestAFoundFileIsReadyOnlyWhileItIsWhole(t *testing.T) {
	f := newFixture(t)
	w := f.write(f.order())
	f.must(os.Truncate(w.Path, w.Size-1))
	b := f.controller("csm1", f.log, backup.Options{Folder: f.folder})

	f.must(b.CheckFiles(t.Context()))

	if k, err := b.Get(t.Context(), w.Header.ID); err != nil || k.ShownState() != backup.Failed {
		t.Errorf("got %+v, %v, want a failed backup", k, err)
	}
}
