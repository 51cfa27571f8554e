package trustruleapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var loginsTotal = feature.Desc("csm_trust_rule_logins_total", "Logins by ID token on this controller: succeeded or failed.", "result")

func (s *api) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{loginsTotal}, Collect: func(_ context.Context, to chan<- prometheus.Metric) error {
		to <- prometheus.MustNewConstMetric(loginsTotal, prometheus.CounterValue, float64(s.succeeded.Load()), "succeeded")
		to <- prometheus.MustNewConstMetric(loginsTotal, prometheus.CounterValue, float64(s.failed.Load()), "failed")
		return nil
	}}
}
