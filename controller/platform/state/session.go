package state

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	sqlite "modernc.org/sqlite"

	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
)

// session is a connection, with what the state remembers about the rows that it has read and written.
type session struct {
	*sqlconn.Conn
	// lists is set in the writer, and in a reader during a View.
	lists *derived.Cache
	// reads is set in a reader while it builds a Memo.
	reads *derived.Reads
	// written collects the rows that a command changes. indexed collects the terms of the newest audit events.
	written rowLog
	indexed openBlock
	access  accessWrites
	journal journalWriter
	// inForce holds the schemas that a reader has seen in force, where they stay. It is nil in the writer, which may roll back.
	inForce map[int]bool
	// results is nil outside of View.
	results *results
}

func openSession(ctx context.Context, db *sql.DB, pragmas ...string) (*session, error) {
	conn, err := sqlconn.Open(ctx, db, pragmas...)
	if err != nil {
		return nil, err
	}
	return &session{Conn: conn}, nil
}

// QueryContext implements Querier.
func (s *session) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	s.reads.Note(query)
	rows, err := s.Conn.QueryContext(ctx, query, args...)
	if err == nil && s.results != nil {
		s.results.sets = append(s.results.sets, rows)
	}
	return rows, err
}

// QueryRowContext implements Querier.
func (s *session) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	s.reads.Note(query)
	row := s.Conn.QueryRowContext(ctx, query, args...)
	if s.results != nil {
		s.results.rows = append(s.results.rows, row)
	}
	return row
}

// inTransaction commits what fn writes, unless it fails.
func (s *session) inTransaction(ctx context.Context, fn func() error) error {
	if _, err := s.ExecContext(ctx, "BEGIN IMMEDIATE"); err != nil {
		return err
	}
	if err := fn(); err != nil {
		_, _ = s.ExecContext(context.WithoutCancel(ctx), "ROLLBACK") // SQLite has often rolled back by itself
		return err
	}
	_, err := s.ExecContext(ctx, "COMMIT")
	return err
}

// results are the answers to the queries of one read. A panic may leave some of them open.
type results struct {
	sets []*sql.Rows
	rows []*sql.Row
}

// close must come before the session's Close. That frees the statements, which open results still use.
func (r *results) close() {
	for _, set := range r.sets {
		_ = set.Close()
	}
	for _, row := range r.rows {
		_ = row.Scan() // a Row has no Close, but each Scan closes it
	}
}

// DerivedLists implements derived.Holder.
func (s *session) DerivedLists() *derived.Cache { return s.lists }

// keepLists makes s the writer: it installs the hooks that keep its caches current.
func (s *session) keepLists(shared *derived.Shared, verify bool) error {
	s.lists = derived.ForWriter(shared, verify)
	s.OnWrite = s.lists.NoteStatement
	return s.Hook(func(change sqlite.SQLitePreUpdateData) {
		s.lists.NoteChange(change)
		s.written.note(change)
		s.journal.rows.note(change)
		s.access.note(change.TableName)
	}, func() {
		s.lists.Forget()
		s.indexed.forget()
	})
}

// ViewCached is like View, but fn sees the lists that Apply has cached. Apply waits meanwhile, so use it only in loops
// that decide from a derived.Excerpt, and never for requests.
func ViewCached(ctx context.Context, v Viewer, fn func(ctx context.Context, q Querier) error) (err error) {
	s, ok := v.(*Store)
	if !ok {
		return v.View(ctx, fn)
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.failed != nil {
		return s.failed
	}
	ctx, w := context.WithoutCancel(ctx), s.current.writer // an interrupt must not reach the writer
	if _, err := w.Plain.ExecContext(ctx, "BEGIN"); err != nil {
		return err
	}
	w.Wrote = false
	defer func() {
		w.Settle()
		end := "COMMIT" // a rollback would drop the lists
		if w.Wrote {
			end, err = "ROLLBACK", errors.New("a view tried to write")
		}
		if _, failed := w.Plain.ExecContext(ctx, end); failed != nil {
			err = fmt.Errorf("end a view: %w", failed)
		}
	}()
	return fn(ctx, w)
}
