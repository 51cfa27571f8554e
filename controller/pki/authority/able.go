package authority

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Issues reports whether this controller can use the keys of a tenant's issuing CA, preferably one of its region. It is
// cheap enough to call often.
func (s *Authorities) Issues(ctx context.Context, region string) (bool, error) {
	var names []string
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		names, err = state.Collect(ctx, q, func(r state.Scanner) (name string, err error) { return name, r.Scan(&name) },
			`SELECT name FROM authorities WHERE name <> ? ORDER BY name`, SystemName)
		return err
	})
	if err != nil {
		return false, err
	}
	for _, name := range names {
		a, err := s.getCached(ctx, name)
		if err != nil {
			return false, err
		}
		if best := s.chooseReachable(ctx, a, region); best != nil && s.keysReachable(ctx, best) {
			return true, nil
		}
	}
	return false, nil
}
