package backup_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// controller returns the backups of one controller, with a job runner of its own.
func (f *fixture) controller(name string, log state.Log, o backup.Options) *backup.Backups {
	logger := slog.New(slog.DiscardHandler)
	o.Jobs = jobs.New(jobs.Options{Controller: name, Store: f.log.Store, Log: log, Clock: f.log.Clock, Logger: logger})
	o.Scratch, o.Controller, o.SystemID, o.Version, o.Migrations = f.t.TempDir(), name, "testcluster00000", "v1", f.migrations
	holders := func(context.Context) ([]keyring.Recipient, error) { return f.holders, nil }
	b := backup.New(f.log.Store, log, f.kek, holders, func() bool { return true }, f.log.Clock, logger, o)
	o.Jobs.Register(b.JobKinds()...)
	f.t.Cleanup(func() { f.must(o.Jobs.Work(f.t.Context())) }) // the context has ended, so this only waits for the jobs
	return b
}

// dyingLog stands for a controller that is killed after it has started a job. died is closed when the job tries to end.
type dyingLog struct {
	state.Log
	died chan struct{}
}

func (l dyingLog) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	switch c := p.Command.(type) {
	case *clusterv1.StartJob:
		return l.Log.Propose(ctx, p)
	case *clusterv1.RecordBackup:
		if c.State == backup.Running {
			return l.Log.Propose(ctx, p)
		}
	case *clusterv1.FinishJob:
		close(l.died)
	}
	return state.Result{}, fault.New(fault.Unavailable, "killed", "the controller is gone")
}

func TestAnotherControllerReplacesAnInterruptedBackup(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	dying := dyingLog{f.log, make(chan struct{})}
	lost, err := f.controller("csm1", dying, backup.Options{Folder: f.folder}).Create(ctx, "ann", "nightly")
	f.must(err)
	<-dying.died
	f.log.Clock.Advance(time.Minute)

	f.must(f.controller("csm3", f.log, backup.Options{}).Jobs.Claim(ctx)) // has no folder, so it must leave the job
	other := f.controller("csm2", f.log, backup.Options{Folder: t.TempDir()})
	f.must(other.Jobs.Claim(ctx))
	all, err := other.Jobs.List(ctx, "")
	f.must(err)
	job, err := other.Jobs.Wait(ctx, all[0].Name)
	if err != nil || job.State != jobs.Succeeded || job.Controller != "csm2" || job.Attempts != 2 {
		t.Fatalf("the job: %+v, %v", job, err)
	}
	backups, err := other.List(ctx)
	f.must(err)
	made, previous := backups[0], backups[1]
	if made.Controller != "csm2" || made.Verified.IsZero() || !strings.Contains(string(job.Result), made.ID) {
		t.Errorf("the new backup: %+v; the job's result: %s", made, job.Result)
	}
	if previous.ID != lost.ID || previous.State != backup.Failed || !strings.Contains(previous.Problem, made.ID) {
		t.Errorf("the interrupted backup: %+v", previous)
	}
}
