package holderapi

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// describeUpgrade names the access that finalizing ends, because of earlier revocations and removals of users.
// A failed read does not prevent the upgrade.
func (s api) describeUpgrade(ctx context.Context, _ *rest.Call) ([]string, error) {
	if s.Store.InForce(state.Release13) {
		return nil, nil
	}
	if s.Store.InForce(holder.Schema) {
		return s.describeWithdrawn(ctx), nil
	}

	exposed, exposureErr := holder.PendingExposure(ctx, s.Store, s.Clock.Now())
	stopped, stopsErr := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return holder.DescribePendingStops(ctx, q, s.Clock.Now())
	})

	var revoked []string
	for _, b := range exposed.Bundles {
		revoked = append(revoked, fmt.Sprintf("revokes: version %d of the bundle %s of tenant %s, with its database login: "+
			"its key is compromised", b.Number, resource.Last(b.Name), events.TenantOf(b.Name)))
	}
	for _, name := range exposed.Certificates {
		revoked = append(revoked, fmt.Sprintf("revokes: the certificate %.12s of tenant %s: its key is compromised",
			resource.Last(name), events.TenantOf(name)))
	}

	lines := slices.Concat(shorten(revoked), shorten(stopped))
	if err := errors.Join(exposureErr, stopsErr); err != nil {
		s.Logger.Warn("failed to find the access that the upgrade ends", "error", err)
		lines = append(lines, "it is unknown which other certificates this revokes or stops renewing; see the controller's log")
	}
	return lines, nil
}

func (s api) describeWithdrawn(ctx context.Context) (lines []string) {
	ended, err := holder.Withdrawn.Versions(ctx, s.Store)
	if err != nil {
		s.Logger.Warn("failed to find the bundles that the upgrade ends", "error", err)
		return []string{"it is unknown which bundles this ends because of a revoked certificate; see the controller's log"}
	}

	for _, v := range ended {
		lines = append(lines, fmt.Sprintf("revokes: version %d of the bundle %s of tenant %s, with its database login: its certificate is revoked",
			v.Number, resource.Last(v.Bundle), events.TenantOf(v.Bundle)))
	}
	return shorten(lines)
}
