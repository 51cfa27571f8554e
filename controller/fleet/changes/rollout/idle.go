package rollout

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ActiveRenewal returns the short name of a cluster's active rollout, unless a rotation owns it. It returns "" if there is none.
func ActiveRenewal(ctx context.Context, q state.Querier, cluster string) (string, error) {
	r, err := liveRow(ctx, q, cluster)
	if err != nil || r == nil || r.spec.Owner != "" {
		return "", err
	}
	return shortName(r.name), nil
}

// CheckIdle returns an error while any rollout is active.
func CheckIdle(ctx context.Context, q state.Querier, _ time.Time) error {
	var name string
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT name FROM rollouts WHERE end_ms = 0 ORDER BY name LIMIT 1`).Scan(&name))
	if !found {
		return err
	}
	return fault.New(fault.Refused, "rollout-runs", "the rollout %s of %s has not ended", resource.Last(name), resource.Short(name)).
		Do("wait until it has ended, or abort it: `csm rollout status`")
}
