package state

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Alteration changes tables that may hold rows. Every controller runs it at the same raft index, inside the batch's
// transaction, after an administrator has finalized the upgrade. Until then the old schema stays in use. Handlers and
// queries must work with both schemas, and call Apply.InForce where the two differ.
type Alteration struct {
	// Number is unique among the migrations and alterations of all modules. It never changes.
	Number int
	// SQL runs in one command and blocks writers, so its cost must not depend on the table's size. Use ALTER TABLE …
	// ADD COLUMN with a constant default, or create the tables and indexes that Rebuild needs. SQL is empty if only a
	// rule in Apply changes.
	SQL string
	// Rebuild names a table to recreate, for changes that ALTER TABLE cannot make. SQL must create the new table as
	// "<table>_next" and give its indexes unused names. The rows are copied in chunks while writes continue, and then
	// the new table replaces the old one. New columns get their defaults. Constraints may be relaxed but never
	// tightened.
	Rebuild string
	// Opens has the same meaning as Migration.Opens.
	Opens string
}

// schemaKind is the only command kind whose content determines whether this binary supports the command.
var schemaKind = Kind(&clusterv1.ChangeSchema{})

// copyRows is how many rows one command copies or removes by default. That takes tens of milliseconds.
const copyRows, mostRows = 500, 50_000

// force is the set of migrations and alterations in force. It is immutable, because a batch may be rolled back.
type force []int

func (f force) has(number int) bool { return slices.Contains(f, number) }

func (f force) with(numbers []int) force {
	if len(numbers) == 0 {
		return f
	}
	return append(slices.Clone(f), numbers...)
}

// InForce reports whether a migration or alteration is in force at this command. All controllers get the same answer.
func (a *Apply) InForce(number int) bool { return a.force.has(number) }

// InForce reports whether a migration or alteration is in force in the state that readers see.
func (s *Store) InForce(number int) bool { return s.inForce.Load().has(number) }

// InForce reports whether a migration or alteration is in force in the state that q reads. Use it in logic that Apply
// and readers share. While releases are mixed, every controller follows the rules of the older one.
func InForce(ctx context.Context, q Querier, number int) (in bool, err error) {
	s, _ := q.(*session)
	if s != nil && s.inForce[number] {
		return true, nil
	}
	err = q.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM migrations WHERE number = ?1) AND NOT EXISTS "+
		"(SELECT 1 FROM schema_rebuild WHERE number = ?1 AND phase = '"+copying+"')", number).Scan(&in)
	if in && s != nil && s.inForce != nil {
		s.inForce[number] = true
	}
	return in, err
}

// Known returns the sorted numbers of all migrations and alterations in this binary.
func (s *Store) Known() []int { return s.schema.numbers() }

// Pending returns, in order, the Known numbers that still need a ChangeSchema command.
func (s *Store) Pending(ctx context.Context) (pending []int, err error) {
	err = s.View(ctx, func(ctx context.Context, q Querier) error {
		done, err := readNumbers(ctx, q,
			"SELECT number FROM migrations WHERE number NOT IN (SELECT number FROM schema_rebuild) ORDER BY number")
		pending = slices.DeleteFunc(s.Known(), func(n int) bool { return slices.Contains(done, n) })
		return err
	})
	return pending, err
}

// Begun returns the number of the alteration whose table is being rebuilt, or 0 if there is none.
func (s *Store) Begun(ctx context.Context) (number int, err error) {
	err = s.View(ctx, func(ctx context.Context, q Querier) error {
		return q.QueryRowContext(ctx, "SELECT coalesce(max(number), 0) FROM schema_rebuild").Scan(&number)
	})
	return number, err
}

// knows reports whether this binary has the change that a ChangeSchema command names. It returns true for a malformed
// command, which the handler then rejects.
func (s *Store) knows(command []byte) bool {
	c := &clusterv1.ChangeSchema{}
	return proto.Unmarshal(command, c) != nil || slices.Contains(s.Known(), int(c.Number))
}

// readForce returns the numbers in force. An alteration that rebuilds a table counts only after all rows are copied.
func readForce(ctx context.Context, q Querier) (force, error) {
	return readNumbers(ctx, q,
		"SELECT number FROM migrations WHERE number NOT IN (SELECT number FROM schema_rebuild WHERE phase = '"+copying+"') ORDER BY number")
}

// unsound marks an error as local to this machine, regardless of its SQLite code. The leader has already tested the
// change, and the other controllers have applied it.
type unsound struct{ error }

func (u unsound) Unwrap() error { return u.error }

// changeSchema handles ChangeSchema.
func (s *Store) changeSchema(a *Apply, c *clusterv1.ChangeSchema) (*clusterv1.SchemaChanged, error) {
	number := int(c.Number)
	reply, err := s.schema.advanceGate(a, number, piece(c.Rows))
	if err == nil || errors.As(err, new(*fault.Error)) {
		return reply, err
	}
	return nil, unsound{fault.Wrap(err, fault.Internal, "schema-change-failed",
		"change %d of the schema failed on this controller", number).
		Do("if the other controllers work, move the folder `state` away and start this one again: it gets the state from them")}
}

// piece limits the number of rows that one command processes.
func piece(rows uint32) int {
	if rows == 0 {
		return copyRows
	}
	return int(min(rows, mostRows))
}

// advanceGate brings all steps of a release into force in one command. Handlers ask only for Release13, so a step that
// fills a table must not run before they begin to write it.
func (s schema) advanceGate(a *Apply, number, rows int) (reply *clusterv1.SchemaChanged, err error) {
	if number <= Floor || number > Release13 {
		return s.advance(a, number, rows)
	}
	for _, n := range s.numbers() {
		if n <= Floor || n > Release13 {
			continue
		}
		if reply, err = s.advance(a, n, rows); err != nil || !reply.Done {
			break
		}
	}
	return reply, err
}

func (s schema) advance(a *Apply, number, rows int) (*clusterv1.SchemaChanged, error) {
	r, err := readRebuild(a)
	if err != nil {
		return nil, err
	}
	alteration := s.alteration(number)
	switch {
	case a.force.has(number) && (r == nil || r.number != number):
		return &clusterv1.SchemaChanged{Done: true}, nil
	case r != nil && r.number != number:
		return nil, fault.New(fault.Conflict, "schema-busy", "change %d of the schema is still under way", r.number).
			Do("wait until it is done")
	case r != nil:
		return r.advance(a, rows)
	}
	if _, err := a.Exec("INSERT INTO migrations (number) VALUES (?)", number); err != nil {
		return nil, err
	}
	if alteration != nil {
		if alteration.SQL != "" {
			if _, err := a.Exec(alteration.SQL); err != nil {
				return nil, err
			}
		}
		if alteration.Rebuild != "" {
			if r, err = beginRebuild(a, alteration); err != nil {
				return nil, err
			}
			return r.advance(a, rows)
		}
	}
	a.entering = append(a.entering, number)
	return &clusterv1.SchemaChanged{Done: true}, nil
}

// TrySchema runs the first command of a migration or alteration and rolls it back. This keeps a change that would fail
// on every controller out of the log.
func (s *Store) TrySchema(number int) (err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.failed != nil {
		return s.failed
	}
	b := &batch{store: s, w: s.current.writer, head: s.head}
	if err := b.exec("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.exec("ROLLBACK")) }()
	if _, err := s.changeSchema(b.apply(s.head.applied+1, &clusterv1.Envelope{}),
		&clusterv1.ChangeSchema{Number: uint32(number), Rows: 1}); err != nil {
		return fmt.Errorf("try schema %d: %w", number, err)
	}
	return nil
}
