package bundle

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// IsSpare reports whether a script has got this bundle without asking for it, and nothing shows that it is in use. Scripts that are
// older than such bundles must still be able to rotate and to disconnect. Apply reads it.
func IsSpare(ctx context.Context, q state.Querier, b Bundle) (isSpare bool, err error) {
	// From release 1.3 on, applications may renew by default, so only a host that does so shows a use.
	renews, subject := `applications WHERE name = ?3 AND self_renewal`, b.Application
	if is13, err := state.InForce(ctx, q, state.Release13); err != nil {
		return false, fmt.Errorf("read the schema: %w", err)
	} else if is13 {
		renews, subject = `holders WHERE bundle = ?3`, b.Name
	}

	err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM database_roles WHERE cluster = ?1 AND role = ?2 AND spec ->> 'spare')
		AND NOT EXISTS (SELECT 1 FROM database_uses WHERE cluster = ?1 AND role = ?2)
		AND NOT EXISTS (SELECT 1 FROM `+renews+`)`,
		b.Cluster, b.Newest().Role, subject).Scan(&isSpare)
	if err != nil {
		return false, fmt.Errorf("read whether %s is in use: %w", b.Name, err)
	}
	return isSpare, nil
}
