package expiry

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
)

// bundles marks the bundles whose holders all renew. The application's setting alone does not show that `csm app refresh` runs.
func (c *Catalog) bundles(ctx context.Context, k Kind) ([]ExpiringItem, error) {
	all, err := holder.All(ctx, c.Env.Store)
	if err != nil {
		return nil, err
	}
	renewing, stalled := map[string]bool{}, map[string]bool{}
	for _, h := range all {
		if h.State(c.Env.Clock.Now()) == holder.Renewing {
			renewing[h.Bundle] = true
		} else if !h.IsRevoked() {
			stalled[h.Bundle] = true
		}
	}

	items, err := c.selectItems(ctx, k)
	for i, item := range items {
		if renewing[item.Resource] && !stalled[item.Resource] {
			items[i].RenewedBy, items[i].Remedy = ByCSM, ""
		}
	}
	return items, err
}
