package backupapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var lastVerified = feature.Desc("csm_backup_last_verified_timestamp_seconds",
	"When the newest backup whose file is intact was verified, anywhere in the system; 0 if there is none.")

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{lastVerified}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		at, err := d.Backups.LastVerified(ctx)
		if err != nil || at.IsZero() {
			feature.Gauge(to, lastVerified, 0)
			return err
		}
		feature.Gauge(to, lastVerified, float64(at.Unix()))
		return nil
	}}
}
