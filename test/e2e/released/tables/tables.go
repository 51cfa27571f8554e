// Package tables describes a state file as text, with one line for each table, index and trigger.
//
// Two ways of bringing one state to the same schema give the same text. It therefore leaves out what their own commands write:
// the rows of meta, outcomes and finalized_schema, the audit events of those commands, and the tables named local_*.
package tables

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	_ "modernc.org/sqlite"
)

// A Record describes a state.
type Record struct {
	// Events is the position of the first audit event that the record leaves out.
	Events int64
	// Lines begin with the kind and the name of what they describe.
	Lines []string
}

const header = "events %d"

func (r Record) String() string {
	return fmt.Sprintf(header, r.Events) + "\n" + strings.Join(r.Lines, "\n") + "\n"
}

// Load reads a file that holds the String of a record.
func Load(path string) (Record, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Record{}, err
	}

	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	r := Record{Lines: lines[1:]}
	if _, err := fmt.Sscanf(lines[0], header, &r.Events); err != nil {
		return Record{}, fmt.Errorf("read the first line of %s: %w", path, err)
	}
	return r, nil
}

// Name returns the kind and the name in a line, such as "table nodes".
func Name(line string) string { return strings.Join(strings.Fields(line)[:2], " ") }

// HasRows reports whether a line describes a table that is not empty.
func HasRows(line string) bool {
	return strings.HasPrefix(line, "table ") && !strings.Contains(line, " rows=0 ")
}

// File is the state of a stopped controller.
type File struct{ db *sql.DB }

// Open opens the current generation in a state folder.
func Open(dir string) (File, error) {
	generation, err := os.ReadFile(filepath.Join(dir, "CURRENT"))
	if err != nil {
		return File{}, err
	}

	db, err := sql.Open("sqlite", "file:"+filepath.Join(dir, strings.TrimSpace(string(generation)), "state.db")+"?mode=ro")
	return File{db}, err
}

// Close closes the file.
func (f File) Close() error { return f.db.Close() }

// Number runs a query that returns one integer.
func (f File) Number(ctx context.Context, query string, args ...any) (n int64, _ error) {
	if err := f.db.QueryRowContext(ctx, query, args...).Scan(&n); err != nil {
		return 0, fmt.Errorf("%s: %w", query, err)
	}
	return n, nil
}

// Describe returns the record of the file. It covers the audit events before the given position.
func (f File) Describe(ctx context.Context, events int64) (Record, error) {
	objects, err := f.read(ctx, `SELECT type, name, tbl_name, coalesce(sql, '') FROM sqlite_schema
		WHERE tbl_name NOT GLOB 'local_*' AND name NOT GLOB 'sqlite_*' ORDER BY tbl_name, type DESC, name`)
	if err != nil {
		return Record{}, fmt.Errorf("read the schema: %w", err)
	}

	r := Record{Events: events}
	for _, o := range objects {
		kind, name, definition := o[0].(string), o[1].(string), o[3].(string)

		// SQLite quotes a table's name in its indexes when it renames the table.
		_, text, _ := strings.Cut(strings.Join(strings.Fields(strings.ReplaceAll(definition, `"`, "")), " "), " "+name+" ")
		if strings.HasPrefix(definition, "CREATE UNIQUE") {
			text = "UNIQUE " + text
		}
		if kind == "table" {
			if text, err = f.describeTable(ctx, name, events); err != nil {
				return Record{}, fmt.Errorf("describe the table %s: %w", name, err)
			}
		}
		r.Lines = append(r.Lines, kind+" "+name+" "+text)
	}
	return r, nil
}

// describeTable hashes the columns' definitions and the unique constraints together with the rows.
func (f File) describeTable(ctx context.Context, table string, events int64) (string, error) {
	columns, err := f.read(ctx, `SELECT name, type, "notnull", dflt_value, pk FROM pragma_table_info(?) ORDER BY cid`, table)
	if err != nil {
		return "", err
	}
	constraints, err := f.read(ctx, `SELECT group_concat(c.name ORDER BY c.seqno) FROM pragma_index_list(?) i, pragma_index_info(i.name) c
		WHERE i.origin = 'u' GROUP BY i.name ORDER BY 1`, table)
	if err != nil {
		return "", err
	}

	var names, values []string
	for _, c := range columns {
		names = append(names, c[0].(string))
		values = append(values, fmt.Sprintf(`typeof("%[1]s") || hex("%[1]s")`, c[0]))
	}

	// SQLite writes each value as its type and its bytes, so the hash does not depend on the driver.
	rows, err := f.read(ctx, "SELECT "+strings.Join(values, " || ',' || ")+" FROM "+coveredRows(table, events)+" ORDER BY 1")
	if err != nil {
		return "", err
	}

	hash := sha256.New()
	for _, row := range slices.Concat(columns, constraints, rows) {
		fmt.Fprintln(hash, row...)
	}
	return fmt.Sprintf("(%s) rows=%d %x", strings.Join(names, ","), len(rows), hash.Sum(nil)[:8]), nil
}

// coveredRows returns the part of a table that a record covers, for a FROM clause.
func coveredRows(table string, events int64) string {
	switch table {
	case "meta", "outcomes", "finalized_schema":
		return table + " WHERE false"

	case "audit_events":
		return fmt.Sprintf("audit_events WHERE seq < %d", events)

	case "audit_index":
		// A row has one bit for each of its span's 64 blocks of 64 events. Only whole blocks of covered events count.
		whole := events / 64
		return fmt.Sprintf(`(SELECT span, term, blocks & iif(span < %[1]d, -1, %[2]d) AS blocks FROM audit_index WHERE span <= %[1]d)
			WHERE blocks <> 0`, whole/64, uint64(1)<<(whole%64)-1)
	}
	return `"` + table + `"`
}

func (f File) read(ctx context.Context, query string, args ...any) (all [][]any, _ error) {
	rows, err := f.db.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	for rows.Next() {
		values, pointers := make([]any, len(columns)), make([]any, len(columns))
		for i := range values {
			pointers[i] = &values[i]
		}
		if err := rows.Scan(pointers...); err != nil {
			return nil, err
		}
		all = append(all, values)
	}
	return all, rows.Err()
}
