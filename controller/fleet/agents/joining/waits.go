package joining

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

var joinPending = health.Define(health.Kind{Type: "join-pending", Scope: health.Cluster, Severity: health.Info,
	Check: health.CheckAgents, Alerting: health.AdvanceNotice, WaitsFor: "request:approve",
	Doc: "Hosts wait for a person to approve or deny their requests to join."})

// Waits reports each cluster that has undecided requests to join.
func (j *Joining) Waits(ctx context.Context) ([]health.Condition, error) {
	return state.Select(ctx, j.read, func(row state.Scanner) (health.Condition, error) {
		var cluster string
		var hosts int
		var since time.Time
		if err := row.Scan(&cluster, &hosts, state.Millis(&since)); err != nil {
			return health.Condition{}, fmt.Errorf("count requests to join: %w", err)
		}

		c := joinPending.On(cluster, "requests to join wait for an operator's approval: %d", hosts).From(since)
		c.Affected = hosts
		return c.Fix("check each host with {}, then approve or deny it", "csm node list --pending").Via(health.OpenCluster), nil
	}, `SELECT cluster, count(*), min(created_ms) FROM join_requests WHERE state = ? AND seen_ms > ? GROUP BY cluster ORDER BY cluster`,
		requestPending, j.clock.Now().Add(-PendingTTL).UnixMilli())
}
