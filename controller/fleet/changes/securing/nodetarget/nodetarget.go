// Package nodetarget stores what a migration asks of each node. Package securing imports fleet, so this part is
// separate for fleet to put it into a node's target.
package nodetarget

import (
	"bytes"
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Schema is this package's part of the SQL of package securing.
const Schema = `CREATE TABLE migration_targets (node TEXT PRIMARY KEY, target BLOB NOT NULL) STRICT, WITHOUT ROWID;`

// ReportSignal fires when a node that has a step reports. It is not a resource.
const ReportSignal = "signals/migrations"

// Read returns a node's target, or nil if no migration of its ring runs.
func Read(ctx context.Context, q state.Querier, node string) (*agentv1.MigrationTarget, error) {
	var data []byte
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT target FROM migration_targets WHERE node = ?`, node).Scan(&data))
	if !found {
		return nil, err
	}
	t := &agentv1.MigrationTarget{}
	return t, proto.Unmarshal(data, t)
}

// EndsAdoption reports whether a running migration of the cluster has a confirmed plan that retires its take-over. Apply reads it,
// and no run has that mark before state.Release13.
func EndsAdoption(ctx context.Context, q state.Querier, cluster string) (bool, error) {
	return state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM ring_migrations WHERE cluster = ? AND end_ms = 0
		AND run ->> 'State' = 'running' AND NOT run ->> 'Back' AND run ->> '$.Secure.EndsAdoption'`, cluster).Scan(new(int)))
}

// ClosesInternodePort reports whether a migration of the cluster is on its way to the stage nodes-only.
func ClosesInternodePort(ctx context.Context, q state.Querier, cluster string) (bool, error) {
	return state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM ring_migrations, json_each(run, '$.Spec.Doors')
		WHERE cluster = ? AND end_ms = 0 AND NOT run ->> 'Back' AND value = ?`, cluster, nodeconfig.NodesOnly).Scan(new(int)))
}

// Changes returns those targets of a cluster's nodes that differ from the stored ones, in the form that Write takes.
func Changes(ctx context.Context, q state.Querier, cluster string, targets map[string]*agentv1.MigrationTarget) (map[string][]byte, error) {
	stored := map[string][]byte{}
	_, err := state.Collect(ctx, q, func(row state.Scanner) (node string, err error) {
		var data []byte
		err = row.Scan(&node, &data)
		stored[node] = data
		return node, err
	}, `SELECT node, target FROM migration_targets WHERE node > ?1 || '/' AND node < ?1 || '0'`, cluster) // '0' follows '/'
	if err != nil {
		return nil, fmt.Errorf("read the targets of %s: %w", cluster, err)
	}

	changes := map[string][]byte{}
	for node, t := range targets {
		data, err := proto.MarshalOptions{Deterministic: true}.Marshal(t) // nil only if t is nil
		if err != nil {
			return nil, fmt.Errorf("encode the target of %s: %w", node, err)
		}
		if was, found := stored[node]; found != (t != nil) || !bytes.Equal(was, data) {
			changes[node] = data
		}
	}
	return changes, nil
}

// Write sets a node's encoded target, or deletes it if that is nil. It wakes the node's stream.
func Write(a *state.Apply, node string, target []byte) (err error) {
	if target == nil {
		_, err = a.Exec(`DELETE FROM migration_targets WHERE node = ?`, node)
	} else {
		_, err = a.Exec(`INSERT OR REPLACE INTO migration_targets VALUES (?, coalesce(?, x''))`, node, target)
	}
	if err != nil {
		return err
	}

	fleetdb.SignalTarget(a, node)
	_, err = a.Exec(`UPDATE nodes SET changed = ? WHERE name = ?`, a.Index, node)
	return err
}
