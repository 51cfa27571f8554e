package backup

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/inventory/archive"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// segmentHead precedes each of the Header.Segments files. Size is 0 for a segment that was lost.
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

// readSegments passes each segment to take, after checking it against its ID.
func (r *Reader) readSegments(ctx context.Context, take func(id string, file []byte) error) error {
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
		if err := errors.Join(take(id, file), ctx.Err()); err != nil {
			return r.wrap(err)
		}
	}
	return nil
}

func (r *Reader) restoreSegments(ctx context.Context) error {
	return r.readSegments(ctx, func(id string, file []byte) error {
		if r.Archive == nil {
			return nil
		}
		return r.Archive.Put(ctx, id, file)
	})
}

func lacking(ids []string) string {
	return fmt.Sprintf("lacks %d archive segments that no controller supplied, such as %s", len(ids), ids[0])
}

// RecoverSegments copies segments from the backups in this controller's folder into a store, newest backup first.
func (b *Backups) RecoverSegments(ctx context.Context, ids []string, into archive.Store) error {
	if b.Folder == "" {
		return nil
	}
	files, err := Files(b.Folder, b.SystemID)
	wanted := slices.Clone(ids)
	for _, f := range slices.Backward(files) {
		if len(wanted) == 0 || f.Header.Segments == 0 || ctx.Err() != nil {
			continue
		}
		r, openErr := Open(f.Path, Key(b.kek))
		if openErr != nil {
			err = errors.Join(err, openErr)
			continue
		}
		readErr := r.readSegments(ctx, func(id string, file []byte) error {
			i := slices.Index(wanted, id)
			if i < 0 {
				return nil
			}
			wanted = slices.Delete(wanted, i, i+1)
			return into.Put(ctx, id, file)
		})
		err = errors.Join(err, readErr, r.Close())
	}
	return err
}
