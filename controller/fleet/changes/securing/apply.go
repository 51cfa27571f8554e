package securing

import (
	"encoding/json"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Every controller runs this file, so it changes only behind a gate.

// storeResult stores what the leader has decided.
func storeResult(a *state.Apply, r *result) (*clusterv1.MigrationReply, error) {
	for _, name := range r.Pruned {
		for _, rows := range []string{"migration_members WHERE migration", "ring_migrations WHERE name"} {
			if _, err := a.Exec(`DELETE FROM `+rows+` = ?`, name); err != nil {
				return nil, fmt.Errorf("delete %s: %w", name, err)
			}
		}
	}
	if err := writeProtections(a, r); err != nil {
		return nil, err
	}

	if r.AsksHealth {
		if _, err := registry.AskHealth(a, r.Cluster); err != nil && r.EndMs == 0 { // a run must be able to end without its cluster
			return nil, err
		}
	}
	for _, node := range r.PlaintextNodes {
		if err := storeupdate.ForgetStores(a, node); err != nil {
			return nil, err
		}
	}

	return &clusterv1.MigrationReply{Migration: r.Migration}, writeRun(a, r)
}

func writeProtections(a *state.Apply, r *result) error {
	if r.Lowering != nil {
		if err := protection.Lower(a, r.Cluster, r.Lowering.Names); err != nil {
			return err
		}
	}

	for _, raising := range r.Raisings {
		var model nodeconfig.Settings
		if err := json.Unmarshal([]byte(raising.Model), &model); err != nil {
			return fmt.Errorf("decode the settings to repair: %w", err)
		}
		if err := protection.Raise(a, r.Cluster, raising.Names, model, raising.Actor, raising.Reason); err != nil {
			return err
		}
	}
	return nil
}

// writeRun stores a run, its members and their targets.
func writeRun(a *state.Apply, r *result) error {
	if r.Run == "" {
		return nil
	}
	if _, err := a.Exec(`INSERT INTO ring_migrations VALUES (?1, ?2, ?3, ?5, ?4, ?5)
		ON CONFLICT (name) DO UPDATE SET run = ?3, end_ms = ?4, revision = ?5`, r.Migration, r.Cluster, r.Run, r.EndMs, a.Index); err != nil {
		return fmt.Errorf("write %s: %w", r.Migration, err)
	}
	if r.EndMs != 0 {
		a.Touch(state.Signalled, fleetdb.RunEndSignal)
	}

	for node, value := range eachRow(r.Members) {
		if err := writeMember(a, r.Migration, node, value); err != nil {
			return fmt.Errorf("write the member %s: %w", node, err)
		}
	}
	for node, value := range eachRow(r.Targets) {
		if err := nodetarget.Write(a, node, value); err != nil {
			return fmt.Errorf("write the target of %s: %w", node, err)
		}
	}
	return nil
}

func writeMember(a *state.Apply, migration, node string, value []byte) (err error) {
	if value == nil {
		_, err = a.Exec(`DELETE FROM migration_members WHERE migration = ? AND node = ?`, migration, node)
	} else {
		_, err = a.Exec(`INSERT OR REPLACE INTO migration_members VALUES (?, ?, ?)`, migration, node, string(value))
	}
	return err
}

// AbortRestored ends the cluster's migration. Its pass may be behind the nodes, so continuing could turn plaintext back on.
// A new plan starts from the settings that the nodes have. Call it only in Apply.
func AbortRestored(a *state.Apply, cluster, note string) error {
	runs, err := readRuns(a.Context(), a.Querier(), `cluster = ? AND end_ms = 0`, cluster)
	if err != nil || len(runs) == 0 {
		return err
	}
	r := runs[0]
	r.setState(Aborted, note, a.Now)
	a.Touch(state.Updated, r.name)

	out, err := r.result(a.Context(), a.Querier())
	if err != nil {
		return err
	}
	return writeRun(a, out)
}

// Gate implements storeupdate.Gates.
type Gate struct{}

// MayMove lets nodes write and prove the stores of the first pass in parallel. The ring does not depend on these stores
// yet. Proving them one at a time would need a restart between any two.
func (Gate) MayMove(a *state.Apply, m storeupdate.Moving) (owned bool, err error) {
	runs, err := readBareRuns(a.Context(), a.Querier(), `cluster = ? AND end_ms = 0`, m.Cluster)
	if err != nil || len(runs) == 0 || runs[0].Level > nodeconfig.Accept && (runs[0].Secure == nil || !runs[0].Secure.Stepwise) {
		return false, err
	}
	nodes, err := storeupdate.NodeStatuses(a.Context(), a.Querier(), m.Cluster, a.Now)
	if err != nil {
		return false, err
	}
	return m.Kind == agentv1.MoveKind_MOVE_KIND_FIRST || storesOutOfUse(*storeupdate.StatusOf(nodes, m.Node)), nil
}

// Moved implements storeupdate.Gates.
func (Gate) Moved(*state.Apply, storeupdate.Moving) error { return nil }

// MayRaise implements storeupdate.Gates.
func (Gate) MayRaise(*state.Apply, string, string) error { return nil }
