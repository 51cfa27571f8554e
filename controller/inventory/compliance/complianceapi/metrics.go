package complianceapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

var (
	assessedAt = feature.Desc("csm_compliance_assessed_timestamp_seconds", "When a tenant's latest assessment began.", "tenant")
	stopped    = feature.Desc("csm_remediation_stopped", "1 while a failure has stopped a tenant's automatic remediation.", "tenant")
	findings   = feature.Desc("csm_findings", "Findings without an exception, by the level of their risk.", "tenant", "level")
)

func (s *service) metrics() feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		all, err := s.standings(ctx)
		if err != nil {
			return err
		}
		open, err := state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (map[[2]string]int, error) {
			return compliance.CountOpen(ctx, q, s.env.Clock.Now())
		})
		for tenant, standing := range all {
			if standing.Assessed.IsZero() {
				continue
			}
			feature.Gauge(to, assessedAt, float64(standing.Assessed.Unix()), tenant)
			feature.Gauge(to, stopped, float64(state.Flag(standing.StoppedBy != "")), tenant)
			for _, level := range verdict.Levels {
				feature.Gauge(to, findings, float64(open[[2]string{tenant, level}]), tenant, level)
			}
		}
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{assessedAt, stopped, findings}, Collect: collect}
}
