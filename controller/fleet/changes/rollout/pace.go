package rollout

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// The time estimate uses the last paceSamples nodes, without the slowest paceOutliers of them. A node that was frozen
// or held during its turn is not representative.
const (
	paceSamples  = 20
	paceOutliers = 2
)

// moveDurations returns the typical and the longest recent time from request to proof in this ring's rollouts, preferring
// rollouts of the same kind. If no rollout ran, it uses individual moves. It returns zero if there were none.
func moveDurations(ctx context.Context, q state.Querier, s Spec) (one, slowest time.Duration, err error) {
	took, err := state.Collect(ctx, q, func(r state.Scanner) (d time.Duration, err error) {
		var ms int64
		err = r.Scan(&ms)
		return time.Duration(ms) * time.Millisecond, err
	}, `SELECT max(s.since_ms) - min(s.told_ms) FROM rollout_stores s JOIN rollouts r ON r.name = s.rollout WHERE r.cluster = ?
		GROUP BY s.rollout, s.node HAVING min(s.state = ? AND s.told_ms > 0) = 1 ORDER BY r.kind <> ?, max(s.since_ms) DESC LIMIT ?`,
		s.Cluster, storeDone, s.Kind, paceSamples)
	if err != nil {
		return 0, 0, err
	}
	if one, slowest = meanAndMax(took); one > 0 {
		return one, slowest, nil
	}
	one, err = storeupdate.MeanDuration(ctx, q, s.Cluster)
	return one, one, err
}

// meanAndMax returns the mean and the maximum, excluding outliers. Both are zero if took is empty.
func meanAndMax(took []time.Duration) (mean, longest time.Duration) {
	sorted := slices.Sorted(slices.Values(took))
	sorted = sorted[:len(sorted)-paceOutliers*len(sorted)/paceSamples]
	for _, d := range sorted {
		mean, longest = mean+d, d
	}
	return mean / time.Duration(cmp.Or(len(sorted), 1)), longest
}
