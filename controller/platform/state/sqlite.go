package state

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"

	sqlite "modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// oldestSQLite is the minimum SQLite version. In older ones, a checkpoint racing a commit could lose committed pages
// (the WAL-reset bug).
var oldestSQLite = [3]int{3, 51, 3}

// openDB opens a connection pool with the pragmas that all connections share. openSession can add more.
func openDB(path string) (*sql.DB, error) {
	dsn := "file:" + (&url.URL{Path: path}).EscapedPath() + "?" + strings.Join([]string{
		"_pragma=busy_timeout(5000)",
		"_pragma=journal_mode(WAL)",
		"_pragma=synchronous(NORMAL)",
		"_pragma=wal_autocheckpoint(0)",
		"_pragma=foreign_keys(1)",
		"_pragma=temp_store(MEMORY)",
		"_pragma=trusted_schema(0)",
		"_pragma=recursive_triggers(1)", // makes INSERT OR REPLACE fire delete triggers, which rebuild needs
	}, "&")
	db, err := sql.Open("sqlite", dsn)
	if err != nil {
		return nil, err
	}
	db.SetMaxIdleConns(0)
	return db, nil
}

func checkVersion(ctx context.Context, q Querier) error {
	var v string
	if err := q.QueryRowContext(ctx, "SELECT sqlite_version()").Scan(&v); err != nil {
		return err
	}
	var got [3]int
	for i, p := range strings.SplitN(v, ".", 3) {
		got[i], _ = strconv.Atoi(p)
	}
	for i := range got {
		if got[i] != oldestSQLite[i] {
			if got[i] > oldestSQLite[i] {
				return nil
			}
			return fault.New(fault.Internal, "old-sqlite", "SQLite %s can lose committed pages", v).
				Do("build csm-controller with modernc.org/sqlite v1.60.1 or later")
		}
	}
	return nil
}

// session is one connection with a cache of prepared statements, because parsing costs more than running most
// statements. It is not safe for concurrent use.
type session struct {
	conn  *sql.Conn
	stmts map[string]*sql.Stmt
	// execs are driver-level statements that bypass database/sql, whose overhead is a tenth of an insert. This is safe
	// because a session has exclusive use of its connection.
	execs  map[string]driver.StmtExecContext
	values []driver.NamedValue
	// broken is the first machine error (see ofMachine) that any statement hit, even if a handler ignored it.
	broken error
	// wrote is set by every statement that may have changed something.
	wrote bool
	// When track is set, rows collects the result sets returned since the last call to settle.
	track bool
	rows  []*sql.Rows
	// lists is set in the writer, and in a reader during a View.
	lists *lists
	// written collects the rows that a command changes. indexed collects the terms of the newest audit events.
	written rowLog
	indexed openBlock
}

// maxStatements bounds the cache: a handler that builds SQL from values would fill it otherwise.
const maxStatements = 512

func openSession(ctx context.Context, db *sql.DB, pragmas ...string) (*session, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range pragmas {
		if _, err := conn.ExecContext(ctx, "PRAGMA "+p); err != nil {
			return nil, errors.Join(fmt.Errorf("pragma %s: %w", p, err), conn.Close())
		}
	}
	return &session{conn: conn, stmts: map[string]*sql.Stmt{}, execs: map[string]driver.StmtExecContext{}}, nil
}

func (s *session) close() error {
	for _, st := range s.stmts {
		st.Close()
	}
	for _, st := range s.execs {
		if c, ok := st.(io.Closer); ok {
			c.Close()
		}
	}
	s.execs = nil
	if s.lists != nil && !s.lists.reader {
		_ = s.hook(nil, nil) // the driver would leak the hooks; an error means the connection is already closed
	}
	// ErrBadConn makes the pool close the connection, not keep it.
	s.conn.Raw(func(any) error { return driver.ErrBadConn })
	if err := s.conn.Close(); err != nil && !errors.Is(err, sql.ErrConnDone) && !errors.Is(err, driver.ErrBadConn) {
		return err
	}
	return nil
}

func (s *session) stmt(ctx context.Context, query string) *sql.Stmt {
	if st := s.stmts[query]; st != nil {
		return st
	}
	if len(s.stmts) >= maxStatements {
		return nil
	}
	st, err := s.conn.PrepareContext(ctx, query)
	if err != nil {
		return nil // run it unprepared, which returns the same error to the caller
	}
	s.stmts[query] = st
	return st
}

func (s *session) note(err error) {
	if err != nil && s.broken == nil && ofMachine(err) {
		s.broken = err
	}
}

// inUse reports whether err means that an outer query with the same text is still using the prepared statement.
func inUse(err error) bool {
	var e *sqlite.Error
	return errors.As(err, &e) && e.Code()&0xff == sqlite3.SQLITE_MISUSE
}

// mark sets s.wrote unless the statement is a plain SELECT.
func (s *session) mark(query string) {
	if reads(query) {
		return
	}
	s.wrote = true
	if s.lists != nil {
		s.lists.checked = false
	}
}

// reads reports whether query is a plain SELECT. WITH does not count, because it can also precede an INSERT.
func reads(query string) bool {
	query = strings.TrimLeft(query, " \t\n")
	return len(query) > 6 && strings.EqualFold(query[:6], "SELECT")
}

// exec returns the driver-level prepared statement for query, or nil if there is none.
func (s *session) exec(ctx context.Context, query string) driver.StmtExecContext {
	if st := s.execs[query]; st != nil {
		return st
	}
	if len(s.execs) >= maxStatements {
		return nil
	}
	s.conn.Raw(func(c any) error {
		p, ok := c.(driver.ConnPrepareContext)
		if !ok {
			return nil
		}
		st, err := p.PrepareContext(ctx, query)
		if err != nil {
			return nil // run it unprepared, which returns the same error to the caller
		}
		if e, ok := st.(driver.StmtExecContext); ok && st.NumInput() < 0 {
			s.execs[query] = e
			return nil
		}
		return st.Close()
	})
	return s.execs[query]
}

// bind converts arguments as database/sql would.
func (s *session) bind(args []any) ([]driver.NamedValue, error) {
	s.values = s.values[:0]
	for i, a := range args {
		v, err := driver.DefaultParameterConverter.ConvertValue(a)
		if err != nil {
			return nil, fmt.Errorf("argument %d: %w", i+1, err)
		}
		s.values = append(s.values, driver.NamedValue{Ordinal: i + 1, Value: v})
	}
	return s.values, nil
}

func (s *session) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	s.mark(query)
	if st := s.exec(ctx, query); st != nil {
		values, err := s.bind(args)
		if err != nil {
			return nil, err
		}
		res, err := st.ExecContext(ctx, values)
		clear(s.values)
		if !inUse(err) {
			s.note(err)
			return res, err
		}
	}
	res, err := s.conn.ExecContext(ctx, query, args...)
	s.note(err)
	return res, err
}

func (s *session) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	s.mark(query)
	rows, err := s.query(ctx, query, args...)
	if s.track && err == nil {
		s.rows = append(s.rows, rows)
	}
	return rows, err
}

// settle closes rows that a handler left open, which would hold the writer's read mark forever, and returns their
// number. It also records machine errors that ended a result set early, even if the handler never checked.
func (s *session) settle() (open int) {
	for _, r := range s.rows {
		if _, err := r.Columns(); err == nil { // Columns fails only on closed rows
			open++
			r.Close()
		}
		s.note(r.Err())
	}
	clear(s.rows)
	s.rows = s.rows[:0]
	return open
}

func (s *session) query(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if st := s.stmt(ctx, query); st != nil {
		rows, err := st.QueryContext(ctx, args...)
		if !inUse(err) {
			s.note(err)
			return rows, err
		}
	}
	rows, err := s.conn.QueryContext(ctx, query, args...)
	s.note(err)
	return rows, err
}

func (s *session) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	s.mark(query)
	if st := s.stmt(ctx, query); st != nil {
		row := st.QueryRowContext(ctx, args...)
		if !inUse(row.Err()) {
			s.note(row.Err())
			return row
		}
	}
	row := s.conn.QueryRowContext(ctx, query, args...)
	s.note(row.Err())
	return row
}

// ofSurroundings reports whether err comes from permissions, locks, memory or the disk, and not from a corrupt file.
func ofSurroundings(err error) bool {
	var e *sqlite.Error
	if !errors.As(err, &e) {
		return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
	}
	switch e.Code() & 0xff {
	case sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_PERM, sqlite3.SQLITE_READONLY, sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED,
		sqlite3.SQLITE_NOMEM, sqlite3.SQLITE_FULL:
		return true
	case sqlite3.SQLITE_IOERR:
		return e.Code() != sqlite3.SQLITE_IOERR_SHORT_READ && e.Code() != sqlite3.SQLITE_IOERR_CORRUPTFS
	}
	return false
}

// badDisk reports whether err is an I/O or corruption error, which a retry will not fix.
func badDisk(err error) bool {
	var e *sqlite.Error
	if !errors.As(err, &e) {
		return false
	}
	code := e.Code() & 0xff
	return code == sqlite3.SQLITE_IOERR || code == sqlite3.SQLITE_CORRUPT || code == sqlite3.SQLITE_NOTADB
}

// ofMachine reports whether err is local to this machine (disk, memory, locks, a closed connection). Only errors that
// follow from the statement and the rows are the same on every controller.
func ofMachine(err error) bool {
	var e *sqlite.Error
	if errors.As(err, &e) {
		switch e.Code() & 0xff {
		case sqlite3.SQLITE_ERROR, sqlite3.SQLITE_CONSTRAINT, sqlite3.SQLITE_MISMATCH, sqlite3.SQLITE_TOOBIG, sqlite3.SQLITE_RANGE:
			return false
		}
		return true
	}
	return errors.Is(err, sql.ErrConnDone) || errors.Is(err, sql.ErrTxDone) || errors.Is(err, driver.ErrBadConn) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}
