// Package sqlconn opens connections to the SQLite file of the state, and tells the errors of this machine from those
// that every controller gets.
package sqlconn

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

// Querier is a read transaction.
type Querier interface {
	QueryContext(context.Context, string, ...any) (*sql.Rows, error)
	QueryRowContext(context.Context, string, ...any) *sql.Row
}

// oldestSQLite is the minimum SQLite version. In older ones, a checkpoint racing a commit could lose committed pages
// (the WAL-reset bug).
var oldestSQLite = [3]int{3, 51, 3}

// OpenDB opens a connection pool with the pragmas that all connections share. Open can add more.
func OpenDB(path string) (*sql.DB, error) {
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

// CheckVersion refuses an SQLite that can lose data.
func CheckVersion(ctx context.Context, q Querier) error {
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

// Conn is one connection with a cache of prepared statements, because parsing costs more than running most
// statements. It is not safe for concurrent use.
type Conn struct {
	// Plain runs statements without the cache, and without noting errors or writes.
	Plain *sql.Conn
	stmts map[string]*sql.Stmt
	// execs are driver-level statements that bypass database/sql, whose overhead is a tenth of an insert. This is safe
	// because a Conn has exclusive use of its connection.
	execs  map[string]driver.StmtExecContext
	values []driver.NamedValue
	// Broken is the first machine error (see IsLocal) that any statement hit, even if a handler ignored it.
	Broken error
	// Wrote is set by every statement that may have changed something.
	Wrote bool
	// When Track is set, rows collects the result sets returned since the last call to Settle.
	Track bool
	rows  []*sql.Rows
	// OnWrite is called before every statement that may change something. It may be nil.
	OnWrite func()
	hooked  bool
}

// maxStatements bounds the cache: a handler that builds SQL from values would fill it otherwise.
const maxStatements = 512

// Open takes a connection from the pool, and sets the pragmas on it.
func Open(ctx context.Context, db *sql.DB, pragmas ...string) (*Conn, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range pragmas {
		if _, err := conn.ExecContext(ctx, "PRAGMA "+p); err != nil {
			return nil, errors.Join(fmt.Errorf("pragma %s: %w", p, err), conn.Close())
		}
	}
	return &Conn{Plain: conn, stmts: map[string]*sql.Stmt{}, execs: map[string]driver.StmtExecContext{}}, nil
}

// Close closes the connection and its statements.
func (c *Conn) Close() error {
	for _, st := range c.stmts {
		st.Close()
	}
	for _, st := range c.execs {
		if closer, ok := st.(io.Closer); ok {
			closer.Close()
		}
	}
	c.execs = nil
	if c.hooked {
		_ = c.Hook(nil, nil) // the driver would leak the hooks; an error means the connection is already closed
	}
	// ErrBadConn makes the pool close the connection, not keep it.
	c.Plain.Raw(func(any) error { return driver.ErrBadConn })
	if err := c.Plain.Close(); err != nil && !errors.Is(err, sql.ErrConnDone) && !errors.Is(err, driver.ErrBadConn) {
		return err
	}
	return nil
}

// Hook has SQLite report each row before it is written, and each rollback of a whole transaction. Call it before
// preparing any statement: without a hook, SQLite compiles a DELETE without WHERE so that it visits no rows.
func (c *Conn) Hook(row sqlite.PreUpdateHookFn, rollback sqlite.RollbackHookFn) error {
	c.hooked = true
	return c.Plain.Raw(func(raw any) error {
		h, ok := raw.(sqlite.HookRegisterer)
		if !ok {
			return fmt.Errorf("%T does not report the rows that it writes", raw)
		}
		h.RegisterPreUpdateHook(row)
		h.RegisterRollbackHook(rollback)
		return nil
	})
}

func (c *Conn) stmt(ctx context.Context, query string) *sql.Stmt {
	if st := c.stmts[query]; st != nil {
		return st
	}
	if len(c.stmts) >= maxStatements {
		return nil
	}
	st, err := c.Plain.PrepareContext(ctx, query)
	if err != nil {
		return nil // run it unprepared, which returns the same error to the caller
	}
	c.stmts[query] = st
	return st
}

func (c *Conn) note(err error) {
	if err != nil && c.Broken == nil && IsLocal(err) {
		c.Broken = err
	}
}

// inUse reports whether err means that an outer query with the same text is still using the prepared statement.
func inUse(err error) bool {
	var e *sqlite.Error
	return errors.As(err, &e) && e.Code()&0xff == sqlite3.SQLITE_MISUSE
}

// mark sets c.Wrote unless the statement is a plain SELECT.
func (c *Conn) mark(query string) {
	if reads(query) {
		return
	}
	c.Wrote = true
	if c.OnWrite != nil {
		c.OnWrite()
	}
}

// reads reports whether query is a plain SELECT. WITH does not count, because it can also precede an INSERT.
func reads(query string) bool {
	query = strings.TrimLeft(query, " \t\n")
	return len(query) > 6 && strings.EqualFold(query[:6], "SELECT")
}

// exec returns the driver-level prepared statement for query, or nil if there is none.
func (c *Conn) exec(ctx context.Context, query string) driver.StmtExecContext {
	if st := c.execs[query]; st != nil {
		return st
	}
	if len(c.execs) >= maxStatements {
		return nil
	}
	c.Plain.Raw(func(raw any) error {
		p, ok := raw.(driver.ConnPrepareContext)
		if !ok {
			return nil
		}
		st, err := p.PrepareContext(ctx, query)
		if err != nil {
			return nil // run it unprepared, which returns the same error to the caller
		}
		if e, ok := st.(driver.StmtExecContext); ok && st.NumInput() < 0 {
			c.execs[query] = e
			return nil
		}
		return st.Close()
	})
	return c.execs[query]
}

// bind converts arguments as database/sql would.
func (c *Conn) bind(args []any) ([]driver.NamedValue, error) {
	c.values = c.values[:0]
	for i, a := range args {
		v, err := driver.DefaultParameterConverter.ConvertValue(a)
		if err != nil {
			return nil, fmt.Errorf("argument %d: %w", i+1, err)
		}
		c.values = append(c.values, driver.NamedValue{Ordinal: i + 1, Value: v})
	}
	return c.values, nil
}

// ExecContext runs a statement.
func (c *Conn) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	c.mark(query)
	if st := c.exec(ctx, query); st != nil {
		values, err := c.bind(args)
		if err != nil {
			return nil, err
		}
		res, err := st.ExecContext(ctx, values)
		clear(c.values)
		if !inUse(err) {
			c.note(err)
			return res, err
		}
	}
	res, err := c.Plain.ExecContext(ctx, query, args...)
	c.note(err)
	return res, err
}

// QueryContext implements Querier.
func (c *Conn) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	c.mark(query)
	rows, err := c.query(ctx, query, args...)
	if c.Track && err == nil {
		c.rows = append(c.rows, rows)
	}
	return rows, err
}

// Settle closes rows that a handler left open, which would hold the writer's read mark forever, and returns their
// number. It also records machine errors that ended a result set early, even if the handler never checked.
func (c *Conn) Settle() (open int) {
	for _, r := range c.rows {
		if _, err := r.Columns(); err == nil { // Columns fails only on closed rows
			open++
			r.Close()
		}
		c.note(r.Err())
	}
	clear(c.rows)
	c.rows = c.rows[:0]
	return open
}

func (c *Conn) query(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if st := c.stmt(ctx, query); st != nil {
		rows, err := st.QueryContext(ctx, args...)
		if !inUse(err) {
			c.note(err)
			return rows, err
		}
	}
	rows, err := c.Plain.QueryContext(ctx, query, args...)
	c.note(err)
	return rows, err
}

// QueryRowContext implements Querier.
func (c *Conn) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	c.mark(query)
	if st := c.stmt(ctx, query); st != nil {
		row := st.QueryRowContext(ctx, args...)
		if !inUse(row.Err()) {
			c.note(row.Err())
			return row
		}
	}
	row := c.Plain.QueryRowContext(ctx, query, args...)
	c.note(row.Err())
	return row
}
