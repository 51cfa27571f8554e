package residencyapi

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	holdersDesc = feature.Desc("csm_tenant_ready_holders",
		"Controllers that are ready and have the keys of a tenant that is bound to regions. At 0 the tenant cannot issue.", "tenant")
	routedDesc = feature.Desc("csm_tenant_routed_requests_total",
		"Requests of bound tenants that this controller could not serve with their keys, by result: forwarded or unreached.", "result")
)

// bound returns the bindings that still have keys.
func (s *api) bound(ctx context.Context) ([]keyring.Binding, error) {
	all, err := state.Read(ctx, s.env.Store, keyring.Bindings)
	return slices.DeleteFunc(all, func(b keyring.Binding) bool { return b.Shredded || len(b.Regions) == 0 }), err
}

func (s *api) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{holdersDesc, routedDesc},
		Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			all, err := s.bound(ctx)
			for _, b := range all {
				feature.Gauge(to, holdersDesc, float64(len(s.ready(b))), b.Tenant)
			}
			to <- prometheus.MustNewConstMetric(routedDesc, prometheus.CounterValue, float64(s.router.Forwarded.Load()), "forwarded")
			to <- prometheus.MustNewConstMetric(routedDesc, prometheus.CounterValue, float64(s.router.Unreached.Load()), "unreached")
			return err
		}}
}

var tenantRegionsDown = health.Define(health.Kind{Type: "tenant-regions-down", Scope: health.Tenant,
	Severity: health.Error, Check: health.CheckControllers,
	Doc: "No controller in a tenant's regions is ready with its keys."})

// conditions reports bound tenants that no controller can serve.
func (s *api) conditions(ctx context.Context) (out []health.Condition, err error) {
	all, err := s.bound(ctx)
	for _, b := range all {
		if len(s.ready(b)) > 0 {
			continue
		}
		remedy := "start or unseal " + list(b.Holders)
		if len(b.Holders) == 0 {
			remedy = b.Unreachable().Remedy
		}
		out = append(out, tenantRegionsDown.On(resource.Tenant(b.Tenant),
			"no controller in %s is ready with the keys of tenant %s: it gets no certificates or revocation lists",
			list(b.Regions), b.Tenant).Do(remedy))
	}
	return out, err
}
