package reopening

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Detect returns the commands that bring the reopenings of a cluster up to date with its agents' reports.
func Detect(ctx context.Context, q state.Querier, cluster string, now time.Time) (out []*clusterv1.RecordReopening, _ error) {
	all, err := Read(ctx, q, cluster)
	if err != nil {
		return nil, err
	}

	// CSM no longer sees a released cluster, so it cannot say that a reopening has ended.
	life, err := trust.LifecycleOf(ctx, q, cluster)
	if err != nil || life.Released > 0 {
		return nil, err
	}

	c, err := protection.ReadCluster(ctx, q, cluster, now)
	if err != nil {
		return nil, err
	}

	recorded, earlier := map[string]Reopening{}, map[string][]string{}
	for _, r := range all {
		if r.isOpen() {
			recorded[r.Resource], earlier[r.Resource] = r, r.Lost
		}
	}
	losses := c.Losses(earlier)

	for _, name := range union(slices.Collect(maps.Keys(losses)), slices.Collect(maps.Keys(earlier))) {
		lost := slices.DeleteFunc(losses[name], letsNoStrangerIn)
		start, err := earliestStart(ctx, q, name, lost, now)
		if err != nil {
			return nil, err
		}

		command := &clusterv1.RecordReopening{Cluster: cluster, Resource: name, Protections: lost, StartMs: max(start.UnixMilli(), c.Declared.Time)}
		if r := recorded[name]; r.differsFrom(lost) || r.beganEarlier(command) {
			out = append(out, command)
		}
	}
	return out, nil
}

func letsNoStrangerIn(name string) bool {
	p := nodeconfig.ProtectionNamed(name)
	return p.Loss != "" && p.Exposure.Rank == 0
}

// earliestStart returns when Cassandra started, if only a start can lose one of the protections. The controllers may hear of it
// much later.
func earliestStart(ctx context.Context, q state.Querier, node string, lost []string, now time.Time) (time.Time, error) {
	needsRestart := func(name string) bool { return !nodeconfig.ProtectionNamed(name).IsLive }
	if !slices.ContainsFunc(lost, needsRestart) {
		return now, nil
	}

	var data []byte
	if err := q.QueryRowContext(ctx, `SELECT instance FROM nodes WHERE name = ?`, node).Scan(&data); err != nil {
		return now, fmt.Errorf("read the report of %s: %w", node, err)
	}
	var facts agentv1.InstanceFacts
	if err := proto.Unmarshal(data, &facts); err != nil {
		return now, fmt.Errorf("decode the report of %s: %w", node, err)
	}

	if start := facts.GetObservation().GetRuntime().GetStartTime(); start != nil {
		return start.AsTime(), nil
	}
	if start := facts.GetMigration().GetDoors().GetStartSeconds(); start > 0 { // the agent cannot reach JMX
		return time.Unix(start, 0), nil
	}
	return now, nil
}
