package logfile

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var failingFor = feature.Desc("csm_audit_copy_failing_seconds",
	"How long this controller has been unable to write to audit_log.to; 0 while it works.")

func (c *copier) collect(_ context.Context, to chan<- prometheus.Metric) error {
	if failure := c.failure.Load(); failure != nil {
		feature.Gauge(to, failingFor, c.Clock.Since(failure.Since).Seconds())
	} else if c.to != "" {
		feature.Gauge(to, failingFor, 0)
	}
	return nil
}
