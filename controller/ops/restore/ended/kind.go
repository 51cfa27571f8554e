// Package ended decides which changes of the state end access, and repeats them on a restored state. It works on rows, so it sees
// every command. Nothing that it repeats admits anyone whom the restored state refuses. README.md explains the design.
package ended

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// A kind is one way in which a change of a table ends access.
type kind struct {
	// name is stored in the record, so it never changes. what is shown to people.
	name, what string
	// key lists the columns that tell the rows of the table apart. They hold no secret, because audit events show them.
	table, key string
	// find returns the values that repeat needs besides the key, or nil if the change ends nothing. A row that does not exist is nil.
	find func(before, after state.Row) state.Row
	// lifts is set for suspensions. It reports whether the change cancels the row's earlier entries.
	lifts func(before, after state.Row) bool
	// repeat ends the access in a restored state, and reports whether it still existed. It is nil if a person must do that.
	repeat func(a *state.Apply, row state.Row) (bool, error)
	// next says what the operator may have to do afterwards.
	next string
}

// entry is the stored form of one ended access.
type entry struct {
	Kind     string            `json:"kind"`
	IsLifted bool              `json:"lifted,omitempty"`
	Texts    map[string]string `json:"texts,omitempty"`
	Numbers  map[string]int64  `json:"numbers,omitempty"`
	Blobs    map[string][]byte `json:"blobs,omitempty"`
}

// Journal returns what the state must note for the record.
func Journal() state.Journal {
	j := state.Journal{Entries: findEntries}
	for _, k := range kinds {
		if !slices.Contains(j.Tables, k.table) {
			j.Tables = append(j.Tables, k.table)
		}
	}
	return j
}

func findEntries(table string, before, after state.Row) (bodies [][]byte) {
	identified := after
	if after == nil {
		identified = before
	}
	if identified == nil { // the command has inserted and deleted it
		return nil
	}

	for _, k := range kinds {
		if k.table != table {
			continue
		}
		if values := k.find(before, after); values != nil {
			bodies = append(bodies, encode(entry{Kind: k.name}, pick(identified, k.key), values))
		} else if k.lifts != nil && k.lifts(before, after) {
			bodies = append(bodies, encode(entry{Kind: k.name, IsLifted: true}, pick(identified, k.key)))
		}
	}
	return bodies
}

func encode(e entry, rows ...state.Row) []byte {
	e.Texts, e.Numbers, e.Blobs = map[string]string{}, map[string]int64{}, map[string][]byte{}
	for _, row := range rows {
		for column, value := range row {
			switch v := value.(type) {
			case string:
				e.Texts[column] = v
			case int64:
				e.Numbers[column] = v
			case []byte:
				e.Blobs[column] = v
			}
		}
	}

	body, _ := json.Marshal(e) // these types always encode
	return body
}

func (e entry) row() state.Row {
	row := state.Row{}
	for column, v := range e.Texts {
		row[column] = v
	}
	for column, v := range e.Numbers {
		row[column] = v
	}
	for column, v := range e.Blobs {
		row[column] = append([]byte{}, v...) // nil would be NULL
	}
	return row
}

// identify returns the key of a row as a text.
func (k kind) identify(row state.Row) string {
	var parts []string
	for _, value := range valuesOf(row, k.key) {
		if blob, isBlob := value.([]byte); isBlob {
			value = hex.EncodeToString(blob)
		}
		parts = append(parts, fmt.Sprint(value))
	}
	return strings.Join(parts, " ")
}

// pick returns some columns of a row. The result is never nil.
func pick(row state.Row, columns string) state.Row {
	picked := state.Row{}
	for column := range strings.FieldsSeq(columns) {
		picked[column] = row[column]
	}
	return picked
}

func valuesOf(row state.Row, columns string) (values []any) {
	for column := range strings.FieldsSeq(columns) {
		values = append(values, row[column])
	}
	return values
}

func text(value any) string {
	s, _ := value.(string)
	return s
}

func number(value any) int64 {
	n, _ := value.(int64)
	return n
}

func blob(value any) []byte {
	b, _ := value.([]byte)
	return b
}

func equal(a, b any) bool {
	return text(a) == text(b) && number(a) == number(b) && bytes.Equal(blob(a), blob(b))
}

// changed reports whether a row has stayed, and has another value in a column.
func changed(before, after state.Row, column string) bool {
	return before != nil && after != nil && !equal(before[column], after[column])
}

// when returns the columns of a row if the condition holds, and otherwise nil.
func when(condition bool, row state.Row, columns string) state.Row {
	if !condition {
		return nil
	}
	return pick(row, columns)
}

// statements returns a repeat that runs SQL statements. ?1, ?2 and so on are the values of the columns.
func statements(columns string, queries ...string) func(*state.Apply, state.Row) (bool, error) {
	return func(a *state.Apply, row state.Row) (hasEffect bool, _ error) {
		for _, query := range queries {
			n, err := state.Affected(a.Exec(query, valuesOf(row, columns)...))
			if err != nil {
				return hasEffect, err
			}
			hasEffect = hasEffect || n > 0
		}
		return hasEffect, nil
	}
}
