package keyringapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	sealOpens = feature.Desc("csm_seal_opens",
		"1 if a seal opened this controller's key in its last test; absent without a recent test, and for custodians.", "seal")
	restartFails = feature.Desc("csm_seal_restart_fails",
		"1 if no seal would open this controller's key after a restart; absent without a recent test.")
)

func (d Deps) sealMetrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{sealOpens, restartFails},
		Collect: func(_ context.Context, to chan<- prometheus.Metric) error {
			s, known := d.Keeper.Seals()
			if !known {
				return nil
			}

			value := map[bool]float64{true: 1}
			feature.Gauge(to, restartFails, value[s.RestartFails()])
			for _, r := range s.Seals {
				feature.Gauge(to, sealOpens, value[r.Opens], r.Kind)
			}
			return nil
		}}
}
