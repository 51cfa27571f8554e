package s3api

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	usable   = feature.Desc("csm_s3_usable", "0 if the last check of the bucket for backup or archive failed, else 1.", "use")
	requests = feature.Desc("csm_s3_requests_total", "Requests to the S3 store, retries included.", "use")
	failures = feature.Desc("csm_s3_request_failures_total", "Requests to the S3 store that got a server error or no answer.", "use")
)

func (all monitors) collect(ctx context.Context, to chan<- prometheus.Metric) error {
	for _, m := range all {
		bucket := m.Bucket(ctx)
		if bucket == nil {
			continue
		}
		up := 1.0
		if m.problem.Load() != nil {
			up = 0
		}
		feature.Gauge(to, usable, up, m.Section)
		sent, failed := bucket.Requests()
		to <- prometheus.MustNewConstMetric(requests, prometheus.CounterValue, float64(sent), m.Section)
		to <- prometheus.MustNewConstMetric(failures, prometheus.CounterValue, float64(failed), m.Section)
	}
	return nil
}
