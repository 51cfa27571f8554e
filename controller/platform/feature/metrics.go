package feature

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics is a group of metrics that are read from the state.
type Metrics struct {
	Descs []*prometheus.Desc
	// Collect sends the metrics. An error sets csm_state_readable to 0, so that an alert reports the missing metrics.
	Collect func(ctx context.Context, to chan<- prometheus.Metric) error
}

// Desc returns the descriptor of a metric.
func Desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

// Gauge sends one gauge value.
func Gauge(to chan<- prometheus.Metric, d *prometheus.Desc, v float64, labels ...string) {
	to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}
