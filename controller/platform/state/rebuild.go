package state

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"

	sqlite "modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A rebuild replaces a table in chunks, one command each. Triggers mirror every write from the old table to the new
// one, so the copy only has to cover existing rows, in primary key order. One command then swaps the tables. The old
// table is also emptied in chunks, because dropping a large table touches all of its pages.
type rebuild struct {
	number int
	table  string
	// phase is copying or removing.
	phase  string
	copied uint64
}

const (
	copying  = "copy"
	removing = "remove"
)

// rebuildSchema stores the progress of a rebuild. At most one runs at a time. The cursor is the primary key of the last
// row copied.
const rebuildSchema = `
CREATE TABLE schema_rebuild (
	id INTEGER PRIMARY KEY CHECK (id = 1),
	number INTEGER NOT NULL,
	tbl TEXT NOT NULL,
	phase TEXT NOT NULL,
	copied INTEGER NOT NULL
) STRICT;
CREATE TABLE schema_cursor (position INTEGER PRIMARY KEY, value ANY NOT NULL) STRICT;
`

func (r *rebuild) next() string { return r.table + "_next" }
func (r *rebuild) last() string { return r.table + "_last" }

func readRebuild(a *Apply) (*rebuild, error) {
	r := &rebuild{}
	err := a.QueryRow("SELECT number, tbl, phase, copied FROM schema_rebuild WHERE id = 1").Scan(&r.number, &r.table, &r.phase, &r.copied)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return r, err
}

// beginRebuild creates the triggers that mirror writes from the old table to the new one.
func beginRebuild(a *Apply, c *Alteration) (*rebuild, error) {
	r := &rebuild{number: c.Number, table: c.Rebuild, phase: copying}
	columns, key, err := r.columns(a)
	if err != nil {
		return nil, err
	}
	from, to := quote(r.table), quote(r.next())
	var sets, same, moved []string
	for _, col := range columns {
		sets = append(sets, quote(col)+" = NEW."+quote(col))
	}
	for _, col := range key {
		same = append(same, quote(col)+" = OLD."+quote(col))
		moved = append(moved, "OLD."+quote(col)+" IS NOT NEW."+quote(col))
	}
	into := "INSERT INTO " + to + " (" + quoteAll(columns, ", ") + ") VALUES (NEW." + quoteAll(columns, ", NEW.") + "); "
	remove := "DELETE FROM " + to + " WHERE " + strings.Join(same, " AND ") + "; "
	changed := strings.Join(moved, " OR ")
	for _, q := range []string{
		"CREATE TRIGGER schema_insert AFTER INSERT ON " + from + " BEGIN " + into + "END",
		"CREATE TRIGGER schema_update AFTER UPDATE ON " + from + " WHEN NOT (" + changed + ") BEGIN UPDATE " + to + " SET " +
			strings.Join(sets, ", ") + " WHERE " + strings.Join(same, " AND ") + "; END",
		// A key change can move a row into the range that was already copied, so insert the row here.
		"CREATE TRIGGER schema_move AFTER UPDATE ON " + from + " WHEN " + changed + " BEGIN " + remove + into + "END",
		"CREATE TRIGGER schema_delete AFTER DELETE ON " + from + " BEGIN " + remove + "END",
	} {
		if _, err := a.Exec(q); err != nil {
			return nil, err
		}
	}
	_, err = a.Exec("INSERT INTO schema_rebuild (id, number, tbl, phase, copied) VALUES (1, ?, ?, ?, 0)", r.number, r.table, r.phase)
	return r, err
}

// columns returns the columns that both tables have, and the old table's primary key.
func (r *rebuild) columns(a *Apply) (columns, key []string, err error) {
	if columns, err = names(a.ctx, a.q,
		"SELECT name FROM pragma_table_info(?) WHERE name IN (SELECT name FROM pragma_table_info(?)) ORDER BY cid", r.table,
		r.next()); err != nil {
		return nil, nil, err
	}
	if key, err = names(a.ctx, a.q, "SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk", r.table); err != nil {
		return nil, nil, err
	}
	if len(key) == 0 || len(columns) == 0 {
		return nil, nil, fmt.Errorf("%s has no primary key, or no column in common with %s", r.table, r.next())
	}
	return columns, key, nil
}

// advance processes the next chunk. When the copy is complete, it swaps the tables and starts to empty the old one.
func (r *rebuild) advance(a *Apply, rows int) (*clusterv1.SchemaChanged, error) {
	if r.phase == copying {
		whole, err := r.copy(a, rows)
		if err != nil || !whole {
			return &clusterv1.SchemaChanged{Copied: r.copied}, err
		}
		if err := r.swap(a); err != nil {
			return nil, err
		}
		a.entering = append(a.entering, r.number)
	}
	whole, err := r.remove(a, rows)
	return &clusterv1.SchemaChanged{Done: whole, Copied: r.copied}, err
}

// copy copies the next rows and says whether they were the last.
func (r *rebuild) copy(a *Apply, rows int) (whole bool, err error) {
	columns, key, err := r.columns(a)
	if err != nil {
		return false, err
	}
	after, err := r.cursor(a)
	if err != nil {
		return false, err
	}
	upTo, err := bound(a, r.table, key, after, rows)
	if err != nil {
		return false, err
	}
	where, args := between(key, after, upTo)
	res, err := a.Exec("INSERT INTO "+quote(r.next())+" ("+quoteAll(columns, ", ")+") SELECT "+quoteAll(columns, ", ")+
		" FROM "+quote(r.table)+
		" WHERE "+where+" ORDER BY "+quoteAll(key, ", ")+" ON CONFLICT ("+quoteAll(key, ", ")+") DO NOTHING", args...)
	if constraint(err) {
		return false, fault.New(fault.Refused, "schema-constraint", "rows of %s break the rules of change %d of the schema",
			r.table, r.number).
			Do("report this; the controllers continue with the old schema")
	}
	if err != nil {
		return false, err
	}
	n, err := res.RowsAffected()
	if err != nil {
		return false, err
	}
	r.copied += uint64(n)
	if _, err := a.Exec("UPDATE schema_rebuild SET copied = ?", r.copied); err != nil {
		return false, err
	}
	return upTo == nil, r.setCursor(a, upTo)
}

func constraint(err error) bool {
	var e *sqlite.Error
	return errors.As(err, &e) && e.Code()&0xff == sqlite3.SQLITE_CONSTRAINT
}

// swap puts the new table in the place of the old one.
func (r *rebuild) swap(a *Apply) error {
	r.phase = removing
	for _, q := range []string{"DROP TRIGGER schema_insert", "DROP TRIGGER schema_update", "DROP TRIGGER schema_move",
		"DROP TRIGGER schema_delete",
		"ALTER TABLE " + quote(r.table) + " RENAME TO " + quote(r.last()),
		"ALTER TABLE " + quote(r.next()) + " RENAME TO " + quote(r.table)} {
		if _, err := a.Exec(q); err != nil {
			return err
		}
	}
	_, err := a.Exec("UPDATE schema_rebuild SET phase = ?", r.phase)
	return err
}

// remove deletes the next rows of the old table and drops it once it is empty. It reports whether it is done.
func (r *rebuild) remove(a *Apply, rows int) (whole bool, err error) {
	key, err := names(a.ctx, a.q, "SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk", r.last())
	if err != nil {
		return false, err
	}
	upTo, err := bound(a, r.last(), key, nil, rows)
	if err != nil {
		return false, err
	}
	where, args := between(key, nil, upTo)
	if _, err := a.Exec("DELETE FROM "+quote(r.last())+" WHERE "+where, args...); err != nil || upTo != nil {
		return false, err
	}
	if _, err := a.Exec("DROP TABLE " + quote(r.last())); err != nil {
		return false, err
	}
	_, err = a.Exec("DELETE FROM schema_rebuild")
	return true, err
}

// cursor is the key of the last row copied; nil before the first.
func (r *rebuild) cursor(a *Apply) (key []any, err error) {
	rows, err := a.Query("SELECT value FROM schema_cursor ORDER BY position")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var v any
		if err := rows.Scan(&v); err != nil {
			return nil, err
		}
		key = append(key, v)
	}
	return key, rows.Err()
}

func (r *rebuild) setCursor(a *Apply, key []any) error {
	if _, err := a.Exec("DELETE FROM schema_cursor"); err != nil {
		return err
	}
	for i, v := range key {
		if _, err := a.Exec("INSERT INTO schema_cursor (position, value) VALUES (?, ?)", i, v); err != nil {
			return err
		}
	}
	return nil
}

// bound returns the key of the last row in the next chunk, or nil if less than a full chunk remains.
func bound(a *Apply, table string, key []string, after []any, rows int) ([]any, error) {
	where, args := between(key, after, nil)
	values, pointers := make([]any, len(key)), make([]any, len(key))
	for i := range values {
		pointers[i] = &values[i]
	}
	err := a.QueryRow("SELECT +"+quoteAll(key, ", +")+" FROM "+quote(table)+" WHERE "+where+" ORDER BY "+quoteAll(key, ", ")+
		" LIMIT 1 OFFSET ?", append(args, rows-1)...).Scan(pointers...)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return values, err
}

// between builds a WHERE clause for keys in the range (after, upTo]. A nil key means no bound.
func between(key []string, after, upTo []any) (where string, args []any) {
	where = "1"
	holes := "(?" + strings.Repeat(", ?", len(key)-1) + ")"
	if after != nil {
		where, args = where+" AND ("+quoteAll(key, ", ")+") > "+holes, append(args, after...)
	}
	if upTo != nil {
		where, args = where+" AND ("+quoteAll(key, ", ")+") <= "+holes, append(args, upTo...)
	}
	return where, args
}
