package approvalapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var pendingDesc = feature.Desc("csm_approvals_pending",
	"Requests that wait for a second person. Absent for a tenant without any.", "tenant")

func (s *api) metrics() feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		counts, err := s.approvals.PendingByTenant(ctx)
		for tenant, n := range counts {
			feature.Gauge(to, pendingDesc, float64(n), tenant)
		}
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{pendingDesc}, Collect: collect}
}
