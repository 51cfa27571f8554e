package jobsapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
)

var jobCount = feature.Desc("csm_jobs", "Jobs of the system and of all tenants. Finished ones count for 7 days.", "kind", "state")

func metrics(j *jobs.Jobs) feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		counts, err := j.Counts(ctx)
		for _, c := range counts {
			feature.Gauge(to, jobCount, float64(c.Jobs), c.Kind, string(c.State))
		}
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{jobCount}, Collect: collect}
}
