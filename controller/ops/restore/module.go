// Package restore takes a restored system from its hold back to work: it ends the processes that the nodes may have
// overtaken, reports what differs, and lets the state follow the rings. README.md explains the design.
package restore

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/restoredrift"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Name is the resource name of the newest restore.
const Name = "system/restore"

const abortNote = "the system was restored, and the nodes may be further than this record"

var (
	settled  = events.Type{Name: "restore.settle", Severity: events.Low, Doc: "The rollouts and migrations of a restored state ended."}
	followed = events.Type{Name: "restore.follow", Severity: events.Medium, Security: true,
		Doc: "A restored state took over what a ring has installed since the backup."}
	resumed = events.Type{Name: "restore.resume", Severity: events.Medium, Security: true, Doc: "A person resumed a restored system."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{settled, followed, resumed, ended.Repeated}

// Module returns the table and the commands.
func Module() state.Module {
	return state.Module{
		Name: "restore",
		Migrations: []state.Migration{{Number: 9650,
			SQL: `CREATE TABLE restores (idx INTEGER PRIMARY KEY, resumed_ms INTEGER NOT NULL) STRICT;`}, ended.Reports},
		SystemTables: "restores",
		TenantData: []state.TenantData{{Tables: "restore_reports", Readable: "Some names of the access that a restore has ended again",
			Kept: "the review of that restore shows them"}},
		Journal: ended.Journal(),
		Commands: func(r *state.Registry) {
			stored.Handle(r, settled, applySettle)
			stored.Handle(r, followed, applyFollow)
			stored.Handle(r, resumed, applyResume)
		},
	}
}

func errNotRestored() error {
	return fault.New(fault.Refused, "not-restored", "this system was not restored, so nothing waits").Do("see `csm status`")
}

func statusIn(a *state.Apply) (restored.Status, error) {
	status, err := restored.Read(a.Context(), a.Querier())
	if err == nil && status.Index == 0 {
		err = errNotRestored()
	}
	return status, err
}

func listClusters(ctx context.Context, q state.Querier) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT name FROM clusters ORDER BY name`)
}

func applySettle(a *state.Apply, _ *clusterv1.SettleRestore) error {
	status, err := statusIn(a)
	if err != nil {
		return err
	}
	if status.Settled {
		a.Routine()
		return nil
	}
	// The outcomes and proofs of these moves were lost. Waiting for them would block every renewal of their rings.
	if _, err := a.Exec(`UPDATE moves SET state = ?, closed_ms = ?, detail = ? WHERE state = ? AND opened < ?`,
		fleetdb.MoveLapsed, a.Now.UnixMilli(), abortNote, fleetdb.MoveOpen, status.Index); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE stores SET unproved = 0 WHERE unproved = 1
		AND NOT EXISTS (SELECT 1 FROM moves m WHERE m.node = stores.node AND m.opened > ?)`, status.Index); err != nil {
		return err
	}
	clusters, err := listClusters(a.Context(), a.Querier())
	if err != nil {
		return err
	}
	for _, cluster := range clusters {
		if err := settleCluster(a, cluster); err != nil {
			return err
		}
	}
	a.Touch(state.Updated, Name)
	a.Record(settled.On(Name))
	_, err = a.Exec(`INSERT INTO restores VALUES (?, 0)`, status.Index)
	return err
}

func settleCluster(a *state.Apply, cluster string) error {
	if err := rollout.AbortRestored(a, cluster, abortNote); err != nil {
		return err
	}
	if err := securing.AbortRestored(a, cluster, abortNote); err != nil {
		return err
	}
	a.Touch(state.Updated, cluster)
	fleetdb.SignalWave(a, cluster)
	return rotation.ForgetWaves(a, cluster)
}

func applyFollow(a *state.Apply, c *clusterv1.FollowRing) error {
	status, err := statusIn(a)
	if err != nil {
		return err
	}
	if c.Authority != "" {
		if err := rotation.FollowRetire(a, c.Cluster, c.Authority, c.Retired); err != nil {
			return err
		}
	}
	stores, err := restoredrift.Stores(a.Context(), a.Querier(), c.Cluster, c.Cluster, status.Index)
	if err != nil {
		return err
	}
	var changed []string
	for _, s := range stores {
		if s.Changed {
			changed = append(changed, resource.Store(s.Node, s.Store))
		}
	}
	if err := rotation.FollowPeers(a, c.Cluster, changed); err != nil {
		return err
	}

	for _, s := range stores {
		if !s.NeedsRenewal() {
			continue
		}
		if err := rotation.KeepNewCA(a, c.Cluster, s.Node, s.Store); err != nil {
			return err
		}
		if err := storeupdate.Raise(a, storeupdate.Request{Node: s.Node, Store: s.Store, Reason: restoredrift.Reason}); err != nil {
			return err
		}
	}
	a.Record(followed.On(c.Cluster).With("authority", c.Authority))
	return nil
}

func applyResume(a *state.Apply, _ *clusterv1.ResumeRestore) error {
	status, err := statusIn(a)
	if err != nil {
		return err
	}
	a.Touch(state.Updated, Name)
	a.Record(resumed.On(Name).With("source", status.Source))
	fleetdb.SignalTarget(a, fleetdb.System)
	_, err = a.Exec(`UPDATE restores SET resumed_ms = ? WHERE idx = ? AND resumed_ms = 0`, a.Now.UnixMilli(), status.Index)
	return err
}
