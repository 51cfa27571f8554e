package vault

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// requestMetrics counts and times the HTTP requests to Vault.
type requestMetrics struct {
	total    *prometheus.CounterVec
	duration *prometheus.HistogramVec
}

func newRequestMetrics() requestMetrics {
	return requestMetrics{
		total: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "csm_vault_requests_total",
			Help: "Requests to Vault, by result: done or failed."}, []string{"operation", "result"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "csm_vault_request_duration_seconds",
			Help: "Time of a request to Vault.", Buckets: prometheus.ExponentialBuckets(0.001, 2, 14)}, []string{"operation"}),
	}
}

func (m requestMetrics) observe(operation string, took time.Duration, err error) {
	result := "done"
	if err != nil {
		result = "failed"
	}
	m.total.WithLabelValues(operation, result).Inc()
	m.duration.WithLabelValues(operation).Observe(took.Seconds())
}

// Collectors returns the client's request metrics.
func (c *Client) Collectors() []prometheus.Collector {
	return []prometheus.Collector{c.metrics.total, c.metrics.duration}
}

// operationOf returns the label of a path: login, sign, encrypt, decrypt, keys, sign-intermediate or secret.
func operationOf(path, transit string) string {
	if rest, ok := strings.CutPrefix(path, transit+"/"); ok {
		operation, _, _ := strings.Cut(rest, "/")
		return operation
	}
	switch {
	case strings.HasPrefix(path, "auth/"), strings.HasPrefix(path, "sys/wrapping/"), path == mounts:
		return "login"
	case strings.HasSuffix(path, "/sign-intermediate"):
		return "sign-intermediate"
	}
	return "secret"
}
