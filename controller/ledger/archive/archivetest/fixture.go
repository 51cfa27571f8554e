package archivetest

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

// Modules returns what a state with an archive needs, besides the modules of the sources.
func Modules(sources []archive.Source, pruners ...archive.Pruner) []state.Module {
	return []state.Module{keyring.Module(archive.CheckNoHold), jobs.Module(), restriction.Module(), archive.Module(sources, pruners...)}
}

// Fixture is one controller's archive in a temporary folder, with a real keyring and job runner.
type Fixture struct {
	archive.Mover
	Folder  archive.Folder
	Keyring *keyring.Keyring
	KEK     *keyring.KEK
	t       testing.TB
}

// New initialises the keyring of a state that has Modules. It replaces the log's clock with one that does not drive
// the store's tickers, so that years pass at once.
func New(t testing.TB, log *statetest.Log, sources ...archive.Source) *Fixture {
	t.Helper()
	log.Clock = clockwork.NewFakeClockAt(log.Clock.Now())
	dir := t.TempDir()
	kek, err := keyring.CreateKEK(filepath.Join(dir, "kek"), keyring.FileSealer{Path: filepath.Join(dir, "master")})
	must(t, err)
	recovery, _, err := keyring.NewRecovery()
	must(t, err)
	f := &Fixture{Folder: archive.FolderIn(dir), Keyring: keyring.New(log.Store, log, kek, "csm1"), KEK: kek, t: t}
	must(t, f.Keyring.Initialise(t.Context(), "test", recovery))
	f.Mover = archive.Mover{Sources: sources,
		Archive: archive.New(archive.Options{State: log.Store, Log: log, Store: f.Folder, Keys: f.Keyring, Clock: log.Clock}),
		Jobs: jobs.New(jobs.Options{Controller: "csm1", Store: log.Store, Log: log, Clock: log.Clock,
			Logger: slog.New(slog.DiscardHandler)})}
	f.Jobs.Register(f.JobKind())
	t.Cleanup(func() { must(t, f.Jobs.Work(t.Context())) }) // the context has ended, so this only waits for the jobs
	return f
}

// Run runs a job for the records from before a time, and returns it when it has ended.
func (f *Fixture) Run(before time.Time) jobs.Job {
	f.t.Helper()
	job, err := f.Start(f.t.Context(), before)
	must(f.t, err)
	return f.Finish(job)
}

// Finish runs a queued job to its end.
func (f *Fixture) Finish(job jobs.Job) jobs.Job {
	f.t.Helper()
	must(f.t, f.Jobs.Claim(f.t.Context()))
	job, err := f.Jobs.Wait(f.t.Context(), job.Name)
	must(f.t, err)
	return job
}

// Move is Run for a job that must succeed.
func (f *Fixture) Move(before time.Time) {
	f.t.Helper()
	if job := f.Run(before); job.State != jobs.Succeeded {
		f.t.Fatalf("the job is %s: %v", job.State, job.Fault)
	}
}

// Path returns the file of a segment.
func Path(folder archive.Folder, id string) string {
	return filepath.Join(string(folder), id+".segment")
}

// Damage flips one bit near the start of a segment's file, in the part that every search reads.
func Damage(t testing.TB, folder archive.Folder, id string) {
	t.Helper()
	file, err := os.ReadFile(Path(folder, id))
	must(t, err)
	file[60] ^= 1
	must(t, os.WriteFile(Path(folder, id), file, 0o600))
}
