package backup

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/schedule"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	// look is how often the schedule is checked. again is the delay before a failed backup is retried.
	look  = 10 * time.Second
	again = 10 * time.Minute
	// lost is the age at which a backup that is still listed as running is assumed dead.
	lost = 6 * time.Hour

	scheduler = "backup-schedule"
)

// Run makes scheduled backups while this controller is the leader. It returns when ctx is done.
func (b *Backups) Run(ctx context.Context) error {
	defer b.stop()
	tick := b.clock.NewTicker(look)
	defer tick.Stop()
	for {
		b.settle(ctx)
		if b.leads() {
			b.onSchedule(ctx)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.Chan():
		}
	}
}

func (b *Backups) onSchedule(ctx context.Context) {
	t, err := b.Target(ctx)
	if err != nil || !t.Enabled() {
		return
	}
	// The records usually decide, which saves a request to the store.
	recorded, err := b.Records(ctx)
	if err != nil || !due(recorded, t.Every, b.clock.Now()) {
		return
	}
	if t.Fixed { // the files of a destination that was chosen again are not verified, so they do not count
		if all, err := b.List(ctx); err != nil || !due(all, t.Every, b.clock.Now()) {
			return
		}
	}
	reason := "every " + t.Every.String()
	if len(recorded) > 0 && recorded[0].LacksKeys() {
		reason = "there is a new CA key"
	} else if len(recorded) > 0 && recorded[0].precedesRecord {
		reason = "the record of ended access has begun"
	} else if t.Every == 0 {
		reason = "the keys have changed"
	}
	if _, err := b.begin(ctx, scheduler, reason, true); err != nil {
		b.logger.Warn("failed to start a scheduled backup", "error", err)
	}
}

// due reports whether a scheduled backup should start: the last good one is old enough, none is running, and none
// failed recently. Manual backups count too, because only the age of the newest one matters.
//
// A backup for replaced keys, without all CA keys or dated in the future does not count. Without a schedule, only an outdated
// backup makes another one due.
func due(all []Backup, every time.Duration, now time.Time) bool {
	ready := slices.DeleteFunc(slices.Clone(all), func(k Backup) bool { return k.State != Ready })
	if every == 0 && (len(ready) == 0 || slices.ContainsFunc(ready, func(k Backup) bool { return !k.outdated(now) })) {
		return false
	}
	pause := map[string]time.Duration{Running: lost, Ready: every, Failed: min(again, cmp.Or(every, again))}
	return !slices.ContainsFunc(all, func(k Backup) bool {
		replaced := k.State != Running && (k.outdated(now) || k.OldControllerKey)
		return !replaced && !k.isAfter(now) && schedule.Interval(pause[k.ShownState()]).Next(k.Created).After(now)
	})
}

// settle marks as failed the backups that were running on this controller when it stopped.
func (b *Backups) settle(ctx context.Context) {
	// While the slot is taken, requests are refused as busy. So it is taken only if there is work.
	if len(b.listedAsRunning(ctx)) == 0 || !b.tryAcquire() {
		return
	}
	defer b.release()

	for _, k := range b.listedAsRunning(ctx) { // one may have finished meanwhile
		if err := b.abandon(ctx, k, scheduler, "the controller stopped while it was written"); err != nil {
			b.logger.Debug("failed to record an interrupted backup; trying again", "backup", k.ID, "error", err)
		}
	}
}

// listedAsRunning returns this controller's unfinished backups.
func (b *Backups) listedAsRunning(ctx context.Context) []Backup {
	all, err := state.Read(ctx, b.store, list)
	if err != nil {
		b.logger.Debug("failed to list the backups; trying again", "error", err)
	}
	return slices.DeleteFunc(all, func(k Backup) bool { return k.State != Running || k.Controller != b.Controller })
}

// abandon records a running backup as failed, and removes its partial file if this controller has it.
func (b *Backups) abandon(ctx context.Context, k Backup, actor, problem string) error {
	if t, err := b.RequireTarget(ctx); err == nil {
		t.dest.discard(k.ID)
	}
	cmd := k.command()
	cmd.State, cmd.Problem = Failed, problem
	return b.propose(ctx, cmd, actor, "interrupted")
}

// surplus returns the files to delete, oldest first. It spares the newest keep files, the newest verified one, and the
// newest that lacks no segment, because all backups of a long outage of the ledger's ring lack some.
func surplus(files []File, keep int, records []Backup) []File {
	if keep <= 0 || len(files) <= keep {
		return nil
	}
	byID := map[string]Backup{}
	for _, k := range records {
		byID[k.ID] = k
	}
	var verified, whole string
	for _, f := range files {
		if k := byID[f.Header.ID]; k.Usable() {
			if verified = k.ID; k.Problem == "" {
				whole = k.ID
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(files[:len(files)-keep]), func(f File) bool {
		return f.Header.ID == verified || f.Header.ID == whole
	})
}

// prunableFiles returns the files that backup.keep applies to. A held system spares all files from before its restore,
// because the review may show that another of them must be restored.
func (b *Backups) prunableFiles(ctx context.Context, t Target) ([]File, error) {
	restore, err := state.Read(ctx, b.store, restored.Read)
	if err != nil {
		return nil, err
	}
	files, err := t.dest.files(ctx)
	return slices.DeleteFunc(files, func(f File) bool { return restore.Held && f.Header.Index < restore.Index }), err
}

func (b *Backups) prune(ctx context.Context, t Target, actor string) {
	if !b.store.MayPrune() { // the dates of the files may be wrong
		return
	}

	files, err := b.prunableFiles(ctx, t)
	if err != nil {
		b.logger.Warn("failed to remove old backups", "error", err)
		return
	}
	all, err := state.Read(ctx, b.store, list)
	if err != nil {
		b.logger.Warn("failed to remove old backups", "error", err)
		return
	}
	locked := 0
	for _, f := range surplus(extrasFirst(files, all, t.Every), t.Keep, all) {
		if f.Lock.Active(time.Now()) { // it stays listed, with its lock
			locked++
			continue
		}
		if err := t.dest.remove(ctx, f); err != nil {
			b.logger.Warn("failed to remove an old backup", "file", f.Path, "error", err)
			continue
		}
		if _, err := b.log.Propose(ctx,
			state.Proposal{Command: &clusterv1.ForgetBackup{Id: f.Header.ID}, Actor: actor,
				Reason: "older than those to keep"}); err != nil {
			b.logger.Warn("removed an old backup, but failed to record that", "backup", f.Header.ID, "error", err)
		}
	}
	if locked > 0 {
		b.logger.Info("object lock keeps more backups than backup.keep", "keep", t.Keep, "more", locked)
	}
}
