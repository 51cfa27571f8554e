package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// segmentHead precedes each of the Header.Segments files. Size is 0 for a segment that was lost, or is left to
// Header.Archive.
type segmentHead struct {
	ID   [archive.IDLength]byte
	Size uint32
}

// writeSegments goes on without a lost segment, because the keys in the state must be backed up regardless.
func writeSegments(out io.Writer, o Order) error {
	for _, s := range o.Segments {
		file, err := o.ReadSegment(s.ID)
		if err != nil && !fault.HasReason(err, archive.Unreadable) {
			return err
		}
		head := segmentHead{Size: uint32(len(file))}
		copy(head.ID[:], s.ID)
		if err := binary.Write(out, binary.BigEndian, head); err != nil {
			return err
		}
		if _, err := out.Write(file); err != nil {
			return err
		}
	}
	return nil
}

type segmentFunc func(ctx context.Context, id string, file []byte) error

// readSegments passes each segment to take, after checking it against its ID.
func (r *Reader) readSegments(ctx context.Context, take segmentFunc) (err error) {
	defer r.file.blame(&err)
	for range r.Header.Segments {
		var head segmentHead
		if err := binary.Read(r.state, binary.BigEndian, &head); err != nil || head.Size > archive.MaxSegment {
			return broken(r.path, errors.Join(err, errors.New("its archive cannot be read")))
		}
		id, file := string(head.ID[:]), make([]byte, head.Size)
		if len(file) == 0 {
			r.Lacks = append(r.Lacks, id)
			continue
		}
		if _, err := io.ReadFull(r.state, file); err != nil || archive.IDOf(file) != id {
			return broken(r.path, errors.Join(err, fmt.Errorf("archive segment %.32q is damaged", id)))
		}
		if err := errors.Join(take(ctx, id, file), ctx.Err()); err != nil {
			return r.wrap(err)
		}
	}
	return nil
}

func (r *Reader) store(ctx context.Context, id string, file []byte) error {
	if r.Archive == nil {
		return nil
	}
	return r.Archive.Put(ctx, id, file)
}

// FetchArchive reads the segments that the backup leaves to a bucket, and removes them from Lacks. Call it after Restore.
func (r *Reader) FetchArchive(ctx context.Context) error { return r.fetchSegments(ctx, r.store) }

func (r *Reader) fetchSegments(ctx context.Context, take segmentFunc) error {
	if r.Header.Archive == "" || len(r.Lacks) == 0 {
		return nil
	}
	b, err := s3.Open(r.access, r.Header.Archive, s3.Lock{})
	if err != nil {
		return err
	}
	store := archivebucket.Store{Bucket: b}
	r.Lacks = slices.DeleteFunc(r.Lacks, func(id string) bool {
		if err != nil {
			return false
		}
		file, failure := store.Fetch(ctx, id)
		if failure == nil {
			failure = take(ctx, id, file)
		}
		if !errors.Is(failure, archive.ErrMissing) {
			err = failure
		}
		return failure == nil
	})
	return err
}

// addSegments tells an order where its segments come from. A backup in a bucket leaves out each segment that the
// archive's bucket holds intact, and under a lock that is no weaker than the backup's own.
func (b *Backups) addSegments(ctx context.Context, o *Order, to *s3.Bucket) {
	copies := b.ArchiveBucket
	if to == nil || len(o.Segments) == 0 {
		copies = nil
	} else if copies != nil {
		o.Archive = copies.Bucket.Location("")
	}
	o.ReadSegment = func(id string) ([]byte, error) {
		file, err := b.Archive.File(ctx, id)
		if err != nil || copies == nil {
			return file, err
		}
		lock, err := copies.Ensure(ctx, id, file)
		if err != nil {
			b.logger.Warn("the archive's bucket failed, so the backup holds the remaining segments itself", "error", err)
			copies = nil
		} else if lock.Covers(to.Lock, time.Now().Add(lost)) { // the backup's lock begins with its upload
			return nil, nil
		}
		return file, nil
	}
}

func lacking(ids []string) string {
	return fmt.Sprintf("lacks %d archive segments of which no copy is in reach, such as %s", len(ids), ids[0])
}

// RestoreArchive copies the segments of which a store has no intact copy into it, and returns their IDs. Afterwards, Lacks
// lists those that neither has.
func (r *Reader) RestoreArchive(ctx context.Context, into archive.Store) (restored []string, err error) {
	intact := func(id string) bool {
		_, err := archive.ReadVerified(ctx, into, id)
		return err == nil
	}
	take := func(ctx context.Context, id string, file []byte) error {
		if intact(id) {
			return nil
		}
		restored = append(restored, id)
		return into.Put(ctx, id, file)
	}
	if err := r.readSegments(ctx, take); err != nil {
		return nil, err
	}
	r.Lacks = slices.DeleteFunc(r.Lacks, intact)
	err = r.fetchSegments(ctx, take)
	return restored, err
}

// RecoverSegments copies segments from the backups that this controller's key opens into a store, newest backup first.
func (b *Backups) RecoverSegments(ctx context.Context, ids []string, into archive.Store) error {
	t, err := b.Target(ctx)
	if err != nil || !t.Enabled() {
		return err
	}
	files, err := t.dest.files(ctx)
	wanted := slices.Clone(ids)
	take := func(ctx context.Context, id string, file []byte) error {
		i := slices.Index(wanted, id)
		if i < 0 {
			return nil
		}
		wanted = slices.Delete(wanted, i, i+1)
		return into.Put(ctx, id, file)
	}
	for _, f := range slices.Backward(files) {
		if len(wanted) == 0 || f.Header.Segments == 0 || ctx.Err() != nil || b.checkOpens(f) != nil {
			continue
		}
		r, openErr := f.Open(ctx, Key(b.kek))
		if openErr != nil {
			err = errors.Join(err, openErr)
			continue
		}
		readErr := r.readSegments(ctx, take)
		r.Lacks = slices.DeleteFunc(r.Lacks, func(id string) bool { return !slices.Contains(wanted, id) })
		err = errors.Join(err, readErr, r.fetchSegments(ctx, take), r.Close())
	}
	return err
}
