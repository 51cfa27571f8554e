// Package push manages nodes that have no installed agent. The leader copies csm-agent to such a node over SSH, runs it
// while the node's cluster has work, and removes it. The package owns each cluster's SSH settings and its targets.
//
// It changes no store itself: a pushed agent claims, installs, proves and rolls back like any other. See README.md.
package push

import (
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxTargets bounds the targets of one cluster. The leader holds a connection to each of them during a push.
const maxTargets = 1000

const schema = `
CREATE TABLE push_settings (
	cluster TEXT PRIMARY KEY,
	settings BLOB NOT NULL,
	sealed_key BLOB,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE push_targets (
	name TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	node TEXT NOT NULL UNIQUE,
	join_incarnation INTEGER NOT NULL,
	requested INTEGER NOT NULL DEFAULT 0,
	served INTEGER NOT NULL DEFAULT 0,
	install_agent INTEGER NOT NULL DEFAULT 0,
	stay_until_ms INTEGER NOT NULL DEFAULT 0,
	attempt_ms INTEGER NOT NULL DEFAULT 0,
	success_ms INTEGER NOT NULL DEFAULT 0,
	failures INTEGER NOT NULL DEFAULT 0,
	reason TEXT NOT NULL DEFAULT '',
	message TEXT NOT NULL DEFAULT '',
	remedy TEXT NOT NULL DEFAULT '',
	spec BLOB NOT NULL
) STRICT;
CREATE INDEX push_targets_cluster ON push_targets (cluster, node);`

var (
	settingsSet = events.Type{Name: "push-settings.set", Severity: events.Medium, Security: true,
		Doc: "The SSH user, key or jump hosts of a cluster were set."}
	settingsDeleted = events.Type{Name: "push-settings.delete", Severity: events.Low, Security: true,
		Doc: "The push settings of a cluster were deleted with their SSH key."}
	targetSet = events.Type{Name: "push-target.set", Severity: events.Medium, Security: true,
		Doc: "The SSH address and host keys of a node were set."}
	targetDeleted = events.Type{Name: "push-target.delete", Severity: events.Low, Doc: "A node is no longer reached over SSH."}
	requested     = events.Type{Name: "push.request", Severity: events.Low, Doc: "A push, or the installation of agents, was requested."}
	pushRan       = events.Type{Name: "push.run", Severity: events.Low, Doc: "A controller ran the agent on a node over SSH."}
	installed     = events.Type{Name: "push.install-agent", Severity: events.Medium, Security: true,
		Doc: "A controller installed the packaged agent on a node over SSH."}
)

// Events returns the types of this package's audit events.
func Events() []events.Type {
	return []events.Type{settingsSet, settingsDeleted, targetSet, targetDeleted, requested, pushRan, installed}
}

// Module returns the tables and commands of this package.
func Module() state.Module {
	return state.Module{
		Name:       "push",
		Migrations: []state.Migration{{Number: 1160, SQL: schema}},
		Commands: func(r *state.Registry) {
			state.Handle(r, setSettings)
			state.Handle(r, deleteSettings)
			state.Handle(r, setTarget)
			state.Handle(r, deleteTarget)
			state.Handle(r, requestPush)
			state.Handle(r, recordPush)
			r.Audit(&clusterv1.SetPushSettings{}, settingsSet)
			r.Audit(&clusterv1.DeletePushSettings{}, settingsDeleted)
			r.Audit(&clusterv1.SetPushTarget{}, targetSet)
			r.Audit(&clusterv1.DeletePushTarget{}, targetDeleted)
			r.Audit(&clusterv1.RequestPush{}, requested)
			r.Audit(&clusterv1.RecordPush{}, pushRan)
		},
		TenantData: []state.TenantData{
			{Tables: "push_settings.cluster push_targets.cluster", Readable: "SSH targets and their settings"},
			{Tables: "push_settings", Protected: "SSH keys"},
		},
	}
}

func setSettings(a *state.Apply, c *clusterv1.SetPushSettings) (*clusterv1.Empty, error) {
	var revision uint64
	found, err := state.Found(a.QueryRow(`SELECT coalesce(s.revision, 0) FROM clusters c
		LEFT JOIN push_settings s ON s.cluster = c.name WHERE c.name = ?`, c.Cluster).Scan(&revision))
	switch {
	case err != nil:
		return nil, err
	case !found:
		return nil, fleetdb.NoCluster(c.Cluster)
	case revision != c.Revision:
		return nil, fault.New(fault.Stale, "push-settings-changed", "the push settings changed meanwhile").Do("try again")
	}
	a.Touch(state.Updated, SettingsName(c.Cluster))
	a.Record(settingsSet.On(SettingsName(c.Cluster)).With("settings", string(c.Settings)))
	_, err = a.Exec(`INSERT OR REPLACE INTO push_settings VALUES (?,?,?,?)`, c.Cluster, c.Settings, c.SealedKey, int64(a.Index))
	return &clusterv1.Empty{}, err
}

func deleteSettings(a *state.Apply, c *clusterv1.DeletePushSettings) (*clusterv1.Empty, error) {
	targets, err := countTargets(a, c.Cluster)
	if err != nil {
		return nil, err
	}
	if targets > 0 {
		return nil, fault.New(fault.Refused, "push-targets-exist", "%s still has %d push targets", resource.Short(c.Cluster), targets).
			Do("remove them first with `csm node push remove`")
	}
	a.Touch(state.Deleted, SettingsName(c.Cluster))
	a.Record(settingsDeleted.On(SettingsName(c.Cluster)))
	_, err = a.Exec(`DELETE FROM push_settings WHERE cluster = ?`, c.Cluster)
	return &clusterv1.Empty{}, err
}

// countTargets returns the number of a cluster's targets. It returns an error if the cluster has no push settings.
func countTargets(a *state.Apply, cluster string) (n int, err error) {
	found, err := state.Found(a.QueryRow(`SELECT (SELECT count(*) FROM push_targets WHERE cluster = ?1)
		FROM push_settings WHERE cluster = ?1`, cluster).Scan(&n))
	if err == nil && !found {
		err = errNoSettings(cluster)
	}
	return n, err
}

// setTarget creates or replaces a target. It stores the incarnation that the host may replace by joining, so the
// permission ends with the join.
func setTarget(a *state.Apply, c *clusterv1.SetPushTarget) (*clusterv1.Empty, error) {
	cluster := resource.Parent(c.Name)
	node := cluster + "/nodes/" + resource.Last(c.Name)
	targets, err := countTargets(a, cluster)
	if err != nil {
		return nil, err
	}
	var incarnation int64
	var exists bool
	if err := a.QueryRow(`SELECT coalesce((SELECT incarnation FROM nodes WHERE name = ?1), 0),
		EXISTS (SELECT 1 FROM push_targets WHERE node = ?1)`, node).Scan(&incarnation, &exists); err != nil {
		return nil, err
	}
	switch {
	case !exists && targets >= maxTargets:
		return nil, fault.New(fault.Exhausted, "push-limit", "a cluster can have at most %d push targets", maxTargets).
			Do("install the agent on some nodes: `csm node push install-agent`")
	case !exists && incarnation > 0 && !c.Rejoin:
		return nil, fault.New(fault.Conflict, "node-joined", "the node %s has joined already", resource.Short(node)).
			Do("stop its agent and add --rejoin; the next push then replaces its identity")
	case !c.Rejoin:
		incarnation = 0
	}
	a.Touch(state.Updated, c.Name)
	a.Record(targetSet.On(c.Name).With("target", string(c.Spec)).With("rejoin", strconv.FormatBool(c.Rejoin)))
	_, err = a.Exec(`INSERT INTO push_targets (name, cluster, node, join_incarnation, spec) VALUES (?,?,?,?,?)
		ON CONFLICT (name) DO UPDATE SET spec = excluded.spec, join_incarnation = excluded.join_incarnation, failures = min(failures, 1)`,
		c.Name, cluster, node, incarnation, c.Spec)
	return &clusterv1.Empty{}, err
}

func deleteTarget(a *state.Apply, c *clusterv1.DeletePushTarget) (*clusterv1.Empty, error) {
	n, err := state.Affected(a.Exec(`DELETE FROM push_targets WHERE name = ?`, c.Name))
	if err == nil && n == 0 {
		err = errNoTarget(c.Name)
	}
	a.Touch(state.Deleted, c.Name)
	a.Record(targetDeleted.On(c.Name))
	return &clusterv1.Empty{}, err
}

func requestPush(a *state.Apply, c *clusterv1.RequestPush) (*clusterv1.Empty, error) {
	names, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT name FROM push_targets WHERE cluster = ? ORDER BY node`, c.Cluster)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, fault.New(fault.NotFound, "no-push-target", "%s has no push targets", resource.Short(c.Cluster)).
			Do("add them with `csm node push add`")
	}
	if len(c.Nodes) > 0 {
		names = nil
		for _, node := range c.Nodes {
			names = append(names, TargetName(c.Cluster, node))
		}
	}
	for _, name := range names {
		n, err := state.Affected(a.Exec(`UPDATE push_targets SET requested = ?, install_agent = ?, stay_until_ms = ? WHERE name = ?`,
			int64(a.Index), state.Flag(c.InstallAgent), a.Now.UnixMilli()+c.StayMs, name))
		if err != nil {
			return nil, err
		}
		if n == 0 {
			return nil, errNoTarget(name)
		}
		a.Touch(state.Updated, name)
	}
	a.Record(requested.On(c.Cluster).With("targets", strconv.Itoa(len(names))).With("installAgent", strconv.FormatBool(c.InstallAgent)))
	return &clusterv1.Empty{}, nil
}

// recordPush stores the result of a push. It audits the push even if its target was removed meanwhile.
func recordPush(a *state.Apply, c *clusterv1.RecordPush) (_ *clusterv1.Empty, err error) {
	event := pushRan.On(c.Target)
	if c.InstallAgent {
		event = installed.On(c.Target)
	}
	failed := c.Reason != ""
	if failed {
		event = event.Failed(fault.New(fault.Unavailable, c.Reason, "%s", c.Message))
	}
	a.Record(event)
	if c.InstallAgent && !failed {
		a.Touch(state.Deleted, c.Target)
		_, err = a.Exec(`DELETE FROM push_targets WHERE name = ?`, c.Target)
		return &clusterv1.Empty{}, err
	}
	a.Touch(state.Updated, c.Target)
	_, err = a.Exec(`UPDATE push_targets SET served = max(served, ?1), attempt_ms = ?2, success_ms = iif(?3, success_ms, ?2),
		failures = iif(?3, failures + 1, 0), reason = ?4, message = ?5, remedy = ?6 WHERE name = ?7`,
		int64(c.Request), a.Now.UnixMilli(), state.Flag(failed), c.Reason, c.Message, c.Remedy, c.Target)
	return &clusterv1.Empty{}, err
}
