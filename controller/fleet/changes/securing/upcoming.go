package securing

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Upcoming says what a cluster will have when the run that secures it has ended.
type Upcoming struct{ Logins, Permissions bool }

// ReadUpcoming is zero unless a run secures the cluster, and has written its roles.
func ReadUpcoming(ctx context.Context, q state.Querier, cluster string) (Upcoming, error) {
	runs, err := readBareRuns(ctx, q, `cluster = ? AND end_ms = 0`, cluster)
	if err != nil {
		return Upcoming{}, fmt.Errorf("read the migration of %s: %w", cluster, err)
	}
	if len(runs) == 0 || runs[0].Back {
		return Upcoming{}, nil
	}

	s := runs[0].Secure
	if s == nil || !s.RolesWritten {
		return Upcoming{}, nil
	}
	return Upcoming{Logins: !s.skips(StageLogins), Permissions: !s.skips(StagePermissions)}, nil
}
