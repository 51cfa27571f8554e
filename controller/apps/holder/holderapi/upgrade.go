package holderapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// describeUpgrade names the access that finalizing ends, because of earlier revocations.
// A failed read does not prevent the upgrade.
func (s api) describeUpgrade(ctx context.Context, _ *rest.Call) (lines []string, _ error) {
	if s.Store.InForce(state.Release13) {
		return nil, nil
	}

	ended, err := holder.Withdrawn.Versions(ctx, s.Store)
	if err != nil {
		s.Logger.Warn("failed to find the bundles that the upgrade ends", "error", err)
		return []string{"it is unknown which bundles this ends because of a revoked certificate; see the controller's log"}, nil
	}

	for _, v := range ended {
		lines = append(lines, fmt.Sprintf("revokes: version %d of the bundle %s of tenant %s, with its database login: its certificate is revoked",
			v.Number, resource.Last(v.Bundle), events.TenantOf(v.Bundle)))
	}
	return few.Lines(lines, maxListed), nil
}
