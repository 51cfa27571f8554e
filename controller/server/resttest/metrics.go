package resttest

import (
	"net/http"
	"net/http/httptest"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Scrape returns the metrics of all features in the text format.
func (w *World) Scrape() string {
	registry := prometheus.NewRegistry()
	registry.MustRegister(featureCollector{w})

	answer := httptest.NewRecorder()
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	return answer.Body.String()
}

type featureCollector struct{ w *World }

func (featureCollector) Describe(chan<- *prometheus.Desc) {}

func (c featureCollector) Collect(to chan<- prometheus.Metric) {
	for _, f := range c.w.features {
		for _, m := range f.Metrics {
			if err := m.Collect(c.w.t.Context(), to); err != nil {
				c.w.t.Errorf("collect %v: %v", m.Descs, err)
			}
		}
	}
}
