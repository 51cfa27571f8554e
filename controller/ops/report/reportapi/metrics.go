package reportapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var failing = feature.Desc("csm_report_schedules_failing", "Report schedules whose last run did not start, or failed.")

func metrics(r *report.Reports) feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{failing}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		conditions, err := r.Conditions(ctx)
		if err == nil {
			feature.Gauge(to, failing, float64(len(conditions)))
		}
		return err
	}}
}
