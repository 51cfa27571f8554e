package state

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	sqlite "modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// TrackedTable names the columns of a table whose values go into audit events. SQLite reports every row that a command
// writes, so handlers need not describe their changes. Only listed columns are shown, which keeps secrets out.
type TrackedTable struct {
	Table string
	// Noun prefixes the values: "cluster.region". If a command changes several rows, it is "cluster[KEY].region".
	Noun string
	// Columns are separated by spaces. A BLOB is shown in hex, and a column "*_ms" or "*_time" as a time. A column that
	// the schema in force lacks is skipped.
	Columns string
}

// Track gives events the values before and after of these tables, unless the handler records its own events. The list
// decides what Apply stores, so a released entry can never change.
func (r *Registry) Track(tables ...TrackedTable) {
	if r.tracked == nil {
		r.tracked = map[string]TrackedTable{}
	}
	for _, t := range tables {
		r.tracked[t.Table] = t
	}
}

// rowLog collects the rows of tracked tables that one command writes.
type rowLog struct {
	tables map[string]TrackedTable
	active bool
	writes map[string][]rowWrite
}

// rowWrite is one row before and after a write. One side is nil for an insert or a delete.
type rowWrite struct{ before, after []any }

func (l *rowLog) begin(tables map[string]TrackedTable) {
	l.tables, l.active, l.writes = tables, len(tables) > 0, nil
}

func (l *rowLog) end() { l.active = false }

// note is called by SQLite before it writes a row. It must not run a query.
func (l *rowLog) note(change sqlite.SQLitePreUpdateData) {
	if !l.active || l.tables[change.TableName].Table == "" {
		return
	}
	read := func(absent int32, from func(...any) error) []any {
		row := make([]any, change.Count())
		if change.Op == absent || from(row...) != nil {
			return nil
		}
		return row
	}
	if l.writes == nil {
		l.writes = map[string][]rowWrite{}
	}
	w := rowWrite{read(sqlite3.SQLITE_INSERT, change.Old), read(sqlite3.SQLITE_DELETE, change.New)}
	l.writes[change.TableName] = append(l.writes[change.TableName], w)
}

// values returns the tracked values of the written rows, as they were before the command and as they are now.
func (l *rowLog) values(ctx context.Context, q Querier) (before, after events.Values, err error) {
	if len(l.writes) == 0 {
		return nil, nil, nil
	}
	before, after = events.Values{}, events.Values{}
	for _, name := range slices.Sorted(maps.Keys(l.writes)) {
		t := l.tables[name]
		columns, err := readColumns(ctx, q, name)
		if err != nil {
			return nil, nil, err
		}
		rows := netWrites(l.writes[name], columns)
		for key, w := range rows {
			prefix := t.Noun + "."
			if len(rows) > 1 {
				prefix = t.Noun + "[" + key + "]."
			}
			t.show(before, prefix, columns, w.before)
			t.show(after, prefix, columns, w.after)
		}
	}
	return before, after, nil
}

type column struct {
	name string
	key  bool
}

func readColumns(ctx context.Context, q Querier, table string) ([]column, error) {
	return Collect(ctx, q, func(row Scanner) (c column, err error) { return c, row.Scan(&c.name, &c.key) },
		"SELECT name, pk > 0 FROM pragma_table_info(?) ORDER BY cid", table)
}

// netWrites returns the first and the last version of each row, by primary key. The result does not depend on the order
// in which a statement visited the rows.
func netWrites(writes []rowWrite, columns []column) map[string]rowWrite {
	keyOf := func(row []any) string {
		var parts []string
		for i, c := range columns {
			if c.key && i < len(row) {
				parts = append(parts, formatValue("", row[i]))
			}
		}
		return strings.Join(parts, " ")
	}
	rows := map[string]rowWrite{}
	for _, w := range writes {
		if w.before != nil {
			key := keyOf(w.before)
			if first, seen := rows[key]; seen {
				w.before = first.before
			}
			rows[key] = rowWrite{before: w.before}
		}
		if w.after != nil {
			key := keyOf(w.after)
			rows[key] = rowWrite{rows[key].before, w.after}
		}
	}
	return rows
}

func (t TrackedTable) show(to events.Values, prefix string, columns []column, row []any) {
	tracked := strings.Fields(t.Columns)
	for i, c := range columns {
		if i < len(row) && slices.Contains(tracked, c.name) {
			to[prefix+valueName(c.name)] = formatValue(c.name, row[i])
		}
	}
}

// valueName turns "until_ms" into "until" and "trust_domain" into "trustDomain".
func valueName(column string) string {
	words := strings.Split(strings.TrimSuffix(column, "_ms"), "_")
	for i := 1; i < len(words); i++ {
		words[i] = strings.ToUpper(words[i][:1]) + words[i][1:]
	}
	return strings.Join(words, "")
}

func formatValue(column string, v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case []byte:
		return hex.EncodeToString(v)
	case int64:
		if strings.HasSuffix(column, "_ms") || strings.HasSuffix(column, "_time") {
			if v == 0 {
				return ""
			}
			return Time(v).Format(time.RFC3339)
		}
	}
	return fmt.Sprint(v)
}
