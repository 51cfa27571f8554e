package rotationapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var rotationNow = feature.Desc("csm_rotation_phase",
	"Phase of the rotation that runs: 1 distribute, 2 reissue, 3 reissued, 4 retire; -1 and -2 on the way back. Absent when none runs.",
	"trust_domain")

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{rotationNow}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		phases, err := d.Rotations.Phases(ctx)
		for trust, n := range phases {
			feature.Gauge(to, rotationNow, float64(n), trust)
		}
		return err
	}}
}
