package state

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var errBelowFloor = fault.New(fault.Refused, "below-floor", "the state has not been converted to the schema of this release").
	Do("start all controllers with this release: they convert it (see docs/guides/upgrading.md)")

// IsBelowFloor reports whether the state needs its conversion; see Options.MayBeBelowFloor.
func (s *Store) IsBelowFloor() bool { return s.belowFloor.Load() }

// isBelowFloor reports whether a step up to the floor is missing or unfinished, or audit rows have no events yet.
func (s schema) isBelowFloor(ctx context.Context, q Querier) (isBelow bool, err error) {
	have, err := readMigrations(ctx, q)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(s.numbers(), func(n int) bool { return n <= Floor && !slices.Contains(have, n) }) {
		return true, nil
	}

	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM schema_rebuild WHERE number <= ?)
		OR EXISTS (SELECT 1 FROM audit_bounds WHERE converting)`, Floor).Scan(&isBelow)
	return isBelow, err
}

// runToFloor runs the missing steps in the order in which a leader would: all migrations, a rebuild that has begun, and
// then the rest by number. The caller holds a transaction.
func (s schema) runToFloor(ctx context.Context, w *session) (err error) {
	migrations := slices.DeleteFunc(slices.Clone(s.migrations), func(m Migration) bool { return m.Number > Floor })
	if err := createMissing(ctx, w, migrations); err != nil {
		return err
	}

	a := &Apply{ctx: ctx, q: w}
	if a.force, err = readForce(ctx, w); err != nil {
		return err
	}
	numbers := slices.DeleteFunc(s.numbers(), func(n int) bool { return n > Floor })
	begun, err := readRebuild(a)
	if err != nil {
		return err
	}
	if begun != nil {
		numbers = slices.Insert(numbers, 0, begun.number)
	}

	for _, number := range numbers {
		for isDone := false; !isDone; {
			reply, err := s.advance(a, number, mostRows)
			if err != nil {
				return fmt.Errorf("step %d of the schema: %w", number, err)
			}
			isDone, a.force, a.entering = reply.Done, a.force.with(a.entering), nil
		}
	}

	// Each earlier command has left one row in the table audit. Those rows will fill the positions before the first event.
	_, err = w.ExecContext(ctx, "INSERT OR IGNORE INTO audit_bounds (id, first, converting) SELECT 1, commands, commands > 0 FROM meta")
	return err
}

// OfflineFile is the state of a stopped controller, or a copy of one. Package conversion uses it.
type OfflineFile struct {
	*sqlconn.Conn
	w     *session
	known schema
}

// UseFile runs fn on the state in dir. With SQLite's write-ahead log, a controller may run meanwhile if fn only reads.
func UseFile(ctx context.Context, dir string, modules []Module, fn func(*OfflineFile) error) (err error) {
	known, err := plan(modules)
	if err != nil {
		return err
	}
	number, err := currentGeneration(dir)
	if err != nil {
		return err
	}
	if number == 0 {
		return fault.New(fault.NotFound, "no-state", "there is no state in %s", dir)
	}

	db, err := sqlconn.OpenDB(generationFile(dir, number))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	w, err := openSession(ctx, db)
	if err != nil {
		return broken(err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()

	return fn(&OfflineFile{Conn: w.Conn, w: w, known: known})
}

// IsBelowFloor is Store.IsBelowFloor for a file.
func (f *OfflineFile) IsBelowFloor(ctx context.Context) (bool, error) {
	return f.known.isBelowFloor(ctx, f.w)
}

// RunToFloor runs the missing steps of the schema and then finish, in one transaction.
func (f *OfflineFile) RunToFloor(ctx context.Context, finish func() error) error {
	return f.w.inTransaction(ctx, func() error {
		if err := f.known.runToFloor(ctx, f.w); err != nil {
			return err
		}
		return finish()
	})
}

// InsertBlock stores and indexes events whose positions are set, and lie in one block of EventBlock positions.
func (f *OfflineFile) InsertBlock(block []events.Event) error {
	var terms openBlock
	for _, e := range block {
		if err := insertEvent(f.w, e, ""); err != nil {
			return err
		}
		terms.collect(e)
	}
	return terms.write(f.w, block[0].Seq/EventBlock)
}

// CopyTo writes the state into an empty state folder.
func (f *OfflineFile) CopyTo(ctx context.Context, dir string) error {
	path := generationFile(dir, 1)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if _, err := f.Plain.ExecContext(ctx, "VACUUM INTO ?", path); err != nil {
		return fmt.Errorf("copy the state: %w", err)
	}
	return setCurrent(dir, 1)
}
