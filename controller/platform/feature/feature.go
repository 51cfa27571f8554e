// Package feature defines a controller feature: the state of one thing that operators manage, and the code serving it.
//
// A feature is one folder and one line in controller/server/features.go. The folder holds the tables and commands
// (state.Module), the rules and their tests. Its subfolder NAMEapi holds the REST routes with their loops and metrics,
// and NAMEcli holds the csm commands. The feature's keys in controller.yaml are a struct in its folder and one field of
// server.Config.
package feature

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Feature is what a running controller does for one feature. Every part is optional.
type Feature struct {
	// Routes registers the REST routes and the kinds of resources that can be watched.
	Routes rest.Routes
	// Loops run in the background while the controller runs.
	Loops []Loop
	// Metrics are read at each scrape.
	Metrics []Metrics
}

// Loop is a recurring background task.
type Loop struct {
	// Name identifies the loop in error logs.
	Name string
	// Leader restricts the loop to the leader.
	Leader bool
	// Every is the longest pause between two runs, Rest the shortest. A loop with neither runs once, until its context ends.
	Every, Rest time.Duration
	// Sparing is for work that grows with the fleet. After each run, the loop also pauses for four times the run's
	// duration, up to 5 s.
	Sparing bool
	// Wake names resources in the state. A change to any of them ends the pause.
	Wake []string
	// Run does the work once. An error is logged, and the work is tried again after the pause.
	Run func(ctx context.Context) error
}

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
