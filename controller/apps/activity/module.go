// Package activity takes what agents read in Cassandra's audit log. Security events go into CSM's audit log. The permissions
// that roles use during an observation become a proposed roles file, which never grants more than the ring does.
package activity

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxUses bounds the uses of one cluster.
const maxUses = 20_000

// start_ms is also the observation's ID. Unlike a raft index, it does not recur after a restore.
const tables = `
CREATE TABLE usage_observations (
  cluster TEXT PRIMARY KEY,
  cluster_uid TEXT NOT NULL,
  start_ms INTEGER NOT NULL,
  end_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE usage_nodes (
  cluster TEXT NOT NULL,
  node TEXT NOT NULL,
  seconds INTEGER NOT NULL,
  gap TEXT NOT NULL,
  finished INTEGER NOT NULL,
  PRIMARY KEY (cluster, node)
) STRICT, WITHOUT ROWID;
CREATE TABLE usage_permissions (
  cluster TEXT NOT NULL,
  role TEXT NOT NULL,
  keyspace TEXT NOT NULL,
  table_name TEXT NOT NULL,
  permission TEXT NOT NULL,
  PRIMARY KEY (cluster, role, keyspace, table_name, permission)
) STRICT, WITHOUT ROWID;`

var eventObserve = events.Type{Name: "database.observe", Severity: events.Low, Security: true,
	Doc: "The time until which a ring logs every query was set."}

// Module returns the tables and commands.
func Module() state.Module {
	return state.Module{
		Name:       "activity",
		Migrations: []state.Migration{{Number: 9760, SQL: tables}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyObserve)
			state.Handle(r, applyUsage)
			r.Audit(&clusterv1.ObserveUsage{}, eventObserve)
			r.Routine(&clusterv1.RecordUsage{})
		},
		TenantData: []state.TenantData{{Tables: "usage_observations.cluster usage_nodes.cluster usage_permissions.cluster",
			Readable: "Tables that database roles were observed to use"}},
	}
}

// Name returns the resource name of a cluster's observation.
func Name(cluster string) string { return cluster + "/databaseUsage" }

// readPeriod returns zero times if the cluster was never observed. A new cluster does not inherit from one of the same name.
func readPeriod(ctx context.Context, q state.Querier, cluster string) (start, end time.Time, err error) {
	var from, to int64
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT start_ms, end_ms FROM usage_observations JOIN clusters ON uid = cluster_uid
		WHERE cluster = ?`, cluster).Scan(&from, &to))
	return state.Time(from), state.Time(to), err
}

func applyObserve(a *state.Apply, c *clusterv1.ObserveUsage) (*clusterv1.Empty, error) {
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	start, end, err := readPeriod(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}
	if !a.Now.Before(end) {
		if c.Seconds == 0 {
			return nil, fault.New(fault.Conflict, "not-observing", "no observation runs").Do("give a period above zero to start one")
		}
		start = a.Now
		for _, table := range []string{"usage_nodes", "usage_permissions"} {
			if _, err := a.Exec(`DELETE FROM `+table+` WHERE cluster = ?`, c.Cluster); err != nil {
				return nil, err
			}
		}
	}
	end = a.Now.Add(time.Duration(c.Seconds) * time.Second)
	a.Touch(state.Updated, Name(c.Cluster))
	a.Record(eventObserve.On(Name(c.Cluster)).With("endTime", end.UTC().Format(time.RFC3339)))
	fleetdb.SignalTarget(a, c.Cluster)
	_, err = a.Exec(`INSERT OR REPLACE INTO usage_observations SELECT name, uid, ?, ? FROM clusters WHERE name = ?`,
		start.UnixMilli(), end.UnixMilli(), c.Cluster)
	return &clusterv1.Empty{}, err
}

// applyUsage ignores a report about a replaced observation.
func applyUsage(a *state.Apply, c *clusterv1.RecordUsage) (*clusterv1.Empty, error) {
	cluster, r := resource.Parent(c.Node), c.Report
	start, _, err := readPeriod(a.Context(), a.Querier(), cluster)
	if err != nil || start.IsZero() || start.UnixMilli() != r.GetId() {
		return &clusterv1.Empty{}, err
	}
	var stored int64
	if err := a.QueryRow(`SELECT count(*) FROM usage_permissions WHERE cluster = ?`, cluster).Scan(&stored); err != nil {
		return nil, err
	}
	for _, u := range r.GetUses() {
		if stored >= maxUses {
			break
		}
		added, err := state.Affected(a.Exec(`INSERT OR IGNORE INTO usage_permissions VALUES (?, ?, ?, ?, ?)`,
			cluster, u.Role, u.Keyspace, u.Table, u.Permission))
		if err != nil {
			return nil, err
		}
		stored += added
	}
	a.Touch(state.Updated, Name(cluster))
	_, err = a.Exec(`INSERT OR REPLACE INTO usage_nodes VALUES (?, ?, ?, ?, ?)`,
		cluster, c.Node, int64(r.GetSeconds()), r.GetGap(), state.Flag(r.GetFinished()))
	return &clusterv1.Empty{}, err
}
