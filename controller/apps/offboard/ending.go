package offboard

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var revokedBundleWorks = health.Define(health.Kind{Type: "revoked-bundle-works", Scope: health.Cluster, Severity: health.Warning,
	Check: health.CheckSafety, Advice: true, Exposes: true, Alerting: health.Never,
	Doc: "The certificate of a bundle is revoked, and CSM has yet to end its login."})

// diagnose reads the steps of an end in their order, so that an access which takes the next one meanwhile is still named.
func (s Service) diagnose(ctx context.Context) (all []health.Condition, _ error) {
	for _, read := range []health.Source{s.revokedBundleConditions, s.Database.EndingConditions, s.halfEndedConditions} {
		some, err := read(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

func (s Service) revokedBundleConditions(ctx context.Context) (out []health.Condition, _ error) {
	if !s.Store.InForce(state.Release13) {
		return nil, nil
	}
	versions, err := holder.Withdrawn.Versions(ctx, s.Store)
	if err != nil {
		return nil, fmt.Errorf("find the bundles of revoked certificates: %w", err)
	}

	isNamed := map[string]bool{}
	for _, v := range versions {
		if id := resource.Last(v.Bundle); !isNamed[v.Cluster] {
			out = append(out, revokedBundleWorks.On(v.Cluster, "version %d of the bundle %s still works, although its certificate is revoked", v.Number, id).
				Fix("CSM ends it within seconds; otherwise run {}", fmt.Sprintf("csm bundle revoke %s --version %d", id, v.Number)).
				Via(health.OpenBundle.On(v.Bundle)))
		}
		isNamed[v.Cluster] = true
	}
	return out, nil
}
