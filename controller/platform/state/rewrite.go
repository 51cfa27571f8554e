package state

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
)

// ErrPinned means that a snapshot, a backup or a checksum is reading the file. Try again later.
var ErrPinned = errors.New("a long read of the state is under way")

// Rewrite replaces the file with a copy of its live rows, because SQLite keeps deleted values in free pages and inside
// used ones. Commands wait meanwhile, for a time that grows with the file. A crash leaves the old file or the new one.
func (s *Store) Rewrite(ctx context.Context) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	switch {
	case s.failed != nil:
		return s.failed
	case s.isClosed():
		return errClosed
	case s.current.pinned.Load() > 0:
		return ErrPinned
	}

	number := s.current.number + 1
	path := generationFile(s.opts.Dir, number)
	if err := s.current.copyRowsTo(ctx, path); err != nil {
		return errors.Join(fmt.Errorf("copy the rows of the state: %w", err), os.RemoveAll(filepath.Dir(path)))
	}

	if _, err := s.switchTo(context.WithoutCancel(ctx), number); err != nil {
		err = fmt.Errorf("switch to the rewritten state: %w", err)
		if named, _ := currentGeneration(s.opts.Dir); named != s.current.number {
			return s.fail(err) // the next start would not see further commits
		}
		return errors.Join(err, os.RemoveAll(filepath.Dir(path)))
	}
	s.watches.notifyAll()
	return nil
}

// copyRowsTo uses VACUUM INTO, which keeps the rowids and needs no temporary copy in memory.
func (g *generation) copyRowsTo(ctx context.Context, path string) error {
	folder := filepath.Dir(path)
	if err := errors.Join(os.RemoveAll(folder), os.Mkdir(folder, 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
		return err
	}

	from, err := openSession(ctx, g.db)
	if err != nil {
		return err
	}
	_, err = from.Plain.ExecContext(ctx, "VACUUM INTO ?", path)
	if err := errors.Join(err, from.Close()); err != nil {
		return err
	}

	if err := markRewritten(ctx, path); err != nil {
		return err
	}
	return syncPath(path)
}

// markRewritten notes the applied index in the file itself, so that the note follows it into snapshots and backups.
func markRewritten(ctx context.Context, path string) (err error) {
	db, err := sqlconn.OpenDB(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	w, err := openSession(ctx, db, "synchronous=FULL")
	if err != nil {
		return err
	}
	defer w.Close()

	if _, err := w.Plain.ExecContext(ctx, `CREATE TABLE IF NOT EXISTS local_rewrites (applied INTEGER PRIMARY KEY) STRICT;
		INSERT OR IGNORE INTO local_rewrites SELECT applied FROM meta`); err != nil {
		return err
	}
	_, _, err = checkpoint(ctx, w, "TRUNCATE")
	return err
}

// File describes the file that a transaction reads.
type File struct {
	// Size is in bytes.
	Size uint64
	// Rewritten is the applied index at the last Rewrite, or 0. The file holds nothing that was deleted up to that index.
	Rewritten uint64
}

// ReadFile describes the file that q reads.
func ReadFile(ctx context.Context, q Querier) (f File, err error) {
	var wasRewritten bool
	err = q.QueryRowContext(ctx, `SELECT page_count * page_size, EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'local_rewrites')
		FROM pragma_page_count, pragma_page_size`).Scan(&f.Size, &wasRewritten)
	if err == nil && wasRewritten {
		err = q.QueryRowContext(ctx, `SELECT max(applied) FROM local_rewrites`).Scan(&f.Rewritten)
	}
	return f, err
}
