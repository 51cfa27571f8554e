package issuanceapi

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

var unmanaged = feature.Desc("csm_certificates_unmanaged",
	"Certificates with a private key that agents found and CSM did not issue.", "cluster", "severity")

func (d Deps) metrics() feature.Metrics {
	var memo state.Memo[map[[2]string]int]

	return feature.Metrics{Descs: []*prometheus.Desc{unmanaged}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		now := time.Now()
		counts, err := memo.Get(ctx, d.Env.Store, now, func(ctx context.Context) (map[[2]string]int, error) {
			return ledger.Unmanaged(ctx, d.Env.Store, now)
		})
		for k, n := range counts {
			feature.Gauge(to, unmanaged, float64(n), k[0], k[1])
		}
		return err
	}}
}
