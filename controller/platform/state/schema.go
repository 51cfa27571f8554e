package state

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Format is the newest state format this controller knows. A file keeps the format it was made with.
const Format = 1

// ownMigrations create the state machine's own tables. Tables and columns named local_* may differ between controllers
// and are excluded from the checksum.
var ownMigrations = []Migration{{Number: 1, SQL: `
CREATE TABLE meta (
	id INTEGER PRIMARY KEY CHECK (id = 1),
	cluster_id TEXT NOT NULL,
	format INTEGER NOT NULL,
	applied INTEGER NOT NULL,
	applied_term INTEGER NOT NULL,
	clock INTEGER NOT NULL,
	commands INTEGER NOT NULL,
	changes_after INTEGER NOT NULL
) STRICT;
CREATE TABLE local_meta (
	id INTEGER PRIMARY KEY CHECK (id = 1),
	node_id TEXT NOT NULL,
	clean INTEGER NOT NULL
) STRICT;
CREATE TABLE migrations (number INTEGER PRIMARY KEY) STRICT;
CREATE TABLE outcomes (
	idx INTEGER PRIMARY KEY,
	id TEXT NOT NULL UNIQUE,
	kind TEXT NOT NULL,
	actor TEXT NOT NULL,
	tenant TEXT NOT NULL,
	time INTEGER NOT NULL,
	expires INTEGER NOT NULL,
	reply BLOB,
	fault BLOB
) STRICT;
CREATE TABLE audit (
	idx INTEGER PRIMARY KEY,
	time INTEGER NOT NULL,
	actor TEXT NOT NULL,
	tenant TEXT NOT NULL,
	kind TEXT NOT NULL,
	id TEXT NOT NULL,
	correlation_id TEXT NOT NULL,
	reason TEXT NOT NULL,
	command_sha256 BLOB NOT NULL,
	touched TEXT NOT NULL,
	fault_code TEXT NOT NULL,
	fault_reason TEXT NOT NULL,
	fault_message TEXT NOT NULL
) STRICT;
`}, {Number: 2, SQL: `
CREATE TABLE kept_outcomes (
	idx INTEGER PRIMARY KEY,
	id TEXT NOT NULL UNIQUE,
	request BLOB NOT NULL,
	kind TEXT NOT NULL,
	actor TEXT NOT NULL,
	tenant TEXT NOT NULL,
	time INTEGER NOT NULL,
	expires INTEGER NOT NULL,
	reply BLOB
) STRICT;
CREATE TABLE kept_counts (
	actor TEXT PRIMARY KEY,
	count INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`}, {Number: 3, SQL: rebuildSchema}, {Number: 790, SQL: finalizedSchema}, clockSteps}

// schema holds the migrations and alterations in this binary, sorted by number.
type schema struct {
	migrations  []Migration
	alterations []Alteration
}

func (s schema) numbers() (out []int) {
	for _, m := range s.migrations {
		out = append(out, m.Number)
	}
	for _, c := range s.alterations {
		out = append(out, c.Number)
	}
	slices.Sort(out)
	return out
}

func (s schema) alteration(number int) *Alteration {
	for i := range s.alterations {
		if s.alterations[i].Number == number {
			return &s.alterations[i]
		}
	}
	return nil
}

// plan collects the migrations and alterations of all modules and rejects duplicates.
func plan(modules []Module) (s schema, err error) {
	s.migrations = slices.Clone(ownMigrations)
	owner, named := map[int]string{}, map[string]bool{}
	s.alterations = []Alteration{auditEvents, {Number: 9450}, {Number: Floor}, release13}
	for _, number := range s.numbers() {
		owner[number] = "state"
	}
	take := func(number int, module string) error {
		if other, double := owner[number]; double {
			return fmt.Errorf("state: migration %d of %s is taken by %s", number, module, other)
		}
		owner[number] = module
		return nil
	}
	for _, m := range modules {
		if named[m.Name] {
			return s, fmt.Errorf("state: module %q is given twice", m.Name)
		}
		named[m.Name] = true
		for _, g := range m.Migrations {
			if err := take(g.Number, m.Name); err != nil {
				return s, err
			}
			if !g.creates() {
				return s, fmt.Errorf("state: migration %d of %s does more than create tables and indexes: make it an alteration",
					g.Number, m.Name)
			}
			s.migrations = append(s.migrations, g)
		}
		for _, c := range m.Alterations {
			if err := take(c.Number, m.Name); err != nil {
				return s, err
			}
			s.alterations = append(s.alterations, c)
		}
	}
	slices.SortFunc(s.migrations, func(a, b Migration) int { return a.Number - b.Number })
	slices.SortFunc(s.alterations, func(a, b Alteration) int { return a.Number - b.Number })
	return s, nil
}

// create writes the floor's schema to an empty file. It uses one transaction, so a crash leaves the file empty or
// complete. Opening the file adds the later tables.
func create(ctx context.Context, s *session, known schema, clusterID, nodeID string) error {
	return s.inTransaction(ctx, func() error {
		if err := run(ctx, s, known.migrations[:1], "migrations"); err != nil {
			return err
		}
		if _, err := s.ExecContext(ctx, `INSERT INTO meta (id, cluster_id, format, applied, applied_term, clock, commands, changes_after)
			VALUES (1, ?, ?, 0, 0, 0, 0, 0)`, clusterID, Format); err != nil {
			return err
		}
		if _, err := s.ExecContext(ctx, "INSERT INTO local_meta (id, node_id, clean) VALUES (1, ?, 0)", nodeID); err != nil {
			return err
		}
		return known.runToFloor(ctx, s)
	})
}

// Numbers returns the sorted numbers of all migrations and alterations of these modules and of the state machine
// itself. They determine whether this binary can read a state.
func Numbers(modules []Module) ([]int, error) {
	s, err := plan(modules)
	return s.numbers(), err
}

// readMigrations returns the numbers that are in force or whose rebuild has started.
func readMigrations(ctx context.Context, q Querier) ([]int, error) {
	return readNumbers(ctx, q, "SELECT number FROM migrations ORDER BY number")
}

func readNumbers(ctx context.Context, q Querier, query string) (have []int, err error) {
	rows, err := q.QueryContext(ctx, query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var n int
		if err := rows.Scan(&n); err != nil {
			return nil, err
		}
		have = append(have, n)
	}
	return have, rows.Err()
}

// localSchema lists the migrations that this controller has run before they came into force. Their tables stay empty
// until then. An older binary ignores this list and can still use the file.
const localSchema = "CREATE TABLE IF NOT EXISTS local_migrations (number INTEGER PRIMARY KEY) STRICT"

// upgrade creates, in one transaction, the tables that this binary defines and the file lacks. It refuses a file in
// which an unknown change is in force.
func upgrade(ctx context.Context, s *session, known schema, now time.Time) error {
	force, err := readMigrations(ctx, s)
	if err != nil {
		return err
	}
	numbers := known.numbers()
	if newer := slices.DeleteFunc(slices.Clone(force), func(n int) bool { return slices.Contains(numbers, n) }); len(newer) > 0 {
		return fault.New(fault.Refused, "schema-newer",
			"a newer csm-controller changed the schema of the state (%v), this one does not know it", newer).
			Do("start the controller version that made it or a newer one, or remove this controller and let it join again")
	}
	return s.inTransaction(ctx, func() error {
		if err := createMissing(ctx, s, known.migrations); err != nil {
			return err
		}
		return noteSince(ctx, s, known, now)
	})
}

// createMissing runs those of the migrations that have not run on this file, without bringing them into force.
func createMissing(ctx context.Context, s *session, migrations []Migration) error {
	if _, err := s.ExecContext(ctx, localSchema); err != nil {
		return err
	}
	have, err := readNumbers(ctx, s, "SELECT number FROM migrations UNION SELECT number FROM local_migrations")
	if err != nil {
		return err
	}

	missing := slices.DeleteFunc(slices.Clone(migrations), func(m Migration) bool { return slices.Contains(have, m.Number) })
	return run(ctx, s, missing, "local_migrations")
}

// run executes migrations and records their numbers in the table named by note.
func run(ctx context.Context, s *session, migrations []Migration, note string) error {
	for _, m := range migrations {
		if _, err := s.Plain.ExecContext(ctx, m.SQL); err != nil {
			return fmt.Errorf("migration %d: %w", m.Number, err)
		}
		if _, err := s.ExecContext(ctx, "INSERT INTO "+note+" (number) VALUES (?)", m.Number); err != nil {
			return err
		}
	}
	return nil
}

var comment = regexp.MustCompile(`--[^\n]*`)

// creates reports whether a migration only creates tables and indexes. Controllers run a migration at different
// indexes, whenever each is upgraded. Changing rows or existing columns would therefore make their states diverge, and
// needs an Alteration.
func (m Migration) creates() bool {
	for statement := range strings.SplitSeq(comment.ReplaceAllString(m.SQL, ""), ";") {
		words := strings.Fields(statement)
		if len(words) == 0 {
			continue
		}
		if len(words) < 3 || words[0] != "CREATE" || !slices.Contains([]string{"TABLE", "INDEX", "UNIQUE"}, words[1]) {
			return false
		}
	}
	return true
}
