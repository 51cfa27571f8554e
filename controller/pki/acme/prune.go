package acme

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	// keepUnused is longer than any certificate lasts, so a client that renews keeps its account.
	keepUnused = 400 * 24 * time.Hour
	// pruneBatch is how many rows of each kind one command deletes.
	pruneBatch = 500
)

type garbage struct {
	orders   []string
	keys     []Key
	accounts []Account
}

func findGarbage(ctx context.Context, q state.Querier, now time.Time) (g garbage, err error) {
	if g.orders, err = state.Collect(ctx, q, state.Text, `SELECT id FROM acme_orders WHERE delete_ms <= ? ORDER BY delete_ms, id LIMIT ?`,
		now.UnixMilli(), pruneBatch); err != nil {
		return g, err
	}
	if g.keys, err = state.Collect(ctx, q, scanKey, selectKey+`expire_ms <= ? ORDER BY directory, id LIMIT ?`,
		now.UnixMilli(), pruneBatch); err != nil {
		return g, err
	}
	g.accounts, err = state.Collect(ctx, q, scanAccount, selectAccount+`max(create_ms, order_ms) <= ? ORDER BY +id LIMIT ?`,
		now.Add(-keepUnused).UnixMilli(), pruneBatch)
	return g, err
}

// Prune deletes expired orders and keys, and accounts that have been unused for 400 days. It proposes nothing if there
// are none.
func Prune(ctx context.Context, store state.Viewer, log state.Log, now time.Time) error {
	for {
		g, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) (garbage, error) { return findGarbage(ctx, q, now) })
		if err != nil || len(g.orders)+len(g.keys)+len(g.accounts) == 0 {
			return err
		}
		if _, err := log.Propose(ctx, state.Proposal{Actor: "system", Command: &clusterv1.PruneAcme{}}); err != nil {
			return err
		}
		if max(len(g.orders), len(g.keys), len(g.accounts)) < pruneBatch {
			return nil
		}
	}
}

func prune(a *state.Apply, _ *clusterv1.PruneAcme) (*clusterv1.Empty, error) {
	g, err := findGarbage(a.Context(), a.Querier(), a.SteadyNow())
	if err != nil {
		return nil, err
	}
	for _, id := range g.orders {
		for _, rows := range []string{`acme_orders WHERE id`, `acme_authorizations WHERE order_id`} {
			if _, err := a.Exec(`DELETE FROM `+rows+` = ?`, id); err != nil {
				return nil, err
			}
		}
	}
	for _, k := range g.keys {
		if err := removeKey(a, k); err != nil {
			return nil, err
		}
	}
	for _, account := range g.accounts {
		if err := removeAccount(a, account); err != nil {
			return nil, err
		}
		a.Record(accountDeleted.On(account.Name()).With("why", "unused"))
	}
	return &clusterv1.Empty{}, nil
}
