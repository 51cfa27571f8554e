package ledger_test

import (
	"context"
	"database/sql"
	"regexp"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgertest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

// planned asks SQLite how it finds the rows of each query.
type planned struct {
	state.Viewer
	t *testing.T
}

func (p planned) View(ctx context.Context, read func(context.Context, state.Querier) error) error {
	return p.Viewer.View(ctx, func(ctx context.Context, q state.Querier) error { return read(ctx, planning{q, p.t}) })
}

type planning struct {
	state.Querier
	t *testing.T
}

func (p planning) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	p.look(ctx, query, args)
	return p.Querier.QueryContext(ctx, query, args...)
}

func (p planning) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	p.look(ctx, query, args)
	return p.Querier.QueryRowContext(ctx, query, args...)
}

var (
	// selective matches conditions that select few rows. Other conditions, such as state or template, scan in order
	// until the page is full.
	selective = regexp.MustCompile(`(c\.|WHERE |AND )(sha256|serial|issuer|cluster|node|identity|key_sha256|seq) (=|>=|IN) `)
	whole     = regexp.MustCompile(`^SCAN (c|certificates|revocations|u)\b`)
)

func (p planning) look(ctx context.Context, query string, args []any) {
	rows, err := p.Querier.QueryContext(ctx, "EXPLAIN QUERY PLAN "+query, args...)
	if err != nil {
		p.t.Errorf("%s: %v", query, err)
		return
	}
	defer rows.Close()
	for rows.Next() {
		var id, parent, unused int
		var step string
		if err := rows.Scan(&id, &parent, &unused, &step); err != nil {
			p.t.Error(err)
		}
		if whole.MatchString(step) && selective.MatchString(query) {
			p.t.Errorf("%s\nreads the whole table: %s", query, step)
		}
	}
}

// TestNoSearchReadsTheWholeLedger looks at every query of the contract.
func TestNoSearchReadsTheWholeLedger(t *testing.T) {
	ledgertest.Run(t, func(t *testing.T) *ledgertest.Fixture {
		l := statetest.New(t, ledger.Module(ledgertest.AnyIssuer{}))
		reader := planned{l.Store, t}
		return &ledgertest.Fixture{Ledger: ledger.NewReplicated(reader, l.Clock), Log: l, Reader: reader, Now: l.Clock.Now,
			Advance: l.Clock.Advance}
	})
}
