package database

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// Cassandra checks a password only at the login. So after a change, the leader lists the role's sessions on each node, the node's
// agent closes those connections, and the leader deletes each entry when the node no longer shows it.
//
// A dropped role gets such entries too, because a new role of its name would revive its sessions.
//
// An entry without a node stands for all nodes, and one without a client for all sessions that its node has yet to list.

const oldSessionsTable = `
CREATE TABLE database_old_sessions (
  cluster TEXT NOT NULL,
  node TEXT NOT NULL,
  client TEXT NOT NULL,
  role TEXT NOT NULL,
  change_ms INTEGER NOT NULL,
  PRIMARY KEY (cluster, node, client, role)
) STRICT, WITHOUT ROWID;`

const (
	// maxOldClients is the bound of an agent's target. The others follow as these are closed.
	maxOldClients = 256
	// oldSessionsPageAfter is far more than closing takes.
	oldSessionsPageAfter = 2 * time.Minute
	// stockPasswordCacheTime is the default of credentials_validity.
	stockPasswordCacheTime = 2 * time.Second
)

var (
	eventEndSessions = events.Type{Name: "database.end-sessions", Severity: events.Low, Security: true,
		Doc: "The passwords of roles were replaced, so CSM closes the sessions that the previous ones opened."}

	oldSessionsOpen = health.Define(health.Kind{Type: "old-sessions-open", Scope: health.Cluster, Severity: health.Warning, Worst: health.Error,
		Advice: true, Exposes: true, Check: health.CheckCassandra,
		Doc: "Sessions that a replaced password opened may still work. It is an error after two minutes."})
)

type oldSession struct {
	cluster, node, client, role string
	changed                     time.Time
}

func (o oldSession) change(remove bool) *clusterv1.OldSessionChange {
	return &clusterv1.OldSessionChange{Role: o.role, Node: o.node, Client: o.client, ChangeMs: o.changed.UnixMilli(), Remove: remove}
}

func (s *Service) oldSessions(ctx context.Context, condition string, args ...any) ([]oldSession, error) {
	return state.Select(ctx, s.Store, func(row state.Scanner) (o oldSession, err error) {
		return o, row.Scan(&o.cluster, &o.node, &o.client, &o.role, state.Millis(&o.changed))
	}, `SELECT cluster, node, client, role, change_ms FROM database_old_sessions o WHERE `+condition+` ORDER BY 1, 2, 3, 4`, args...)
}

// givesAccess selects the entries whose role has not been dropped.
const givesAccess = `NOT EXISTS (SELECT 1 FROM database_roles r WHERE r.cluster = o.cluster AND r.role = o.role
	AND r.state IN ('dropped', 'ended'))`

// CountOldSessions returns, by role, how many sessions of replaced passwords CSM has listed and not yet seen closed.
func (s *Service) CountOldSessions(ctx context.Context, cluster string) (map[string]int, error) {
	all, err := s.oldSessions(ctx, `cluster = ? AND client <> ''`, cluster)
	counts := map[string]int{}
	for _, o := range all {
		counts[o.role]++
	}
	return counts, err
}

// OldClientsOf returns the first clients whose connections the agent of a node must close.
func OldClientsOf(ctx context.Context, store state.Viewer, node string) ([]string, error) {
	return state.Select(ctx, store, state.Text, `SELECT DISTINCT client FROM database_old_sessions WHERE cluster = ? AND node = ?
		AND client <> '' ORDER BY client LIMIT ?`, resource.Parent(node), node, maxOldClients)
}

// EndSessions records that the ring has just got new passwords for these roles.
func (s *Service) EndSessions(ctx context.Context, cluster string, names []string, actor string) error {
	if len(names) == 0 || !s.Store.InForce(state.Release13) {
		return nil
	}

	if err := s.endSessions(ctx, cluster, names, s.Clock.Now()); err != nil {
		return err
	}

	event := eventEndSessions.On(Name(cluster)).With("roles", strings.Join(few.Items(names, shownItems), " "))
	event.Actor = actor
	s.Events.Record(ctx, event)
	return nil
}

// endSessions takes the latest time at which the ring gets the change.
func (s *Service) endSessions(ctx context.Context, cluster string, names []string, changed time.Time) error {
	if !s.Store.InForce(state.Release13) {
		return nil
	}

	var changes []*clusterv1.OldSessionChange
	for _, role := range names {
		changes = append(changes, oldSession{role: role, changed: changed}.change(false))
	}
	if err := s.changeOldSessions(ctx, cluster, changes); err != nil {
		return fmt.Errorf("record the end of the old sessions: %w", err)
	}
	return nil
}

func (s *Service) changeOldSessions(ctx context.Context, cluster string, changes []*clusterv1.OldSessionChange) error {
	for _, some := range Batches(changes, sizeOf) {
		if err := s.propose(ctx, cluster, systemActor, &clusterv1.SetOldSessions{Cluster: cluster, Changes: some}); err != nil {
			return err
		}
	}
	return nil
}

// AwaitSessions returns when the old sessions of a cluster are closed, or after 20 s. The work goes on either way.
func (s *Service) AwaitSessions(ctx context.Context, cluster string) error {
	changed := s.Store.Watch(Name(cluster))
	defer changed.Close()

	isTracked, patience := s.Store.InForce(state.Release13), awaitFor
	if !isTracked {
		patience = stockPasswordCacheTime
	}
	limit := s.Clock.NewTimer(patience)
	defer limit.Stop()

	for {
		open, err := s.oldSessions(ctx, `cluster = ? AND `+givesAccess, cluster)
		if err != nil || isTracked && len(open) == 0 {
			return err
		}

		select {
		case <-changed.C():
		case <-limit.Chan():
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// listing is what one node has answered about its sessions.
type listing struct {
	// clients are by role. They are nil if the node has not answered.
	clients map[string][]string
	// A password that was replaced before forgotten can open no further session.
	forgotten time.Time
}

// followOldSessions is the leader's task.
func (s *Service) followOldSessions(ctx context.Context, cluster string) error {
	open, err := s.oldSessions(ctx, `cluster = ?`, cluster)
	if err != nil || len(open) == 0 {
		return err
	}
	listings, err := s.listSessions(ctx, cluster, open)
	if err != nil {
		return err
	}

	changes := nextOldSessions(open, listings)
	if err := s.changeOldSessions(ctx, cluster, changes); err != nil {
		return err
	}
	if len(changes) == 0 && s.Clock.Since(open[0].changed) > awaitFor {
		return errUnfinished
	}
	return nil
}

// listSessions has an entry for each member of the ring. It asks only those that matter.
func (s *Service) listSessions(ctx context.Context, cluster string, open []oldSession) (map[string]listing, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return nil, err
	}
	members, err := r.members(ctx)
	if err != nil {
		return nil, err
	}

	all, matters := map[string]listing{}, map[string]bool{}
	for _, o := range open {
		matters[o.node] = true
	}
	for _, n := range members {
		all[nameOf(n)] = listing{}
	}
	members = slices.DeleteFunc(members, func(n ringdb.Node) bool { return !matters[""] && !matters[nameOf(n)] })

	answers := make([]listing, len(members))
	errs := r.Each(ctx, members, func(i int, c *ringdb.Conn) error {
		settings, err := c.Settings(ctx)
		if err != nil {
			return err
		}
		answers[i].forgotten = s.Clock.Now().Add(-settings.PasswordCacheTime)
		answers[i].clients, err = c.Sessions(ctx)
		return err
	})
	for i, n := range members {
		if errs[i] == nil {
			all[nameOf(n)] = answers[i]
		} else if ringdb.PortClosed(errs[i]) { // Cassandra closes all sessions with the port
			all[nameOf(n)] = listing{clients: map[string][]string{}, forgotten: s.Clock.Now()}
		}
	}
	return all, cmp.Or(ctx.Err(), r.Err())
}

func nameOf(n ringdb.Node) string { return cmp.Or(n.Name, n.Address) }

// nextOldSessions returns what the listings change. Each addition precedes the removal that it replaces, because a batch may fail.
func nextOldSessions(open []oldSession, listings map[string]listing) (changes []*clusterv1.OldSessionChange) {
	nodes, answers := slices.Sorted(maps.Keys(listings)), slices.Collect(maps.Values(listings))

	type key struct{ node, client, role string }
	isListed := map[key]bool{}
	for node, l := range listings {
		for role, clients := range l.clients {
			for _, client := range clients {
				isListed[key{node, client, role}] = true
			}
		}
	}

	for _, o := range open {
		l, isMember := listings[o.node]
		var next []oldSession
		switch {
		case o.client != "":
			if isMember && (l.clients == nil || isListed[key{o.node, o.client, o.role}]) {
				continue
			}
		case o.node == "":
			if slices.ContainsFunc(answers, o.isCachedBy) {
				continue
			}
			for _, node := range nodes {
				next = append(next, o.on(node, listings[node])...)
			}
		case isMember:
			if l.clients == nil || o.isCachedBy(l) {
				continue
			}
			next = o.on(o.node, l)
		}

		for _, n := range next {
			changes = append(changes, n.change(false))
		}
		changes = append(changes, o.change(true))
	}
	return changes
}

// isCachedBy reports whether a node that has answered may still take the previous password.
func (o oldSession) isCachedBy(l listing) bool {
	return l.clients != nil && l.forgotten.Before(o.changed)
}

// on returns the entries that replace o on one node.
func (o oldSession) on(node string, l listing) (entries []oldSession) {
	if o.node = node; l.clients == nil {
		return []oldSession{o}
	}
	for _, o.client = range l.clients[o.role] {
		entries = append(entries, o)
	}
	return entries
}

func applyOldSessions(a *state.Apply, c *clusterv1.SetOldSessions) (*clusterv1.Empty, error) {
	if _, err := ReadConnection(a.Context(), a.Querier(), c.Cluster); err != nil {
		return nil, err
	}

	for _, o := range c.Changes {
		query := `INSERT INTO database_old_sessions VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT DO UPDATE SET change_ms = max(change_ms, ?5)`
		if o.Remove {
			query = `DELETE FROM database_old_sessions WHERE cluster = ? AND node = ? AND client = ? AND role = ? AND change_ms <= ?`
		}
		if _, err := a.Exec(query, c.Cluster, o.Node, o.Client, o.Role, o.ChangeMs); err != nil {
			return nil, fmt.Errorf("store a session of %.128q: %w", o.Role, err)
		}
	}

	a.Touch(state.Updated, Name(c.Cluster))
	a.Touch(state.Signalled, workSignal)
	fleetdb.SignalTarget(a, c.Cluster)
	return &clusterv1.Empty{}, nil
}

// OldSessionConditions returns those of one cluster, or of all for "".
func (s *Service) OldSessionConditions(ctx context.Context, cluster string) (out []health.Condition, _ error) {
	all, err := s.oldSessions(ctx, `? IN ('', cluster) AND `+givesAccess, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the old sessions: %w", err)
	}

	byCluster := map[string][]oldSession{}
	for _, o := range all {
		byCluster[o.cluster] = append(byCluster[o.cluster], o)
	}
	for _, cluster := range slices.Sorted(maps.Keys(byCluster)) {
		out = append(out, describeOldSessions(byCluster[cluster], s.Clock.Now()))
	}
	return out, nil
}

func describeOldSessions(open []oldSession, now time.Time) health.Condition {
	names, nodes, since := map[string]bool{}, map[string]bool{}, now
	for _, o := range open {
		names[fmt.Sprintf("%.128q", o.role)], nodes[cmp.Or(resource.Last(o.node), "all nodes")] = true, true
		if o.changed.Before(since) {
			since = o.changed
		}
	}

	return oldSessionsOpen.On(Name(open[0].cluster), "sessions with the previous password of %s may still work on %s",
		firstFew(slices.Sorted(maps.Keys(names))), firstFew(slices.Sorted(maps.Keys(nodes)))).
		From(since).WorstIf(now.Sub(since) > oldSessionsPageAfter).
		Do("check that the agents run there, and read their logs; or `nodetool disablebinary` and `enablebinary` close all sessions of a node")
}
