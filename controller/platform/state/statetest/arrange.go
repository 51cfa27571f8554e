package statetest

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Must applies a command as the actor "test". The test ends if the command is refused.
func (l *Log) Must(t testing.TB, command proto.Message) state.Result {
	t.Helper()
	result, err := l.Propose(t.Context(), state.Proposal{Actor: "test", Command: command})
	if err != nil {
		t.Fatalf("%T: %v", command, err)
	}
	return result
}

// Expect proposes a command that must be refused with the reason, or must succeed if reason is empty.
func (l *Log) Expect(t testing.TB, reason string, command proto.Message) {
	t.Helper()
	_, err := l.Propose(t.Context(), state.Proposal{Actor: "test", Command: command})
	if (err == nil) != (reason == "") || err != nil && !fault.HasReason(err, reason) {
		t.Fatalf("%T: got %v, want the reason %q", command, err, reason)
	}
}

// Row holds values by the names of their columns.
type Row map[string]any

// Seeder writes rows into the tables of other packages, for tests of code that only reads them.
type Seeder struct {
	table string
	row   Row
}

// Module must be among the modules of the Log that Insert gets. It takes over the command TermStart.
func (s *Seeder) Module() state.Module {
	return state.Module{Name: "seeder", Commands: func(r *state.Registry) { state.Handle(r, s.apply) }}
}

// Insert adds a row. Required columns that it does not name get their zero value.
func (s *Seeder) Insert(t testing.TB, l *Log, table string, row Row) {
	t.Helper()
	s.table, s.row = table, row
	l.Must(t, &clusterv1.TermStart{})
}

func (s *Seeder) apply(a *state.Apply, _ *clusterv1.TermStart) (*clusterv1.Empty, error) {
	a.Routine()
	required, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (column [2]string, err error) {
		err = r.Scan(&column[0], &column[1])
		return column, err
	}, `SELECT name, type FROM pragma_table_info(?) WHERE "notnull" AND dflt_value IS NULL`, s.table)
	if err != nil {
		return nil, err
	}
	var names, marks []string
	var values []any
	for name, value := range s.row {
		names, marks, values = append(names, name), append(marks, "?"), append(values, value)
	}
	zero := map[string]string{"TEXT": "''", "INTEGER": "0", "BLOB": "x''"}
	for _, column := range required {
		if _, named := s.row[column[0]]; !named {
			names, marks = append(names, column[0]), append(marks, zero[column[1]])
		}
	}
	_, err = a.Exec(fmt.Sprintf(`INSERT INTO %s (%s) VALUES (%s)`, s.table, strings.Join(names, ","), strings.Join(marks, ",")), values...)
	return &clusterv1.Empty{}, err
}
