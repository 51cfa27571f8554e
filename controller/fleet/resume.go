package fleet

import (
	"bytes"
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// RecordedStream returns the ID of the agent's stream if the state already has all that Connected would record: an open
// stream on this controller, and the facts of the report. A new stream can then continue under that ID without a
// command. Otherwise it returns "".
func (f *Fleet) RecordedStream(ctx context.Context, report *clusterv1.AgentReported, controller string) (string, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (string, error) {
		var node, stream string
		var agent, instance []byte
		ok, err := state.Found(q.QueryRowContext(ctx, `SELECT n.name, g.stream, g.facts, n.instance
			FROM agents g JOIN nodes n ON n.name = g.node AND n.incarnation = g.incarnation
			WHERE g.uid = ? AND g.incarnation = ? AND g.state = ? AND g.connected = 1 AND g.controller = ?`,
			report.Uid, report.Incarnation, record.Active, controller).Scan(&node, &stream, &agent, &instance))
		if err != nil || !ok || !bytes.Equal(agent, report.Agent) || !bytes.Equal(instance, report.Instance) {
			return "", err
		}
		if same, err := move.StoresRecorded(ctx, q, node, report.Stores); err != nil || !same {
			return "", err
		}
		if same, err := ring.Recorded(ctx, q, node, report); err != nil || !same {
			return "", err
		}
		return stream, nil
	})
}
