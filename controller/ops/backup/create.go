package backup

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// prepared is a backup that is recorded as running and whose state is pinned. For a verification it is empty.
type prepared struct {
	order  Order
	target Target
	record *clusterv1.RecordBackup
	pinned *state.Pinned
}

// Create starts a backup on this controller and returns it in state Running. The backup holds the state as it is when
// Create returns. Use Get to follow it.
func (b *Backups) Create(ctx context.Context, actor, reason string) (Backup, error) {
	return b.begin(ctx, actor, reason, false)
}

func (b *Backups) begin(ctx context.Context, actor, reason string, scheduled bool) (Backup, error) {
	if !b.tryAcquire() && (scheduled || !b.awaitAutomatic(ctx)) {
		return Backup{}, busy(b.Controller)
	}
	b.automatic.Store(scheduled)
	params := jobParams{Backup: b.nextID(), Scheduled: scheduled}
	p, err := b.prepare(ctx, params, actor, reason)
	if err != nil {
		b.release()
		return Backup{}, err
	}
	job, err := b.start(ctx, p, jobs.Request{Kind: createJob, Target: "system/backups", Title: "Back up the state",
		Params: params, Actor: actor, Reason: reason})
	if err != nil {
		return Backup{}, err
	}
	if err := job.Params(&params); err != nil { // a repeated request gets the backup of the first one
		return Backup{}, err
	}
	k, err := b.Get(ctx, params.Backup)
	k.Job = job.Name
	return k, err
}

func (b *Backups) nextID() string { return name(b.clock.Now(), b.store.Applied()) }

func (b *Backups) prepare(ctx context.Context, params jobParams, actor, reason string) (*prepared, error) {
	t, err := b.RequireTarget(ctx)
	if err != nil {
		return nil, err
	}
	holders, err := b.who(ctx)
	if err != nil {
		return nil, err
	}
	p := &prepared{
		target: t,
		order: Order{ID: params.Backup, Controller: b.Controller, Version: b.Version, Holders: holders,
			Further: b.Further, Now: b.clock.Now()},
		record: &clusterv1.RecordBackup{Id: params.Backup, State: Running, Controller: b.Controller, Version: b.Version,
			Scheduled: params.Scheduled, Location: t.dest.location(params.Backup)},
	}
	// Propose before pinning the state. This controller may be a follower, and the write ensures that it has applied
	// everything that was acknowledged earlier.
	if err := b.propose(ctx, p.record, actor, reason); err != nil {
		return nil, err
	}
	if p.pinned, err = b.store.Pin(); err != nil {
		return nil, err
	}
	p.record.Index, p.record.Term = p.pinned.Info().Applied, p.pinned.Info().AppliedTerm
	return p, nil
}

// write writes a prepared backup and records the result.
func (b *Backups) write(ctx context.Context, run *jobs.Run, p *prepared) error {
	defer p.pinned.Release()
	defer p.target.dest.discard(p.order.ID)
	began := b.clock.Now()
	w, err := b.writeFile(ctx, run, p)
	p.pinned.Release() // the rest may wait for a store or a leader
	if err == nil {
		run.Report(writeShare, 100, "storing "+p.order.ID)
		err = p.target.dest.publish(ctx, w)
	}
	if err == nil && p.target.Bucket() == nil {
		b.spread(ctx, w)
	}
	if err != nil {
		p.record.State, p.record.Problem = Failed, clip.Bytes(err.Error(), maxProblem)
		if cause := context.Cause(ctx); cause != nil {
			p.record.Problem = clip.Bytes("stopped: "+cause.Error(), maxProblem)
		}
		b.logger.Error("the backup failed", "backup", p.record.Id, "error", err)
	} else {
		p.record.State, p.record.Size, p.record.Sha256 = Ready, w.Size, w.SHA256[:]
		b.logger.Info("backup written", "backup", p.record.Id, "bytes", w.Size, "took", b.clock.Since(began))
	}
	return errors.Join(err, b.recordResult(p.record, run.Actor))
}

func (b *Backups) writeFile(ctx context.Context, run *jobs.Run, p *prepared) (w Written, err error) {
	if p.order.Folder, err = p.target.dest.stage(ctx, p.order.Now); err != nil {
		return w, err
	}
	run.Report(0, 100, "copying the state")
	size, err := state.Read(ctx, b.store, func(ctx context.Context, q state.Querier) (n int64, err error) {
		err = q.QueryRowContext(ctx, `SELECT page_count * page_size FROM pragma_page_count, pragma_page_size`).Scan(&n)
		return n, err
	})
	if err != nil {
		return Written{}, err
	}
	if b.Omits != nil {
		if p.order.Omits, err = b.Omits(ctx, p.pinned.Querier()); err != nil {
			return Written{}, err
		}
	}
	if b.Archive != nil {
		if p.order.Segments, err = archive.Segments(ctx, p.pinned.Querier(), archive.Query{}); err != nil {
			return Written{}, err
		}
		b.addSegments(ctx, &p.order, p.target.Bucket())
	}
	for _, s := range p.order.Segments {
		size += s.Size
	}
	p.order.Progress = func(written int64) error {
		run.Report(min(written*writeShare/max(size, 1), writeShare), 100, "writing "+p.order.ID)
		return ctx.Err()
	}
	return Write(p.pinned, p.order)
}

// progressWriter reports the number of bytes written so far, and fails if the report does.
type progressWriter struct {
	to      io.Writer
	written int64
	report  func(written int64) error
}

func (w *progressWriter) Write(b []byte) (int, error) {
	if err := w.report(w.written); err != nil {
		return 0, err
	}
	n, err := w.to.Write(b)
	w.written += int64(n)
	return n, err
}

// Verify starts verifying a backup on this controller and returns at once. Backup.Verified is updated on success.
func (b *Backups) Verify(ctx context.Context, id, actor string) (Backup, error) {
	k, file, err := b.here(ctx, id)
	if err := cmp.Or(err, b.checkOpens(file)); err != nil {
		return k, err
	}
	if !b.tryAcquire() {
		return k, busy(b.Controller)
	}
	job, err := b.start(ctx, &prepared{order: Order{ID: id}}, jobs.Request{Kind: verifyJob, Target: "system/backups/" + id,
		Title: "Verify backup " + id, Params: jobParams{Backup: id}, Actor: actor})
	k.Job = job.Name
	return k, err
}

// verify restores a backup as a test and records the result. A backup that fails keeps its state and gets a problem,
// so that it can be verified again; see Backup.ShownState.
func (b *Backups) verify(ctx context.Context, id, actor string) error {
	k, file, err := b.here(ctx, id)
	if k.State != Ready {
		return err
	}
	record, began := k.command(), b.clock.Now()
	if err := b.checkOpens(file); err != nil {
		if !k.Verified.IsZero() {
			return err
		}
		record.Problem = older.BackupUnverified + "the controller's key was replaced meanwhile; run `csm backup create` again"
		return errors.Join(err, b.recordResult(record, actor))
	}
	var report Report
	if err == nil {
		record.Location = file.Path
		report, err = file.Verify(ctx, b.Scratch, b.Migrations, Key(b.kek))
	}
	if err != nil {
		record.Problem = clip.Bytes(older.BackupUnverified+err.Error(), maxProblem)
		b.logger.Error("failed to verify a backup", "backup", id, "error", err)
	} else {
		record.Verified = true
		if err := b.shareDescription(ctx, file.Header); err != nil {
			b.logger.Warn("failed to record the description of a backup; will retry", "backup", id, "error", err)
		}
		b.logger.Info("backup verified", "backup", id, "took", b.clock.Since(began))
	}
	if record.Verified && len(report.Lacks) > 0 { // everything else can be restored, so the backup counts as verified
		record.Problem = lacking(report.Lacks)
		err = fault.New(fault.Partial, "backup-incomplete", "backup %s %s", id, record.Problem).Do("see `csm status`")
	}
	return errors.Join(err, b.recordResult(record, actor))
}

func (b *Backups) propose(ctx context.Context, cmd *clusterv1.RecordBackup, actor, reason string) error {
	_, err := b.log.Propose(ctx, state.Proposal{Command: cmd, Actor: actor, Reason: reason})
	return err
}

// recordResult waits up to two minutes for a leader, even if the job was cancelled.
func (b *Backups) recordResult(cmd *clusterv1.RecordBackup, actor string) error {
	p := state.Proposal{Command: cmd, Actor: actor, Reason: "backup " + cmd.State, Timeout: 2 * time.Minute}
	_, err := b.log.Propose(b.life, p)
	if err != nil {
		b.logger.Error("failed to record the result of a backup", "backup", cmd.Id, "state", cmd.State, "error", err)
	}
	return err
}

// maxProblem bounds the problem in the record of a backup, in bytes.
const maxProblem = 900
