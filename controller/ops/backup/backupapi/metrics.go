package backupapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	lastVerified = feature.Desc("csm_backup_last_verified_timestamp_seconds",
		"When the newest backup whose file is intact was verified, anywhere in the system; 0 if there is none.")
	lastCreated = feature.Desc("csm_backup_last_created_timestamp_seconds",
		"When the newest verified and intact backup was made; 0 if there is none.")
	recordedUntil = feature.Desc("csm_backup_ended_access_timestamp_seconds",
		"Until when this controller has recorded ended access beside the backups; 0 if it writes no record.")
)

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{lastVerified, lastCreated, recordedUntil},
		Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			b, err := d.Backups.NewestUsable(ctx)
			feature.Gauge(to, lastVerified, float64(max(b.Verified.Unix(), 0)))
			feature.Gauge(to, lastCreated, float64(max(b.Created.Unix(), 0)))
			feature.Gauge(to, recordedUntil, float64(max(d.Backups.RecordTime().Unix(), 0)))
			return err
		}}
}
