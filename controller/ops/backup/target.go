package backup

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Target is where and when a controller writes backups now.
type Target struct {
	// To is the destination as users write it. It is also set if this controller does not offer it.
	To    string
	Every time.Duration
	Keep  int
	// Fixed means that controller.yaml decides. Otherwise Revision is that of the stored settings, or 0 without any.
	Fixed    bool
	Revision uint64

	dest destination
}

// Enabled reports whether the controller has a destination.
func (t Target) Enabled() bool { return t.dest != nil }

// Bucket returns nil unless the destination is a bucket.
func (t Target) Bucket() *s3.Bucket {
	if d, ok := t.dest.(*bucket); ok {
		return d.store
	}
	return nil
}

// destination returns the place for reading.
func (p Place) destination(system string) destination {
	if p.Bucket != nil {
		return &bucket{store: p.Bucket, system: system}
	}
	return folder{path: p.Folder, system: system}
}

func (b *Backups) newDestination(p Place) destination {
	switch {
	case p.Bucket != nil:
		return &bucket{store: p.Bucket, access: b.S3, system: b.SystemID, spool: filepath.Join(b.Scratch, "backup-upload"), logger: b.logger}
	case p.Folder != "":
		return folder{path: p.Folder, system: b.SystemID, access: b.S3}
	}
	return nil
}

// Target returns what controller.yaml says if that names a destination, and otherwise the stored settings.
func (b *Backups) Target(ctx context.Context) (Target, error) {
	if b.fixed != nil {
		return Target{To: b.To, Every: b.Every, Keep: b.Keep, Fixed: true, dest: b.fixed}, nil
	}
	t, err := state.Read(ctx, b.store, readSettings)
	if t.dest = b.offered[t.To]; t.Revision == 0 {
		t.Every, t.Keep = defaultEvery, b.Keep
	}
	return t, err
}

// CurrentBucket returns the bucket of Target, or nil.
func (b *Backups) CurrentBucket(ctx context.Context) *s3.Bucket {
	t, _ := b.Target(ctx) // an unreadable state has a condition of its own
	return t.Bucket()
}

// RequireTarget is Target, with a fault unless that is enabled.
func (b *Backups) RequireTarget(ctx context.Context) (Target, error) {
	t, err := b.Target(ctx)
	if err != nil || t.Enabled() {
		return t, err
	}
	return t, fault.New(fault.Refused, "no-backup-folder", "%s has no folder or bucket for backups", b.Controller).
		Do("%s", b.SetupRemedy(t))
}

// SetupCommand returns the command that enables a target, or nil if controller.yaml offers none.
func (b *Backups) SetupCommand() *health.RemedyCommand {
	if len(b.Choices) == 0 {
		return nil
	}
	return health.SetUpBackups.Command("system", "csm backup settings --to "+b.Choices[0].To)
}

// SetupRemedy says how to enable a target.
func (b *Backups) SetupRemedy(t Target) string {
	command := b.SetupCommand()
	if command == nil {
		return "set `backup: {to: \"file:///…\", every: 6h, keep: 30}` in controller.yaml on each controller and restart it"
	}
	remedy := "run `" + command.Line + "`"
	if t.To != "" {
		return "add " + t.To + " to backup.destinations of " + b.Controller + " and restart it, or " + remedy
	}
	return remedy
}

// probeEvery is how often a usable folder is probed. Each probe writes to its disk.
const probeEvery = 10 * time.Minute

type folderProbe struct {
	to  string
	at  time.Time
	err error
}

// probeFolder tries a chosen folder on this controller, because only one controller did when the settings were saved.
// Buckets have their own monitor.
func (b *Backups) probeFolder(ctx context.Context, t Target) {
	last := b.probed.Load()
	recent := last != nil && last.to == t.To && last.err == nil && b.clock.Since(last.at) < probeEvery
	if !recent && !t.Fixed && t.Bucket() == nil {
		b.probed.Store(&folderProbe{t.To, b.clock.Now(), t.dest.check(ctx)})
	}
}

// Obstacle returns why this controller cannot write to the destination that an administrator chose, or nil.
func (b *Backups) Obstacle(t Target) *fault.Error {
	if t.To != "" && !t.Enabled() {
		return fault.New(fault.Refused, "no-backup-folder", "its backup.destinations lacks %s", t.To).Do("%s", b.SetupRemedy(t))
	}
	if p := b.probed.Load(); p != nil && p.to == t.To && p.err != nil {
		return fault.From(p.err)
	}
	return nil
}

// Shortfall returns why this controller fails to record ended access or to copy a backup, or nil.
func (b *Backups) Shortfall() *fault.Error {
	return cmp.Or(b.recordProblem.Load(), b.copyProblem.Load())
}
