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

// Alteration changes tables that may hold rows. Every controller runs it at the same raft index, inside the transaction of its
// batch, once an administrator has finalized the upgrade. Until then the old schema serves: handlers and queries of this release work
// with both, and ask Apply.InForce where it makes a difference.
type Alteration struct {
	// Number is unique over the migrations and alterations of all modules and never changes.
	Number int
	// SQL runs in one command while writers wait, so it takes no longer for a large table than for a small one: ALTER TABLE …
	// ADD COLUMN with a constant default, or the tables and indexes that Rebuild needs. Empty where only a rule of Apply changes.
	SQL string
	// Rebuild names a table that is made anew, for what ALTER TABLE cannot do: SQL creates it as "<table>_next", with indexes of
	// names that are free. Its rows are copied piece by piece while writers go on; then it takes the place of the old one. A
	// column that the old table lacks gets its default. A constraint may become weaker, never stricter.
	Rebuild string
	// Opens is Migration.Opens.
	Opens string
}

// schemaKind is the one command whose content decides whether this program knows it.
var schemaKind = Kind(&clusterv1.ChangeSchema{})

// copyRows is how many rows one command copies or removes: some hundredths of a second.
const copyRows = 500

// force is the set of migrations and alterations that are in force. It is never written to: a batch may still be undone.
type force []int

func (f force) has(number int) bool { return slices.Contains(f, number) }

func (f force) with(numbers []int) force {
	if len(numbers) == 0 {
		return f
	}
	return append(slices.Clone(f), numbers...)
}

// InForce says whether a migration or alteration is in force at this command. All controllers say the same.
func (a *Apply) InForce(number int) bool { return a.force.has(number) }

// InForce says whether a migration or alteration is in force in the state that readers see.
func (s *Store) InForce(number int) bool { return s.inForce.Load().has(number) }

// Known are the numbers of all migrations and alterations that this program has, in order.
func (s *Store) Known() []int { return s.schema.numbers() }

// Pending are those of Known that still need a ChangeSchema, in order.
func (s *Store) Pending(ctx context.Context) (pending []int, err error) {
	err = s.View(ctx, func(ctx context.Context, q Querier) error {
		done, err := readNumbers(ctx, q, "SELECT number FROM migrations WHERE number NOT IN (SELECT number FROM schema_rebuild) ORDER BY number")
		pending = slices.DeleteFunc(s.Known(), func(n int) bool { return n == Finalizing || slices.Contains(done, n) })
		return err
	})
	return pending, err
}

// Begun is the alteration whose table is being made anew, 0 when there is none.
func (s *Store) Begun(ctx context.Context) (number int, err error) {
	err = s.View(ctx, func(ctx context.Context, q Querier) error {
		return q.QueryRowContext(ctx, "SELECT coalesce(max(number), 0) FROM schema_rebuild").Scan(&number)
	})
	return number, err
}

// knows says whether this program has what a ChangeSchema brings into force. One that cannot be read is refused by its handler.
func (s *Store) knows(command []byte) bool {
	c := &clusterv1.ChangeSchema{}
	return proto.Unmarshal(command, c) != nil || slices.Contains(s.Known(), int(c.Number))
}

// readForce reads what is in force: an alteration that rebuilds a table is not before all its rows are copied.
func readForce(ctx context.Context, q Querier) (force, error) {
	return readNumbers(ctx, q, "SELECT number FROM migrations WHERE number NOT IN (SELECT number FROM schema_rebuild WHERE phase = '"+copying+"') ORDER BY number")
}

// unsound marks an error that only this machine met, whatever SQLite calls it: the leader has tried the change, and the others
// have done it.
type unsound struct{ error }

func (u unsound) Unwrap() error { return u.error }

// changeSchema handles ChangeSchema.
func (s *Store) changeSchema(a *Apply, c *clusterv1.ChangeSchema) (*clusterv1.SchemaChanged, error) {
	number := int(c.Number)
	reply, err := s.advance(a, number, piece(c.Rows))
	if err == nil || errors.As(err, new(*fault.Error)) {
		return reply, err
	}
	return nil, unsound{fault.Wrap(err, fault.Internal, "schema-change-failed", "change %d of the schema failed on this controller", number).
		Do("if the other controllers work, move the folder `state` away and start this one again: it gets the state from them")}
}

// piece bounds what one command may be asked to do.
func piece(rows uint32) int {
	if rows == 0 {
		return copyRows
	}
	return int(min(rows, 100*copyRows))
}

func (s *Store) advance(a *Apply, number, rows int) (*clusterv1.SchemaChanged, error) {
	r, err := readRebuild(a)
	if err != nil {
		return nil, err
	}
	alteration := s.schema.alteration(number)
	switch {
	case r != nil && r.number != number:
		return nil, fault.New(fault.Conflict, "schema-busy", "change %d of the schema is still under way", r.number).Do("wait until it is done")
	case r != nil:
		return r.advance(a, rows)
	case a.force.has(number):
		return &clusterv1.SchemaChanged{Done: true}, nil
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

// TrySchema runs the first command that brings a migration or alteration into force and takes it back: what would fail everywhere must not enter the log.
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
	if _, err := s.changeSchema(b.apply(s.head.applied+1, &clusterv1.Envelope{}), &clusterv1.ChangeSchema{Number: uint32(number), Rows: 1}); err != nil {
		return fmt.Errorf("try schema %d: %w", number, err)
	}
	return nil
}
