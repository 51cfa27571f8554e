package archivebucket

import (
	"context"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Copier keeps a bucket in step with the catalog.
type Copier struct {
	Archive *archive.Archive
	Store   *Store
}

// listError is a failure to list the bucket.
type listError struct{ error }

func (e listError) Unwrap() error { return e.error }

// survey returns the readable segments of the catalog, their files, and the files that the catalog does not name. It
// reads the catalog first, because a file is written before its entry.
func (c Copier) survey(ctx context.Context) (readable map[string]s3.File, others []s3.File, err error) {
	catalog, err := c.Archive.List(ctx, archive.Query{Shredded: true})
	if err != nil {
		return nil, nil, err
	}
	files, err := c.Store.files(ctx)
	if err != nil {
		return nil, nil, listError{err}
	}
	readable = map[string]s3.File{}
	for _, s := range catalog {
		if !s.Shredded {
			readable[s.ID] = files[s.ID]
		}
		delete(files, s.ID)
	}
	for _, f := range files {
		others = append(others, f)
	}
	return readable, others, nil
}

// Copy uploads the segments of which the bucket has no intact copy: those from before it was configured, and those that
// were deleted or overwritten there. It downloads each other copy once, to compare it.
func (c Copier) Copy(ctx context.Context) error {
	readable, _, err := c.survey(ctx)
	if err != nil {
		return err
	}
	for id, f := range readable {
		if c.Store.isIntact(f) {
			continue
		}
		file, err := c.Archive.File(ctx, id)
		if err == nil {
			err = c.Store.Put(ctx, id, file)
		}
		if err != nil && !fault.HasReason(err, archive.Unreadable) { // the checker reports a lost segment
			return err
		}
	}
	return nil
}

// Purge deletes the files that Delete could only hide, once their lock has ended.
func (c Copier) Purge(ctx context.Context) error {
	_, others, err := c.survey(ctx)
	for _, f := range others {
		if !f.Hidden {
			continue
		}
		if err := c.Store.Bucket.Remove(ctx, f); err != nil && !fault.HasReason(err, s3.Locked) {
			return err
		}
	}
	return err
}

// strayAge exceeds the time for which a file waits for its entry in the catalog, or for its deletion.
const strayAge = 3 * time.Hour

var (
	archiveNotCopied = health.Define(health.Kind{Type: "archive-not-copied", Scope: health.System,
		Severity: health.Warning, Check: health.CheckControllers, OfRecords: true,
		Doc: "The bucket lacks segments of the archive."})
	archiveCopiesLocked = health.Define(health.Kind{Type: "archive-copies-locked", Scope: health.System,
		Severity: health.Info, Check: health.CheckControllers, OfRecords: true,
		Doc: "Object lock keeps deleted segments in the bucket."})
	archiveCopiesUnknown = health.Define(health.Kind{Type: "archive-copies-unknown", Scope: health.System,
		Severity: health.Info, Check: health.CheckControllers, OfRecords: true,
		Doc: "The bucket holds segments that are not in the catalog."})
)

// Diagnose reports how the bucket differs from the catalog.
func (c Copier) Diagnose(ctx context.Context) (out []health.Condition, err error) {
	readable, others, err := c.survey(ctx)
	if err != nil {
		if _, ofBucket := errors.AsType[listError](err); ofBucket && ctx.Err() == nil { // package s3api reports a store that fails
			err = nil
		}
		return nil, err
	}
	var missing, hidden, stray int
	for _, f := range readable {
		if _, exists := f.Current(); !exists {
			missing++
		}
	}
	for _, f := range others {
		if v, exists := f.Current(); exists && c.Archive.Clock.Since(v.Modified) > strayAge {
			stray++
		} else if f.Hidden && len(f.Versions) > 0 {
			hidden++
		}
	}
	add := func(n int, kind *health.Kind, what, remedy string) {
		if n > 0 {
			out = append(out, kind.On(archive.Retention{}.Name(), "%s %s: %d", c.Store.Bucket.Location(""), what, n).Do(remedy))
		}
	}
	add(missing, archiveNotCopied, "lacks segments of the archive",
		"the leader copies them each minute; if this lasts, its log says why")
	add(hidden, archiveCopiesLocked, "still holds deleted segments, which object lock kept",
		"the leader deletes each within an hour of the end of its lock")
	add(stray, archiveCopiesUnknown, "holds segments that are not in the catalog, and that retention does not delete",
		"backups from before a restore may need them; see docs/guides/backup.md")
	return out, nil
}
