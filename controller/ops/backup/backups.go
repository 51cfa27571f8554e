package backup

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"filippo.io/age"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/inventory/archive"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Store is what backups need of the state machine.
type Store interface {
	View(ctx context.Context, fn func(ctx context.Context, q state.Querier) error) error
	Pin() (*state.Pinned, error)
	Applied() uint64
}

// Options configures the backups of one controller.
type Options struct {
	// Folder is where this controller writes backups; empty disables them on this controller.
	Folder string
	// Every is the interval between scheduled backups, which the leader makes; 0 disables the schedule.
	Every time.Duration
	// Keep is how many are kept in Folder; 0 keeps all.
	Keep int
	// Further lists recipients that can open backups, in addition to the controllers and the recovery share.
	Further []age.Recipient
	// Scratch is the folder for test restores. Its disk must have room for the state.
	Scratch    string
	Controller string
	SystemID   string
	Version    string
	Migrations []int
	// Jobs runs backups and verifications. It must have the kinds that JobKinds returns.
	Jobs *jobs.Jobs
	// Archive supplies the segments of a backup. It is nil if the state has no catalog.
	Archive *archive.Archive
}

// Backups makes, verifies and lists the backups of one controller.
type Backups struct {
	Options
	store  Store
	log    state.Log
	kek    *keyring.KEK
	who    func(ctx context.Context) ([]keyring.Recipient, error)
	leads  func() bool
	clock  clockwork.Clock
	logger *slog.Logger

	// slot holds a value while a backup or verification runs, so that there is only one at a time.
	slot chan struct{}
	// handover is what a request passes to the first attempt of its job, together with the slot.
	handover atomic.Pointer[prepared]
	life     context.Context
	stop     context.CancelFunc
}

// New returns a Backups. who returns the current recipients of the data key, and leads reports whether this controller
// is the leader.
func New(store Store, log state.Log, kek *keyring.KEK, who func(ctx context.Context) ([]keyring.Recipient, error), leads func() bool,
	clock clockwork.Clock, logger *slog.Logger, o Options) *Backups {
	b := &Backups{Options: o, store: store, log: log, kek: kek, who: who, leads: leads, clock: clock, logger: logger}
	b.slot = make(chan struct{}, 1)
	b.life, b.stop = context.WithCancel(context.Background())
	return b
}

// List returns the backups recorded in the state, newest first, followed by any unrecorded ones in this controller's
// folder. After a restore, those are newer than the state.
func (b *Backups) List(ctx context.Context) (out []Backup, err error) {
	err = b.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		out, err = list(ctx, q)
		return err
	})
	if err != nil || b.Folder == "" {
		return out, err
	}
	known := map[string]bool{}
	for _, k := range out {
		known[k.ID] = true
	}
	files, err := Files(b.Folder, b.SystemID)
	if err != nil {
		b.logger.Debug("failed to read the backup folder", "error", err)
		return out, nil
	}
	for _, f := range files {
		if !known[f.Header.ID] {
			out = append(out, found(f))
		}
	}
	return out, nil
}

func found(f File) Backup {
	return Backup{ID: f.Header.ID, State: Ready, Controller: f.Header.Controller, Location: f.Path, Index: f.Header.Index,
		Term: f.Header.Term,
		Size: f.Size, Version: f.Header.Version, Created: f.Header.Created, Problem: ""}
}

// Get returns a backup by its ID.
func (b *Backups) Get(ctx context.Context, id string) (Backup, error) {
	all, err := b.List(ctx)
	if err != nil {
		return Backup{}, err
	}
	for _, k := range all {
		if k.ID == id {
			return k, nil
		}
	}
	return Backup{}, noBackup(id)
}

// LastVerified returns when a backup was last verified, or zero if none was. It works on any controller.
func (b *Backups) LastVerified(ctx context.Context) (at time.Time, err error) {
	err = b.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		var ms int64
		if err := q.QueryRowContext(ctx, `SELECT coalesce(max(verified_ms), 0) FROM backups`).Scan(&ms); err != nil || ms == 0 {
			return err
		}
		at = time.UnixMilli(ms).UTC()
		return nil
	})
	return at, err
}

// here returns a backup and the path of its file, if this controller can read it.
func (b *Backups) here(ctx context.Context, id string) (Backup, string, error) {
	if err := resource.CheckID("backup", id); err != nil {
		return Backup{}, "", err
	}
	k, err := b.Get(ctx, id)
	if err != nil {
		return k, "", err
	}
	if k.State != Ready {
		return k, "", fault.New(fault.Refused, "backup-not-ready", "the backup %s is %s", id, k.State).
			Do("choose another one from `csm backup list`")
	}
	if b.Folder != "" {
		path := filepath.Join(b.Folder, id+Extension)
		if _, _, err := Inspect(path, false); err == nil {
			return k, path, nil
		}
	}
	return k, "", fault.New(fault.Unavailable, "backup-elsewhere", "%s cannot read the file of backup %s", b.Controller, id).
		Do("it was written by %s to %s: ask that controller with --server", k.Controller, k.Location)
}
