package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/clip"
	"github.com/cassandra-security-manager/csm/shared/fault"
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

// observation is what this controller last saw of a backup's file.
type observation struct {
	// file is the zero File if it was missing.
	file File
	// read is when it was last read whole. defect is empty if it was intact.
	read   time.Time
	defect string
}

// CheckFiles compares the records with the files. It marks a backup as failed while its file is missing or damaged.
// Folders may be local, so a backup is checked by its writer. The leader checks those in a bucket, and those whose writer
// has left. It must not be called concurrently.
func (b *Backups) CheckFiles(ctx context.Context) error {
	t, err := b.Target(ctx)
	if err != nil || !t.Enabled() {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	b.probeFolder(ctx, t)
	records, err := b.recordsToCheck(ctx, t)
	if err != nil || len(records) == 0 {
		return err
	}
	shared, err := state.Read(ctx, b.store, readDescriptions)
	if err != nil {
		return err
	}
	files, err := t.dest.files(ctx)
	if err != nil && t.Bucket() != nil { // an outage says nothing about the files, and has a condition of its own
		return nil
	}
	byID := map[string]File{}
	for _, f := range files {
		byID[f.Header.ID] = f
	}
	before, now, reads := *b.observed.Load(), map[string]observation{}, 0
	defer b.observed.Store(&now)
	var failures []error
	for i, k := range records {
		o, seen := before[k.ID]
		f, present := byID[k.ID]
		if changed := f.Size != o.file.Size || !f.modified.Equal(o.file.modified); changed || !seen {
			o = observation{file: f}
		} else if !present { // twice in a row, because pruning removes the file before the record
			o.defect = "is missing or unreadable at " + t.dest.location(k.ID)
		}
		if age := b.clock.Since(o.read); present && reads < readsPerCheck && (age > rereadOthers || i == 0 && age > rereadNewest) {
			reads++
			failures = append(failures, o.readWhole(ctx, b.clock.Now()))
		}
		if now[k.ID] = o; o.defect != "" || !o.read.IsZero() {
			failures = append(failures, b.recordDefect(ctx, k.ID, o.defect))
		}
		if _, known := shared[k.ID]; !known && o.defect == "" && !o.read.IsZero() {
			failures = append(failures, b.shareDescription(ctx, f.Header))
		}
	}
	return errors.Join(failures...)
}

func (b *Backups) recordsToCheck(ctx context.Context, t Target) ([]Backup, error) {
	holders, err := b.who(ctx)
	if err != nil {
		return nil, err
	}
	all, err := state.Read(ctx, b.store, list)
	return slices.DeleteFunc(all, func(k Backup) bool {
		mine := k.Controller == b.Controller
		left := !slices.ContainsFunc(holders, func(h keyring.Recipient) bool { return h.Name == k.Controller })
		if left || t.Bucket() != nil && k.Location == t.dest.location(k.ID) {
			mine = b.leads()
		}
		return !mine || k.State != Ready && !k.Lost()
	}), err
}

// readWhole verifies the file's checksum. That needs no key, so it also works after the keys were replaced.
func (o *observation) readWhole(ctx context.Context, now time.Time) error {
	switch _, _, err := o.file.Inspect(ctx, true); {
	case err == nil:
		o.read, o.defect = now, ""
	case fault.HasReason(err, "backup-broken"), fault.HasReason(err, "backup-foreign"):
		o.read, o.defect = now, "is damaged at "+o.file.Path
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
