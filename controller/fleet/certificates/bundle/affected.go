package bundle

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Affected names the live bundles of a tenant that match, each with its owner, for a confirmation.
func Affected(ctx context.Context, store *state.Store, tenant string, match func(Bundle) bool) (names []string, err error) {
	const shown = 100
	all, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]Bundle, error) { return OfTenant(ctx, q, tenant) })
	all = slices.DeleteFunc(all, func(b Bundle) bool { return len(b.Live()) == 0 || !match(b) })
	for _, b := range all[:min(len(all), shown)] {
		names = append(names, fmt.Sprintf("the bundle %s of %s", resource.Last(b.Name), b.Owner))
	}
	if len(all) > shown {
		names = append(names, fmt.Sprintf("each of %d more bundles", len(all)-shown))
	}
	return names, err
}
