package state

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// finalizedSchema records what administrators have finalized.
const finalizedSchema = "CREATE TABLE finalized_schema (number INTEGER PRIMARY KEY) STRICT"

// UpgradeName is the resource that changes when an upgrade is finalized.
const UpgradeName = "system/upgrade"

// NotFinalized is the remedy for an operation that needs a migration or alteration that is not yet in force.
const NotFinalized = "upgrade every controller (`csm system plan-upgrade` shows how far they are), then run `csm system finalize-upgrade`"

// NotUpgraded is the error of an operation that needs a migration or alteration that is not yet in force. Its class is
// Unavailable, because the same request succeeds later: agents retry it, and csm asks the next controller.
func NotUpgraded(format string, args ...any) *fault.Error {
	return fault.New(fault.Unavailable, "not-upgraded", format, args...).Do(NotFinalized)
}

// finalize handles FinalizeUpgrade.
func finalize(a *Apply, c *clusterv1.FinalizeUpgrade) (*clusterv1.Empty, error) {
	if len(c.Numbers) == 0 {
		return nil, fault.New(fault.Invalid, "nothing-to-finalize", "the command names no change of the schema")
	}
	for _, n := range c.Numbers {
		if _, err := a.Exec("INSERT INTO finalized_schema (number) VALUES (?) ON CONFLICT DO NOTHING", n); err != nil {
			return nil, err
		}
	}
	a.Touch(Updated, UpgradeName)
	return &clusterv1.Empty{}, nil
}

// Finalized returns the Pending numbers that an administrator has allowed to come into force.
func (s *Store) Finalized(ctx context.Context) (numbers []int, err error) {
	pending, err := s.Pending(ctx)
	if err != nil || len(pending) == 0 {
		return nil, err
	}
	err = s.View(ctx, func(ctx context.Context, q Querier) error {
		numbers, err = readNumbers(ctx, q, "SELECT number FROM finalized_schema ORDER BY number")
		return err
	})
	return slices.DeleteFunc(numbers, func(n int) bool { return !slices.Contains(pending, n) }), err
}

// PendingSince returns when this controller first ran a binary that knows all Pending numbers. It returns the zero time
// if nothing is pending.
func (s *Store) PendingSince() (since time.Time) {
	for number, at := range *s.since.Load() {
		if at.After(since) && !s.InForce(number) {
			since = at
		}
	}
	return since
}

// noteSince records when this controller first knew each change that is not yet in force.
func noteSince(ctx context.Context, s *session, known schema, now time.Time) error {
	if _, err := s.ExecContext(ctx,
		"CREATE TABLE IF NOT EXISTS local_since (number INTEGER PRIMARY KEY, since INTEGER NOT NULL) STRICT"); err != nil {
		return err
	}
	for _, n := range known.numbers() {
		if _, err := s.ExecContext(ctx,
			"INSERT INTO local_since (number, since) SELECT ?1, ?2 WHERE ?1 NOT IN (SELECT number FROM migrations) ON CONFLICT DO NOTHING",
			n, now.UnixMilli()); err != nil {
			return err
		}
	}
	_, err := s.ExecContext(ctx, "DELETE FROM local_since WHERE number IN (SELECT number FROM migrations)")
	return err
}

func readSince(ctx context.Context, q Querier) (map[int]time.Time, error) {
	rows, err := q.QueryContext(ctx, "SELECT number, since FROM local_since")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	out := map[int]time.Time{}
	for rows.Next() {
		var number int
		var ms int64
		if err := rows.Scan(&number, &ms); err != nil {
			return nil, err
		}
		out[number] = Time(ms)
	}
	return out, rows.Err()
}

// Opens describes the features that these migrations and alterations enable, migrations first.
func (s *Store) Opens(numbers []int) (out []string) {
	add := func(number int, words string) {
		if words != "" && slices.Contains(numbers, number) && !slices.Contains(out, words) {
			out = append(out, words)
		}
	}
	for _, m := range s.schema.migrations {
		add(m.Number, m.Opens)
	}
	for _, c := range s.schema.alterations {
		add(c.Number, c.Opens)
	}
	return out
}

// TableCopy describes a table that an alteration copies while the controller keeps serving requests.
type TableCopy struct {
	Table string
	Rows  int64
	// Bytes is the size of the copy, estimated from a sample of rows.
	Bytes int64
}

// Copies returns the tables that must be copied to bring these numbers into force.
func (s *Store) Copies(ctx context.Context, numbers []int) (out []TableCopy, err error) {
	err = s.View(ctx, func(ctx context.Context, q Querier) error {
		for _, c := range s.schema.alterations {
			if c.Rebuild == "" || !slices.Contains(numbers, c.Number) {
				continue
			}
			size, err := measure(ctx, q, c.Rebuild)
			if err != nil {
				return fmt.Errorf("measure %s: %w", c.Rebuild, err)
			}
			out = append(out, size)
		}
		return nil
	})
	return out, err
}

// measure counts a table's rows and estimates its size, indexes included. It samples a thousand rows, because reading a
// large table takes too long.
func measure(ctx context.Context, q Querier, table string) (TableCopy, error) {
	const sample, overhead = 1000, 12 // overhead: approximate bytes that SQLite adds per table or index entry
	t := TableCopy{Table: table}
	if err := q.QueryRowContext(ctx, "SELECT count(*) FROM "+quote(table)).Scan(&t.Rows); err != nil {
		return t, err
	}
	columns, err := names(ctx, q,
		"SELECT name FROM pragma_table_info(?1) UNION ALL SELECT c.name FROM pragma_index_list(?1) i, pragma_index_info(i.name) c WHERE c.name IS NOT NULL", table)
	if err != nil || len(columns) == 0 {
		return t, err
	}
	weights := make([]string, len(columns))
	for i, c := range columns {
		weights[i] = "coalesce(length(CAST(" + quote(c) + " AS BLOB)), 0)"
	}
	var indexes int64
	if err := q.QueryRowContext(ctx, "SELECT count(*) FROM pragma_index_list(?)", table).Scan(&indexes); err != nil {
		return t, err
	}
	var each float64
	err = q.QueryRowContext(ctx,
		fmt.Sprintf("SELECT coalesce(avg(%s), 0) FROM (SELECT * FROM %s LIMIT %d)", strings.Join(weights, " + "), quote(table), sample)).
		Scan(&each)
	t.Bytes = int64(each+float64(overhead*(1+indexes))) * t.Rows
	return t, err
}
