// Package nodetarget stores what a migration asks of each node. Package migration imports fleet, so this part is
// separate for fleet to put it into a node's target.
package nodetarget

import (
	"bytes"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Since is the schema number that introduces ring migrations. Schema is this package's part of it.
const (
	Since  = 1140
	Schema = `CREATE TABLE migration_targets (node TEXT PRIMARY KEY, target BLOB NOT NULL) STRICT, WITHOUT ROWID;`
)

// ReportSignal fires when a node that has a step reports. It is not a resource.
const ReportSignal = "signals/migrations"

// Read returns a node's target, or nil if no migration of its ring runs.
func Read(ctx context.Context, q state.Querier, node string) (*agentv1.MigrationTarget, error) {
	if in, err := state.InForce(ctx, q, Since); !in {
		return nil, err
	}
	data, found, err := readEncoded(ctx, q, node)
	if !found {
		return nil, err
	}
	t := &agentv1.MigrationTarget{}
	return t, proto.Unmarshal(data, t)
}

func readEncoded(ctx context.Context, q state.Querier, node string) (data []byte, found bool, err error) {
	found, err = state.Found(q.QueryRowContext(ctx, `SELECT target FROM migration_targets WHERE node = ?`, node).Scan(&data))
	return data, found, err
}

// Write sets a node's target, or deletes it if t is nil. It wakes the node's stream if the target has changed.
func Write(a *state.Apply, node string, t *agentv1.MigrationTarget) error {
	was, found, err := readEncoded(a.Context(), a.Querier(), node)
	if err != nil {
		return err
	}
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(t)
	switch {
	case err != nil || found == (t != nil) && bytes.Equal(was, data):
		return err
	case t == nil:
		_, err = a.Exec(`DELETE FROM migration_targets WHERE node = ?`, node)
	default:
		_, err = a.Exec(`INSERT OR REPLACE INTO migration_targets VALUES (?, coalesce(?, x''))`, node, data)
	}
	if err != nil {
		return err
	}
	record.SignalTarget(a, node)
	_, err = a.Exec(`UPDATE nodes SET changed = ? WHERE name = ?`, a.Index, node)
	return err
}
