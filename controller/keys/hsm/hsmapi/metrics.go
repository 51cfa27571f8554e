package hsmapi

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	ready   = feature.Desc("csm_hsm_token_ready", "1 while the token signs.", "token")
	waiting = feature.Desc("csm_hsm_token_load", "Calls that run in the token or wait for it.", "token")
)

// resultOf returns the result label of an operation. A missing key is not a failure, because each token is occasionally
// asked for keys that only others hold.
func resultOf(err error) string {
	p := (*wire.Problem)(nil)
	switch {
	case err == nil:
		return "done"
	case errors.As(err, &p) && p.Class == wire.Missing:
		return "missing"
	}
	return "failed"
}

// metrics counts operations as they happen, and reads the states at each scrape.
func (d Deps) metrics() feature.Metrics {
	done := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "csm_hsm_operations_total",
		Help: "Operations of a token, by result: done, failed, or missing when the token does not hold the key."},
		[]string{"token", "operation", "result"})
	took := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "csm_hsm_operation_duration_seconds",
		Help:    "Time of an operation, with waiting for the token.",
		Buckets: prometheus.ExponentialBuckets(0.0005, 2, 15)}, []string{"token", "operation"})
	d.Tokens.Observe(func(u hsm.Use) {
		done.WithLabelValues(u.Token, u.Operation, resultOf(u.Err)).Inc()
		took.WithLabelValues(u.Token, u.Operation).Observe(u.Took.Seconds())
	})
	described := make(chan *prometheus.Desc, 2)
	done.Describe(described)
	took.Describe(described)
	return feature.Metrics{Descs: []*prometheus.Desc{ready, waiting, <-described, <-described},
		Collect: func(_ context.Context, to chan<- prometheus.Metric) error {
			for _, t := range d.Tokens.Status() {
				up := 0.0
				if t.State == hsm.Ready {
					up = 1
				}
				feature.Gauge(to, ready, up, t.Name)
				feature.Gauge(to, waiting, float64(t.Load), t.Name)
			}
			done.Collect(to)
			took.Collect(to)
			return nil
		}}
}
