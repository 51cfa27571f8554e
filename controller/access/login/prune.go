package login

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// keepExpiredKeys is how long an expired API key stays listed, so that its holder learns why it fails.
const keepExpiredKeys = 30 * day

// Each query selects one batch of what is due, given its argument from pruneCutoffs.
const (
	dueSessions  = `SELECT id FROM login_sessions WHERE idle_time <= ?1 ORDER BY idle_time, id LIMIT 500`
	dueTokenKeys = `SELECT id FROM login_token_keys WHERE retire_time BETWEEN 1 AND ?1`
	dueLinks     = `SELECT user FROM login_links WHERE expire_time <= ?1`
	dueAPIKeys   = `SELECT id FROM login_api_keys WHERE expire_time <= ?1 ORDER BY id LIMIT 500`
	dueUsers     = `SELECT id FROM login_users WHERE source = 'local' AND disabled_by = ''
		AND active_time <= ?1 ORDER BY id LIMIT 100`
)

// pruneCutoffs returns the argument of each query.
func pruneCutoffs(now time.Time, unusedMs int64) map[string]int64 {
	ms := now.UnixMilli()
	cutoffs := map[string]int64{dueSessions: ms, dueTokenKeys: ms, dueLinks: ms,
		dueAPIKeys: now.Add(-keepExpiredKeys).UnixMilli(), dueUsers: 0}
	if unusedMs > 0 {
		cutoffs[dueUsers] = ms - unusedMs
	}
	return cutoffs
}

// Prune deletes what has expired and disables unused users. It writes nothing if nothing is due. The leader calls it.
func (s *Service) Prune(ctx context.Context) error {
	c := &clusterv1.PruneLogins{UnusedMs: s.config.DisableUnusedAfter.Milliseconds()}
	for query, cutoff := range pruneCutoffs(s.env.Clock.Now(), c.UnusedMs) {
		due, err := state.Select(ctx, s.env.Store, state.Text, query, cutoff)
		if err != nil {
			return err
		}
		if len(due) > 0 {
			_, err := s.env.Log.Propose(ctx, state.Proposal{Actor: systemActor, Command: c})
			return err
		}
	}
	return nil
}

func (hooks Hooks) prune(a *state.Apply, c *clusterv1.PruneLogins) (*clusterv1.Empty, error) {
	cutoffs := pruneCutoffs(a.SteadyNow(), c.UnusedMs)
	for _, t := range []struct{ table, prefix, due string }{
		{"login_sessions", SessionPrefix, dueSessions},
		{"login_token_keys", TokenKeyPrefix, dueTokenKeys},
	} {
		if _, err := deleteWhere(a, t.table, t.prefix, `id IN (`+t.due+`)`, cutoffs[t.due]); err != nil {
			return nil, err
		}
	}
	if err := hooks.deleteAPIKeys(a, `id IN (`+dueAPIKeys+`)`, cutoffs[dueAPIKeys]); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`DELETE FROM login_links WHERE user IN (`+dueLinks+`)`, cutoffs[dueLinks]); err != nil {
		return nil, err
	}
	unused, err := state.Collect(a.Context(), a.Querier(), scanUser, selectUser+`WHERE id IN (`+dueUsers+`) ORDER BY id`,
		cutoffs[dueUsers])
	if err != nil {
		return nil, err
	}
	for _, u := range unused {
		if err := hooks.disable(a, u, byInactivity); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

// RotateKeyIfDue creates the first signing key, so that no login waits for it. It replaces a key that is old, or that a removed
// controller could open. The leader calls it.
func (s *Service) RotateKeyIfDue(ctx context.Context) error {
	if !s.keyring.Unsealed() {
		return nil
	}
	keys, err := s.TokenKeys(ctx)
	if err != nil {
		return err
	}

	var replaces string
	if len(keys) > 0 {
		current, err := s.keyring.Current(ctx, keys[0].sealed)
		if err != nil {
			return err
		}
		if current && s.env.Clock.Since(keys[0].CreateTime) < rotateKeyAfter {
			return nil
		}
		replaces = keys[0].ID
	}

	if err := s.replaceKey(ctx, replaces, s.keyOverlap(), systemActor); !fault.HasReason(err, "key-replaced") {
		return err
	}
	return nil
}

// Counts holds the numbers that metrics report.
type Counts struct{ Users, Locked, Sessions, APIKeys int }

// Count returns the numbers of users, locked users, open sessions and valid API keys.
func (s *Service) Count(ctx context.Context) (Counts, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (c Counts, err error) {
		err = q.QueryRowContext(ctx, `SELECT (SELECT count(*) FROM login_users),
			(SELECT count(*) FROM login_users WHERE locked_until > ?1),
			(SELECT count(*) FROM login_sessions WHERE idle_time > ?1),
			(SELECT count(*) FROM login_api_keys WHERE expire_time > ?1)`,
			s.env.Clock.Now().UnixMilli()).Scan(&c.Users, &c.Locked, &c.Sessions, &c.APIKeys)
		return c, err
	})
}
