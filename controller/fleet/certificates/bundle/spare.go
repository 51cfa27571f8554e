package bundle

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// IsSpare reports whether a rotation of 1.2.0 would not wait for this bundle: a script got it without asking, and nothing shows that
// it is in use. Apply reads it. With state.Release13 in force, no bundle is spare.
func IsSpare(ctx context.Context, q state.Querier, b Bundle) (isSpare bool, err error) {
	if is13, err := state.InForce(ctx, q, state.Release13); err != nil {
		return false, fmt.Errorf("read the schema: %w", err)
	} else if is13 {
		return false, nil
	}

	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM database_roles WHERE cluster = ?1 AND role = ?2 AND spec ->> 'spare')
		AND NOT EXISTS (SELECT 1 FROM database_uses WHERE cluster = ?1 AND role = ?2)
		AND NOT EXISTS (SELECT 1 FROM applications WHERE name = ?3 AND self_renewal)`,
		b.Cluster, b.Newest().Role, b.Application).Scan(&isSpare)
	if err != nil {
		return false, fmt.Errorf("read whether %s is in use: %w", b.Name, err)
	}
	return isSpare, nil
}
