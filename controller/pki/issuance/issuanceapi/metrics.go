package issuanceapi

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var unmanaged = feature.Desc("csm_certificates_unmanaged",
	"Certificates with a private key that agents found and CSM did not issue.", "cluster", "severity")

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{unmanaged}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		counts, err := ledger.Unmanaged(ctx, d.Env.Store, time.Now())
		for k, n := range counts {
			feature.Gauge(to, unmanaged, float64(n), k[0], k[1])
		}
		return err
	}}
}
