package archivering

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var waiting = feature.Desc("csm_ledger_audit_events_waiting",
	"Audit events older than 15 minutes that wait in the state for Cassandra. They leave in batches of 4,096.")

func (m Mover) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{waiting}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		w, err := m.due(ctx)
		feature.Gauge(to, waiting, float64(w.events))
		return err
	}}
}
