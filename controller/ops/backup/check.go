package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// CheckEvery is the pause between two calls of CheckFiles.
	CheckEvery = 20 * time.Second
	// A file is read whole after a start, when it changes, and then daily if it is the newest, or else weekly.
	rereadNewest = 24 * time.Hour
	rereadOthers = 7 * 24 * time.Hour
	// readsPerCheck spreads the reading after a start.
	readsPerCheck = 4
	checkTimeout  = time.Hour
)

// Lost reports whether the backup was written, and its file was later found missing or damaged.
func (k Backup) Lost() bool { return k.State == Failed && older.ParseBackupProblem(k.Problem).Lost }

// Usable reports whether the backup passed its last verification, and its file the last check.
func (k Backup) Usable() bool {
	return k.State != Failed && !k.Verified.IsZero() && !older.ParseBackupProblem(k.Problem).Unverified
}

// ShownState is the state that users see. A backup that has failed its verification is not ready for them.
func (k Backup) ShownState() string {
	if k.State == Ready && older.ParseBackupProblem(k.Problem).Unverified {
		return Failed
	}
	return k.State
}

// observation is what this controller last saw of a backup's file.
type observation struct {
	// file is the zero File if it was missing.
	file File
	// read is when it was last read whole. defect is empty if it was intact.
	read   time.Time
	defect string
	// isDamaged means that another copy should replace whatever has the file's name.
	isDamaged bool
}

// CheckFiles copies the files that this controller's folder lacks, and compares the records with the files. It marks a backup as
// failed while its file is missing or damaged. Every controller reads its own copies, but only one decides about a backup; see
// judges. It must not be called concurrently.
func (b *Backups) CheckFiles(ctx context.Context) error {
	t, err := b.Target(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	records, err := state.Read(ctx, b.store, list)
	if err != nil {
		return err
	}
	holders, err := b.who(ctx)
	if err != nil {
		return err
	}
	if !t.Enabled() {
		return b.recordOrphans(ctx, records, holders)
	}

	b.probeFolder(ctx, t)
	b.keepCopies(ctx, t, records)
	if t.Bucket() != nil && !b.leads() && !slices.ContainsFunc(records, func(k Backup) bool { return b.judges(t, k, holders) }) {
		return nil
	}
	files, err := t.dest.files(ctx)
	if err != nil && t.Bucket() != nil { // an outage says nothing about the files, and has a condition of its own
		return nil
	}
	shared, err := state.Read(ctx, b.store, readDescriptions)
	if err != nil {
		return err
	}

	observed, err := b.observe(ctx, t, records, files)
	failures := []error{err}
	for _, k := range records {
		o := observed[k.ID]
		if !b.judges(t, k, holders) || o.defect == "" && o.read.IsZero() {
			continue
		}
		failures = append(failures, b.recordDefect(ctx, k.ID, o.defect))
		if _, known := shared[k.ID]; !known && o.defect == "" {
			failures = append(failures, b.shareDescription(ctx, o.file.Header))
		}
	}
	return errors.Join(failures...)
}

// judges reports whether this controller's file decides about a backup. That is the writer's, because other controllers
// may have no copy. It is the leader's in a bucket, and after the writer has left.
func (b *Backups) judges(t Target, k Backup, holders []keyring.Recipient) bool {
	switch {
	case !k.hasFile():
		return false
	case hasLeft(k.Controller, holders), t.Bucket() != nil && k.Location == t.dest.location(k.ID):
		return b.leads()
	}
	return k.Controller == b.Controller
}

// hasFile reports whether the backup was written completely.
func (k Backup) hasFile() bool { return k.State == Ready || k.Lost() }

func hasLeft(controller string, holders []keyring.Recipient) bool {
	return !slices.ContainsFunc(holders, func(h keyring.Recipient) bool { return h.Name == controller })
}

// recordOrphans is for a leader without a destination, which cannot have a copy of what a removed controller wrote.
func (b *Backups) recordOrphans(ctx context.Context, records []Backup, holders []keyring.Recipient) (err error) {
	for _, k := range records {
		if k.State == Ready && b.leads() && hasLeft(k.Controller, holders) && !s3.IsLocation(k.Location) {
			err = errors.Join(err, b.recordDefect(ctx, k.ID, "was on "+k.Controller+", which has been removed"))
		}
	}
	return err
}

// observe looks at the file of each record, and at the files without one. It returns and stores the result.
func (b *Backups) observe(ctx context.Context, t Target, records []Backup, files []File) (map[string]observation, error) {
	var ids []string
	for _, k := range records {
		if k.hasFile() {
			ids = append(ids, k.ID)
		}
	}
	byID := map[string]File{}
	for _, f := range slices.Backward(files) {
		if byID[f.Header.ID] = f; !slices.ContainsFunc(records, func(k Backup) bool { return k.ID == f.Header.ID }) {
			ids = append(ids, f.Header.ID)
		}
	}

	before, now, reads := *b.observed.Load(), map[string]observation{}, 0
	var failures []error
	for i, id := range ids {
		o, seen := before[id]
		f, present := byID[id]
		if changed := f.Size != o.file.Size || !f.modified.Equal(o.file.modified); changed || !seen {
			o = observation{file: f}
		} else if !present { // twice in a row, because pruning removes the file before the record
			o.defect, o.isDamaged = "is missing or unreadable at "+t.dest.location(id), true
		}
		if age := b.clock.Since(o.read).Abs(); present && reads < readsPerCheck && (age > rereadOthers || i == 0 && age > rereadNewest) {
			reads++
			failures = append(failures, o.readWhole(ctx, b.clock.Now()))
		}
		now[id] = o
	}
	b.observed.Store(&now)
	return now, errors.Join(failures...)
}

// readWhole verifies the file's checksum. That needs no key, so it also works after the keys were replaced.
func (o *observation) readWhole(ctx context.Context, now time.Time) error {
	switch _, _, err := o.file.Inspect(ctx, true); {
	case err == nil:
		o.read, o.defect, o.isDamaged = now, "", false
	case fault.HasReason(err, "backup-broken"), fault.HasReason(err, "backup-foreign"):
		o.read, o.defect, o.isDamaged = now, "is damaged at "+o.file.Path, true
	case fault.HasReason(err, "backup-unreadable"): // the next check tries again
		o.defect = "is unreadable at " + o.file.Path
	case !fault.Is(err, fault.NotFound):
		return err
	}
	return nil
}

// recordDefect reads the record again, because it may have changed while the file was read.
func (b *Backups) recordDefect(ctx context.Context, id, defect string) error {
	k, err := state.Read(ctx, b.store, func(ctx context.Context, q state.Querier) (Backup, error) { return get(ctx, q, id) })
	if fault.Is(err, fault.NotFound) {
		return nil
	}
	if err != nil || k.Lost() == (defect != "") {
		return err
	}
	cmd := k.command()
	if defect == "" {
		cmd.State = Ready
		cmd.Problem = older.ParseBackupProblem(k.Problem).Earlier
		return b.propose(ctx, cmd, scheduler, "its file is back")
	}
	b.logger.Error("a backup is lost", "backup", id, "problem", older.BackupLost+defect)
	cmd.State = Failed
	cmd.Problem = clip.Bytes(strings.TrimSuffix(older.BackupLost+defect+older.BackupEarlier+k.Problem, older.BackupEarlier), maxProblem)
	return b.propose(ctx, cmd, scheduler, "its file is lost")
}
