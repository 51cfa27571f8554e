// Package feature defines what a feature of a controller is: the state of one thing that operators work with, and all that serves it.
//
// A feature is one folder and one line in controller/server/features.go. Its folder holds the tables and commands (state.Module), the rules
// and their tests. The folder NAMEapi in it holds the routes of REST, with the loops and metrics that go with them, and the folder NAMEcli
// the commands of csm. Its keys in controller.yaml are a struct in its folder and one field of server.Config.
package feature

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Feature is what a running controller does for one feature. Every part is optional.
type Feature struct {
	// Routes of REST, with the kinds of resources that can be watched.
	Routes rest.Routes
	// Loops run in the background while the controller runs.
	Loops []Loop
	// Metrics are read at each scrape.
	Metrics []Metrics
}

// Loop is work that is done again and again.
type Loop struct {
	// Name says in the log what failed.
	Name string
	// Leader: only the controller that leads does it.
	Leader bool
	// Every is the longest pause between two runs, Rest the shortest. A loop with neither runs once, until its context ends.
	Every, Rest time.Duration
	// Sparing is for work that grows with the fleet: after each run the loop also rests four times as long as the run took, up to 5 s.
	Sparing bool
	// Wake names resources of the state; a change of one ends the pause.
	Wake []string
	// Run does the work once. An error is logged, and the work is tried again after the pause.
	Run func(ctx context.Context) error
}

// Metrics are figures that are read from the state.
type Metrics struct {
	Descs []*prometheus.Desc
	// Collect sends the figures. After an error csm_state_readable is 0, so that an alert tells of figures that are missing.
	Collect func(ctx context.Context, to chan<- prometheus.Metric) error
}

// Desc describes a figure.
func Desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

// Gauge sends a figure that goes up and down.
func Gauge(to chan<- prometheus.Metric, d *prometheus.Desc, v float64, labels ...string) {
	to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}
