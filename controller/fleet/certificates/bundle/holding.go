package bundle

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Holding keeps bundles with their owner, and revokes the temporary access of a user who is disabled or deleted.
func Holding(endRole EndRole) person.Holding {
	return person.Holding{
		Rename: person.RenameBy(`UPDATE bundles SET owner = ?2 WHERE owner = ?1`),
		Stop: func(a *state.Apply, subject string) error {
			held, err := temporaryOf(a.Context(), a.Querier(), subject)
			for _, b := range held {
				if err == nil {
					err = Revoke(a, b.Name, endRole)
				}
			}
			return err
		},
		Describe: func(ctx context.Context, q state.Querier, subject, _ string) (lines []string, _ error) {
			held, err := temporaryOf(ctx, q, subject)
			for _, b := range held {
				lines = append(lines, "the temporary access "+b.Name+" is revoked")
			}
			return lines, err
		},
	}
}

func temporaryOf(ctx context.Context, q state.Querier, subject string) ([]Bundle, error) {
	return selectBundles(ctx, q, `b.owner = ? AND b.until_ms > 0 AND v.state IN ('creating', 'waiting', 'active')`, subject)
}
