package complianceapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// shortPass is the duration below which a pass needs no rest before the one that follows a run.
	shortPass = 5 * time.Second
	// observeTime is how long the agents need to observe a restarted node completely.
	observeTime = 30 * time.Second
)

// isDue reports whether a tenant needs a new assessment. It needs one when a run ends, and another for the agents' late reports.
func isDue(now, assessed, runEnded time.Time, lastPass time.Duration) bool {
	age, rest := now.Sub(assessed), restFactor*lastPass
	observed := runEnded.Add(observeTime)
	missesReports := assessed.Before(observed) && now.After(observed)

	if assessed.Before(runEnded) || missesReports {
		return lastPass < shortPass || age >= rest
	}
	return age >= max(interval, rest)
}

// readRunEnds returns when the last migration or rotation of each tenant ended, by the tenant's ID.
func readRunEnds(ctx context.Context, q state.Querier) (map[string]time.Time, error) {
	ends := map[string]time.Time{}
	_, err := state.Collect(ctx, q, func(row state.Scanner) (cluster string, err error) {
		var ms int64
		err = row.Scan(&cluster, &ms)
		if tenant := resource.Segment(cluster, "tenants"); state.Time(ms).After(ends[tenant]) {
			ends[tenant] = state.Time(ms)
		}
		return cluster, err
	}, `SELECT cluster, max(end_ms) FROM ring_migrations GROUP BY 1 UNION ALL SELECT cluster, max(ended_ms) FROM rotations GROUP BY 1`)
	return ends, err
}
