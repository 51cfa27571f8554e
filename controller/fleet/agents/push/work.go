package push

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// renewalLead starts the agents before a renewal is due. A node with an installed agent then finds its pushed
// neighbours connected, and they can prove it.
const renewalLead = 2 * time.Minute

// hasWork reports whether a cluster needs its pushed agents: to change a store, to prove a neighbour, or to answer the
// gates of a rollout, rotation or migration. Work that cannot proceed does not count, because it would keep them running.
func hasWork(ctx context.Context, q state.Querier, cluster string, targets []Target, now time.Time) (busy bool, err error) {
	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM rollouts WHERE cluster = ?1 AND end_ms = 0)
		OR EXISTS (SELECT 1 FROM rotations WHERE cluster = ?1 AND ended_ms = 0)
		OR EXISTS (SELECT 1 FROM ring_migrations WHERE cluster = ?1 AND end_ms = 0)
		OR EXISTS (SELECT 1 FROM system_rotations WHERE ended_ms = 0)
		OR EXISTS (SELECT 1 FROM moves m JOIN nodes n ON n.name = m.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
			WHERE m.cluster = ?1 AND m.state = 'open' AND m.expires_ms > ?2 AND g.connected = 1)`, cluster, now.UnixMilli()).Scan(&busy)
	if err != nil || busy {
		return busy, err
	}
	due, err := dueStores(ctx, q, cluster, now)
	if err != nil || len(due) == 0 {
		return false, err
	}
	freezes, err := freeze.ListAt(ctx, q, now)
	if err != nil {
		return false, err
	}
	var nodes []string
	due = slices.DeleteFunc(due, func(s dueStore) bool {
		reachable := s.connected || slices.ContainsFunc(targets, func(t Target) bool { return t.Node == s.node && t.mayStart(now) })
		return !reachable || freezes.On(s.node) != nil
	})
	for _, s := range due {
		nodes = append(nodes, s.node)
	}
	if len(nodes) == 0 {
		return false, nil
	}
	obstacles, err := registry.Obstacles(ctx, q, now, cluster, nodes...)
	return slices.ContainsFunc(due, func(s dueStore) bool {
		return !slices.ContainsFunc(obstacles[s.node], func(o registry.Obstacle) bool { return o.Store == "" || o.Store == s.store })
	}), err
}

type dueStore struct {
	node, store string
	connected   bool
}

// dueStores returns the stores that wait for a change, a renewal, a proof or the end of an interrupted install.
func dueStores(ctx context.Context, q state.Querier, cluster string, now time.Time) ([]dueStore, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (s dueStore, err error) { return s, r.Scan(&s.node, &s.store, &s.connected) },
		`SELECT s.node, s.store, g.connected FROM nodes n JOIN stores s ON s.node = n.name
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.cluster = ? AND (s.installed < s.generation OR s.renew_at_ms BETWEEN 1 AND ? OR s.state = ?
			OR n.running = 1 AND (s.unproved = 1 OR s.state = ?)) ORDER BY s.name`,
		cluster, now.Add(renewalLead).UnixMilli(), int(agentv1.InstallState_INSTALL_STATE_MOVING),
		int(agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN))
}
