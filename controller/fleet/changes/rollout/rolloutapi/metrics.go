package rolloutapi

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	rolloutPhase = feature.Desc("csm_rollout_phase_seconds", "How long a rollout under way has been in its state.", "cluster", "phase")
	rolloutGates = feature.Desc("csm_rollout_blocked", "1 for each thing that a rollout under way waits for.", "cluster", "gate")
)

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{rolloutPhase, rolloutGates},
		Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			all, err := d.Rollouts.InProgress(ctx)
			for _, t := range all {
				feature.Gauge(to, rolloutPhase, time.Since(t.Since).Seconds(), t.Cluster, t.State)
				said := map[string]bool{}
				for _, r := range t.Awaits {
					if !said[r.Code] {
						feature.Gauge(to, rolloutGates, 1, t.Cluster, r.Code)
					}
					said[r.Code] = true
				}
			}
			return err
		}}
}
