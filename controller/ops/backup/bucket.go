package backup

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// describeAgain is how long a listing reuses a backup's header and lock. Others can change a lock.
	describeAgain = time.Hour
	// parallelReads is how many headers a listing reads at a time.
	parallelReads = 8
)

// bucket is a destination in an S3 store. A backup is first written to spool, so that a slow store does not keep the
// state pinned, and a cut upload can be repeated.
type bucket struct {
	store         *s3.Bucket
	access        s3.Config
	system, spool string
	logger        *slog.Logger

	mu    sync.Mutex
	known map[string]described
}

// described is a file and when its header and lock were read. The header is empty if the file is no backup.
type described struct {
	File
	at time.Time
}

func (d *bucket) location(id string) string { return d.store.Location(id + Extension) }
func (d *bucket) discard(string)            { os.RemoveAll(d.spool) }

func (d *bucket) check(ctx context.Context) error { return d.store.Check(ctx) }

func (d *bucket) stage(ctx context.Context, now time.Time) (string, error) {
	if err := d.store.Check(ctx); err != nil {
		return "", err
	}
	if err := d.store.AbortUploads(ctx, now.Add(-lost)); err != nil {
		d.logger.Warn("failed to remove the parts of interrupted uploads", "error", err)
	}
	if err := errors.Join(os.RemoveAll(d.spool), os.Mkdir(d.spool, 0o700)); err != nil {
		return "", cannotWrite(d.spool, err)
	}
	return d.spool, nil
}

func (d *bucket) publish(ctx context.Context, w Written) error {
	name := w.Header.ID + Extension
	if _, err := d.store.Find(ctx, name); err == nil {
		return cannotWrite(d.store.Location(""), os.ErrExist)
	} else if !fault.Is(err, fault.NotFound) {
		return err
	}
	local, err := os.Open(w.Path)
	if err != nil {
		return unreadable(w.Path, err)
	}
	defer local.Close()
	return d.store.Put(ctx, name, local, w.Size)
}

func (d *bucket) remove(ctx context.Context, f File) error { return d.store.Remove(ctx, f.stored) }

// files includes backups that a delete marker hides, because a lock exists to keep exactly those.
func (d *bucket) files(ctx context.Context) ([]File, error) {
	stored, err := d.store.List(ctx)
	if err == nil {
		err = d.refresh(ctx, stored)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	var out []File
	for _, f := range d.known {
		out = append(out, f.File)
	}
	slices.SortFunc(out, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	return ofSystem(out, d.system), err
}

// refresh makes known equal to a listing. What it has read before an error is kept for the next call.
func (d *bucket) refresh(ctx context.Context, stored []s3.File) error {
	var unread []s3.File
	current := map[string]described{}
	d.mu.Lock()
	for _, s := range stored {
		if !strings.HasSuffix(s.Name, Extension) || len(s.Versions) == 0 {
			continue
		}
		f, ok := d.known[s.Name]
		if ok = ok && f.stored.Versions[0].Same(s.Versions[0]); ok {
			f.stored = s
			current[s.Name] = f
		}
		if !ok || time.Since(f.at) > describeAgain {
			unread = append(unread, s)
		}
	}
	d.known = current
	d.mu.Unlock()

	reads, ctx := panics.WithContext(ctx)
	reads.SetLimit(parallelReads)
	for _, s := range unread {
		reads.Go(func() error { return d.describe(ctx, s) })
	}
	return reads.Wait()
}

func (d *bucket) describe(ctx context.Context, s s3.File) (err error) {
	f := File{Path: d.store.Location(s.Name), access: d.access, bucket: d.store, stored: s, modified: s.Versions[0].Modified}
	if f.Header, f.Size, err = f.Inspect(ctx, false); err == nil {
		f.Lock, err = d.store.Retention(ctx, s.Versions[0])
	}
	switch {
	case fault.Is(err, fault.NotFound): // removed meanwhile
		return nil
	case fault.HasReason(err, "backup-foreign"), fault.HasReason(err, "backup-broken"):
		f.Header = Header{}
	case err != nil:
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.known[s.Name] = described{f, time.Now()}
	return nil
}
