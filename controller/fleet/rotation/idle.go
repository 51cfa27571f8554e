package rotation

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Idle returns an error while any rotation runs.
func Idle(ctx context.Context, q state.Querier, _ time.Time) error {
	var name, cluster string
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT name, cluster FROM rotations WHERE ended_ms = 0 ORDER BY name LIMIT 1`).
		Scan(&name, &cluster))
	if !found {
		return err
	}
	return fault.New(fault.Refused, "rotation-runs", "the rotation %s of %s has not ended", resource.Last(name), resource.Last(cluster)).
		Do("finish it or roll it back: `csm rotation status`")
}
