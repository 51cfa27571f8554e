package tenantapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

var (
	tenantsDesc = feature.Desc("csm_tenants", "Tenants by state: active or suspended.", "state")
	quotaDesc   = feature.Desc("csm_tenant_quota_used_ratio",
		"Used part of each quota that is set: clusters, nodes, authorities or certificates_per_day.", "tenant", "quota")
	limitedDesc = feature.Desc("csm_tenant_rate_limited_total",
		"Requests that this controller refused because of a tenant's rate limit.", "tenant")
)

// quotaUse is the use of one quota that is set.
type quotaUse struct {
	name        string
	used, limit uint32
}

func (s *api) quotaUses(ctx context.Context, t tenant.Tenant) (out []quotaUse, err error) {
	if t.Quota == (tenant.Quota{}) || t.State == tenant.Deleted {
		return nil, nil
	}
	u, err := s.tenants.Usage(ctx, t.ID)
	for _, q := range []quotaUse{{"clusters", u.Clusters, t.Quota.Clusters}, {"nodes", u.Nodes, t.Quota.Nodes},
		{"authorities", u.Authorities, t.Quota.Authorities}, {"certificates_per_day", u.CertificatesToday, t.Quota.CertificatesPerDay}} {
		if q.limit > 0 {
			out = append(out, q)
		}
	}
	return out, err
}

func (s *api) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{tenantsDesc, quotaDesc, limitedDesc}, Collect: s.collect}
}

func (s *api) collect(ctx context.Context, to chan<- prometheus.Metric) error {
	all, err := s.tenants.List(ctx)
	if err != nil {
		return err
	}
	count := map[tenant.State]float64{}
	for _, t := range all {
		count[t.State]++
		uses, err := s.quotaUses(ctx, t)
		if err != nil {
			return err
		}
		for _, q := range uses {
			feature.Gauge(to, quotaDesc, float64(q.used)/float64(q.limit), t.ID, q.name)
		}
		if t.Quota.RequestsPerSecond > 0 {
			to <- prometheus.MustNewConstMetric(limitedDesc, prometheus.CounterValue, float64(s.limiter.refused(t.ID)), t.ID)
		}
	}
	for _, state := range []tenant.State{tenant.Active, tenant.Suspended} {
		feature.Gauge(to, tenantsDesc, count[state], string(state))
	}
	return nil
}

var (
	tenantSuspended = health.Define(health.Kind{Type: "tenant-suspended", Scope: health.Tenant,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "A tenant is suspended, so its applications get no certificates."})
	tenantQuota = health.Define(health.Kind{Type: "tenant-quota", Scope: health.Tenant, Severity: health.Warning,
		Check: health.CheckControllers, Doc: "A tenant has used its quota of certificates for the day."})
)

// conditions reports suspended tenants, whose applications cannot renew, and tenants that can issue no more today.
func (s *api) conditions(ctx context.Context) (out []health.Condition, err error) {
	all, err := s.tenants.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range all {
		if t.State == tenant.Suspended {
			out = append(out, tenantSuspended.On(t.Name(), "tenant %s is suspended (%s): its nodes renew, but its applications cannot",
				t.ID, t.Reason).From(t.Since).
				Fix("run {} before their certificates expire, or delete the tenant", "csm tenant resume "+t.ID+" --reason ..."))
		}
		if limit := t.Quota.CertificatesPerDay; limit > 0 && t.State == tenant.Active {
			u, err := s.tenants.Usage(ctx, t.ID)
			if err != nil {
				return nil, err
			}
			if u.CertificatesToday >= limit {
				out = append(out, tenantQuota.On(t.Name(), "tenant %s has used its quota of certificates per day (%d)", t.ID, limit).
					Fix("wait until midnight UTC, or raise it with {}", "csm tenant set-quota "+t.ID+" --max-certificates-per-day NUMBER"))
			}
		}
	}
	return out, nil
}
