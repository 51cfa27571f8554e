package backup

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"filippo.io/age"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Store is what backups need of the state machine.
type Store interface {
	View(ctx context.Context, fn func(ctx context.Context, q state.Querier) error) error
	Pin() (*state.Pinned, error)
	Applied() uint64
	Now() time.Time
	TrimJournal(ctx context.Context, through uint64) error
	InForce(schema int) bool
	MayPrune() bool
}

// Options configures the backups of one controller.
type Options struct {
	// Folder or Bucket is what backup.to, To, names. With neither, the stored settings select one of Choices, and replace Every and Keep.
	To, Folder string
	Bucket     *s3.Bucket
	Choices    []Place
	// S3 reaches the bucket to which a backup leaves its segments.
	S3 s3.Config
	// Every is the interval between scheduled backups, which the leader makes; 0 disables the schedule.
	Every time.Duration
	// Keep is how many are kept; 0 keeps all.
	Keep int
	// Further lists recipients that can open backups, in addition to the controllers and the recovery share.
	Further []age.Recipient
	// Scratch is the folder for test restores, and for a backup before its upload. Its disk must have room for the state.
	Scratch    string
	Controller string
	SystemID   string
	Version    string
	Migrations []int
	// Jobs runs backups and verifications. It must have the kinds that JobKinds returns.
	Jobs *jobs.Jobs
	// Archive supplies the segments of a backup. It is nil if the state has no catalog.
	Archive *archive.Archive
	// ArchiveBucket is the archive's further copy, or nil.
	ArchiveBucket *archivebucket.Store
	// Omits returns the Description.Omits of a state. It may be nil.
	Omits func(context.Context, state.Querier) ([]string, error)
	// NewestKey is ReadNewestKey, or nil if the state has no CAs.
	NewestKey func(context.Context, state.Querier) (KeyChange, error)
	// KEKs tells when the recovery share was replaced. It may be nil.
	KEKs func(context.Context) ([]keyring.KEKStatus, error)
	// Keys seals the record of ended access. Only KeepRecord needs it.
	Keys DataKeys
	// Quorum is nil if there is no other controller.
	Quorum Quorum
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

	// fixed is the destination of backup.to, or nil. offered holds those of Choices.
	fixed   destination
	offered map[string]destination
	// slot holds a value while a backup or verification runs, so that there is only one at a time.
	slot chan struct{}
	// automatic is set if no request began the latest backup.
	automatic atomic.Bool
	// handover is what a request passes to the first attempt of its job, together with the slot.
	handover atomic.Pointer[prepared]
	// observed is the result of the last CheckFiles, by ID.
	observed atomic.Pointer[map[string]observation]
	probed   atomic.Pointer[folderProbe]
	life     context.Context
	stop     context.CancelFunc

	// fetching is held while a file is copied from another controller. prunedFor names the records that pruneCopies has seen.
	fetching  sync.Mutex
	prunedFor string
	recorder  recorder
	// recordedMs is the time up to which the record of ended access is written.
	recordedMs                 atomic.Int64
	recordProblem, copyProblem atomic.Pointer[fault.Error]
}

// New returns a Backups. who returns the current recipients of the data key, and leads reports whether this controller
// is the leader.
func New(store Store, log state.Log, kek *keyring.KEK, who func(ctx context.Context) ([]keyring.Recipient, error), leads func() bool,
	clock clockwork.Clock, logger *slog.Logger, o Options) *Backups {
	b := &Backups{Options: o, store: store, log: log, kek: kek, who: who, leads: leads, clock: clock, logger: logger}
	b.slot = make(chan struct{}, 1)
	b.observed.Store(&map[string]observation{})
	b.life, b.stop = context.WithCancel(context.Background())
	b.fixed, b.offered = b.newDestination(Place{Folder: o.Folder, Bucket: o.Bucket}), map[string]destination{}
	for _, p := range o.Choices {
		b.offered[p.To] = b.newDestination(p)
	}
	return b
}

// Records returns the backups recorded in the state, newest first. It reads no file.
func (b *Backups) Records(ctx context.Context) ([]Backup, error) {
	holders, err := b.who(ctx)
	if err != nil {
		return nil, err
	}
	replaced, err := b.shareReplaceTime(ctx)
	if err != nil {
		return nil, err
	}
	records, err := state.Read(ctx, b.store, func(ctx context.Context, q state.Querier) ([]Backup, error) {
		shared, err := readDescriptions(ctx, q)
		if err != nil {
			return nil, err
		}
		journalStart, _, err := state.JournalStart(ctx, q)
		if err != nil {
			return nil, err
		}
		all, err := list(ctx, q)
		for i, k := range all {
			all[i].IsMisdated, all[i].precedesRecord = k.isAfter(b.clock.Now()), k.State == Ready && k.Index < journalStart
			d, known := shared[k.ID]
			if !known {
				d = (*b.observed.Load())[k.ID].file.Header.Description
			}
			if all[i].compareKeys(d, holders); len(d.Keys) == 0 { // only its writer has read the file
				all[i].OldShare = k.State != Running && k.Created.Before(replaced)
			}
		}
		return all, err
	})
	if err != nil {
		return nil, err
	}
	return records, b.markMissingKeys(ctx, records)
}

// listTimeout keeps the list of backups available while the store is not.
const listTimeout = 5 * time.Second

// List returns the backups recorded in the state, newest first, followed by any unrecorded ones in this controller's
// destination. After a restore, those are newer than the state.
func (b *Backups) List(ctx context.Context) ([]Backup, error) {
	out, err := b.Records(ctx)
	if err != nil {
		return nil, err
	}
	t, err := b.Target(ctx)
	if err != nil || !t.Enabled() {
		return out, err
	}
	holders, err := b.who(ctx)
	if err != nil {
		return nil, err
	}
	listing, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	files, err := t.dest.files(listing)
	if err != nil {
		b.logger.Debug("failed to list the backup files", "error", err)
	}
	position := map[string]int{}
	for i, k := range out {
		position[k.ID] = i
	}
	for _, f := range files {
		i, recorded := position[f.Header.ID]
		if !recorded {
			i, out = len(out), append(out, b.found(f))
		}
		out[i].Lock = f.Lock
		out[i].compareKeys(f.Header.Description, holders)
	}
	return out, b.markMissingKeys(ctx, out[len(position):])
}

// found describes a file that has no record.
func (b *Backups) found(f File) Backup {
	k := Backup{ID: f.Header.ID, State: Ready, Controller: f.Header.Controller, Location: f.Path, Index: f.Header.Index,
		Term: f.Header.Term, Size: f.Size, Version: f.Header.Version, Created: f.Header.Created}
	k.IsMisdated = k.isAfter(b.clock.Now())

	if err := f.Header.readable(b.Migrations); err != nil {
		k.State, k.Problem = Failed, fault.From(err).Message
	} else if defect := (*b.observed.Load())[k.ID].defect; defect != "" {
		k.State, k.Problem = Failed, older.BackupLost+defect
	}
	return k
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

// LastCreated returns when the newest usable backup was made, or zero if there is none. A restore loses all later changes.
func (b *Backups) LastCreated(ctx context.Context) (time.Time, error) {
	k, err := b.NewestUsable(ctx)
	return k.Created, err
}

// NewestUsable returns the newest backup that is verified and intact, or the zero Backup. It works on any controller.
func (b *Backups) NewestUsable(ctx context.Context) (Backup, error) {
	all, err := state.Read(ctx, b.store, list)
	if i := slices.IndexFunc(all, Backup.Usable); i >= 0 {
		err = b.markMissingKeys(ctx, all)
		return all[i], err
	}
	return Backup{}, err
}

// Open opens a ready backup with this controller's key.
func (b *Backups) Open(ctx context.Context, id string) (*Reader, error) {
	_, f, err := b.here(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := b.checkOpens(f); err != nil {
		return nil, err
	}
	return f.Open(ctx, Key(b.kek))
}

// checkOpens keeps a replaced key from being reported as a defect of the backup.
func (b *Backups) checkOpens(f File) error {
	keys := slices.Collect(maps.Values(f.Header.Keys))
	if len(keys) == 0 || b.kek.Sealed() || slices.ContainsFunc(keys, b.kek.Opens) {
		return nil
	}
	return fault.New(fault.Refused, "backup-needs-share", "backup %s is older than the key of %s", f.Header.ID, b.Controller).
		Do("verify it with `csm-controller backup inspect %s --recovery-share FILE`, or run `csm backup create`", f.Path)
}

// here returns a backup and its file, if this controller can read it.
func (b *Backups) here(ctx context.Context, id string) (Backup, File, error) {
	if err := resource.CheckID("backup", id); err != nil {
		return Backup{}, File{}, err
	}
	k, err := b.Get(ctx, id)
	if err != nil {
		return k, File{}, err
	}
	if k.Lost() {
		return k, File{}, fault.New(fault.NotFound, "backup-gone", "backup %s is lost: %s", id, k.Problem).
			Do("put an intact copy there and wait a minute, or run `csm backup create`")
	}
	if k.State != Ready {
		return k, File{}, fault.New(fault.Refused, "backup-not-ready", "the backup %s is %s", id, k.State).
			Do("choose another one from `csm backup list`")
	}
	t, err := b.Target(ctx)
	if err != nil {
		return k, File{}, err
	}
	if t.Enabled() {
		files, err := t.dest.files(ctx)
		if err != nil && t.Bucket() != nil {
			return k, File{}, err
		}
		if i := slices.IndexFunc(files, func(f File) bool { return f.Header.ID == id }); i >= 0 {
			return k, files[i], nil
		}
		if (t.Bucket() != nil || k.Controller == b.Controller) && k.Location == t.dest.location(id) {
			return k, File{}, fault.New(fault.NotFound, "backup-gone", "%s was deleted or is no longer a backup", k.Location).
				Do("check the mount or the bucket's lifecycle rules, and what else writes there; then run `csm backup create`")
		}
	}
	return k, File{}, fault.New(fault.Unavailable, "backup-elsewhere", "%s cannot read the file of backup %s", b.Controller, id).
		Do("it was written by %s to %s: ask that controller with --server", k.Controller, k.Location)
}
