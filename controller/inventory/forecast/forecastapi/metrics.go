package forecastapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var renewalsAtRisk = feature.Desc("csm_renewals_at_risk",
	"Renewals of node certificates in the next 30 days that are expected to fail.", "cluster")

func metrics(f *forecast.Forecaster) feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		warnings, err := f.Warnings(ctx)
		for cluster, n := range warnings {
			feature.Gauge(to, renewalsAtRisk, float64(n), cluster)
		}
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{renewalsAtRisk}, Collect: collect}
}
