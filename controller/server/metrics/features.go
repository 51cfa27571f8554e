package metrics

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
)

// featureCollector collects the metrics of all features, and the controller's own, at each scrape.
type featureCollector struct{ Sources }

var (
	identityEnd = feature.Desc("csm_system_identity_not_after_timestamp_seconds", "When this program's own identity ends.", "kind")
	sealedNow   = feature.Desc("csm_keyring_sealed", "1 while this controller cannot use its keys.")
	stateRead   = feature.Desc("csm_state_readable", "1 if the figures of this scrape could be read from the local state.")
)

func (c featureCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, f := range c.Features {
		for _, m := range f.Metrics {
			for _, d := range m.Descs {
				ch <- d
			}
		}
	}
	for _, d := range []*prometheus.Desc{identityEnd, sealedNow, stateRead} {
		ch <- d
	}
}

func (c featureCollector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	feature.Gauge(ch, identityEnd, float64(c.Identity.Leaf().NotAfter.Unix()), "controller")
	feature.Gauge(ch, sealedNow, truth(!c.Keyring.Unsealed()))
	feature.Gauge(ch, stateRead, truth(c.collectFeatures(ctx, ch)))
}

// collectFeatures catches panics itself, because Prometheus would fail the whole scrape.
func (c featureCollector) collectFeatures(ctx context.Context, ch chan<- prometheus.Metric) (readable bool) {
	readable = true
	for _, f := range c.Features {
		for _, m := range f.Metrics {
			err := panics.Catch(c.Logger, "collect metrics", func() error { return m.Collect(ctx, ch) })
			if err != nil {
				c.Logger.Warn("failed to read a part of the metrics", "error", err)
				readable = false
			}
		}
	}
	return readable
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
