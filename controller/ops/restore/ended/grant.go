package ended

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// A grant describes a table whose rows admit someone. A row's access ends when the row is deleted, or when any column changes that
// the grant does not list. So a new column counts until someone declares it harmless.
type grant struct {
	name, what, table, key, next string
	// harmless lists the columns whose change ends nothing.
	harmless string
	// narrows holds the columns that say how much the row allows.
	narrows map[string]meet
	// end is the SET clause that ends a row. If it is empty, the row is deleted.
	end string
}

// creationTimes are harmless in every table. They change when a wrong clock is corrected.
const creationTimes = " create_time create_ms created_ms"

// A meet returns the most that two values of a column both allow. It returns nil if the column cannot express that.
type meet func(a, b any) any

func (g grant) kind() kind {
	return kind{name: g.name, what: g.what, table: g.table, key: g.key, next: g.next, find: g.find, repeat: g.repeat}
}

// find returns the narrowed columns, or no column if the whole row has ended.
func (g grant) find(before, after state.Row) (narrowed state.Row) {
	if before == nil {
		return nil
	}
	if after == nil {
		return state.Row{}
	}

	for column, old := range before {
		if equal(old, after[column]) || slices.Contains(strings.Fields(g.harmless+creationTimes), column) {
			continue
		}
		meet := g.narrows[column]
		if meet == nil {
			return state.Row{}
		}
		if both := meet(old, after[column]); both == nil || !equal(both, old) {
			if narrowed == nil {
				narrowed = state.Row{}
			}
			narrowed[column] = after[column]
		}
	}
	return narrowed
}

func (g grant) where() string {
	return " WHERE " + strings.Join(strings.Fields(g.key), " = ? AND ") + " = ?"
}

func (g grant) repeat(a *state.Apply, row state.Row) (hasEffect bool, _ error) {
	columns := slices.DeleteFunc(slices.Sorted(maps.Keys(g.narrows)), func(column string) bool { return row[column] == nil })
	if len(columns) == 0 {
		return g.endRow(a, row)
	}

	key := valuesOf(row, g.key)
	for _, column := range columns {
		var stored any
		if found, err := state.Found(a.QueryRow("SELECT "+column+" FROM "+g.table+g.where(), key...).Scan(&stored)); !found {
			return false, err
		}

		both := g.narrows[column](stored, row[column])
		if both == nil {
			return g.endRow(a, row)
		}
		if equal(both, stored) {
			continue
		}
		if _, err := a.Exec("UPDATE "+g.table+" SET "+column+" = ?"+g.where(), append([]any{both}, key...)...); err != nil {
			return hasEffect, fmt.Errorf("narrow %s: %w", column, err)
		}
		hasEffect = true
	}
	return hasEffect, nil
}

func (g grant) endRow(a *state.Apply, row state.Row) (bool, error) {
	if g.end != "" {
		return statements(g.key, "UPDATE "+g.table+" SET "+g.end+g.where()+" AND NOT ("+g.end+")")(a, row)
	}
	return statements(g.key, "DELETE FROM "+g.table+g.where())(a, row)
}

func least(a, b any) any    { return min(number(a), number(b)) }
func greatest(a, b any) any { return max(number(a), number(b)) }

// earliest is for a time where 0 means never.
func earliest(a, b any) any {
	return min(cmp.Or(number(a), number(b)), cmp.Or(number(b), number(a)))
}

// common is for a JSON list of what is allowed.
func common(a, b any) any {
	var first, second []string
	if json.Unmarshal([]byte(text(a)), &first) != nil || json.Unmarshal([]byte(text(b)), &second) != nil {
		return nil
	}

	both := slices.DeleteFunc(slices.Clone(first), func(item string) bool { return !slices.Contains(second, item) })
	if len(both) == len(first) {
		return a
	}
	encoded, _ := json.Marshal(both) // strings always encode
	return string(encoded)
}

// commonOrAny is for a JSON list that allows everything if it is empty.
func commonOrAny(a, b any) any {
	const everything = "[]"
	switch {
	case a == everything:
		return b
	case b == everything:
		return a
	}

	if both := common(a, b); both != everything {
		return both
	}
	return nil
}

// sameOrAny is for the one name that is allowed, where an empty text allows all.
func sameOrAny(a, b any) any {
	if a == "" || b == "" || a == b {
		return cmp.Or(text(a), text(b))
	}
	return nil
}

// blocklist returns the kind of a table whose rows refuse someone. A restore inserts the rows that it lacks.
func blocklist(name, what, table, key, others string) kind {
	columns := strings.Fields(key + " " + others)
	insert := fmt.Sprintf("INSERT OR IGNORE INTO %s (%s) VALUES (?%s)", table, strings.Join(columns, ", "), strings.Repeat(", ?", len(columns)-1))
	return kind{name: name, what: what, table: table, key: key, repeat: statements(key+" "+others, insert),
		find: func(before, after state.Row) state.Row { return when(before == nil, after, others) }}
}
