package servicelevelapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	controllers = feature.Desc("csm_month_controller_availability_ratio",
		"Share of this month in which the controllers could write.")
	availability = feature.Desc("csm_month_certificate_availability_ratio",
		"Share of this month in which a cluster's stores held a valid certificate from CSM.", "cluster")
	renewals = feature.Desc("csm_month_renewals",
		"Renewals of node certificates in this month, by result: proved or failed.", "cluster", "result")
	renewalTime = feature.Desc("csm_month_renewal_mean_seconds",
		"Mean time from a renewal's claim to its proof in this month.", "cluster")
)

func metrics(levels servicelevel.Levels) feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		all, err := levels.Month(ctx, levels.Clock.Now().UTC().Format(servicelevel.MonthLayout))
		for _, f := range all {
			ratio, _ := f.Availability()
			if f.Cluster == "" {
				feature.Gauge(to, controllers, ratio)
				continue
			}
			feature.Gauge(to, availability, ratio, f.Cluster)
			feature.Gauge(to, renewals, float64(f.Renewals), f.Cluster, "proved")
			feature.Gauge(to, renewals, float64(f.FailedRenewals), f.Cluster, "failed")
			feature.Gauge(to, renewalTime, f.MeanRenewal().Seconds(), f.Cluster)
		}
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{controllers, availability, renewals, renewalTime}, Collect: collect}
}
