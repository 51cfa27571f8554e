package metrics

import (
	"context"
	"log/slog"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

func TestACollectorThatPanicsHidesNoOther(t *testing.T) {
	broken := feature.Metrics{Collect: func(context.Context, chan<- prometheus.Metric) error { panic("a defect") }}
	sound := feature.Metrics{Collect: func(_ context.Context, to chan<- prometheus.Metric) error {
		feature.Gauge(to, sealedNow, 0)
		return nil
	}}
	features := []feature.Feature{{Metrics: []feature.Metrics{broken, sound}}}
	c := featureCollector{Sources{Features: features, Logger: slog.New(slog.DiscardHandler)}}

	sent := make(chan prometheus.Metric, 2)
	if c.collectFeatures(t.Context(), sent) {
		t.Error("got a readable state, want the panic reported")
	}
	if len(sent) != 1 {
		t.Errorf("got %d metrics, want that of the other collector", len(sent))
	}
}
