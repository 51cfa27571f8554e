package archiveapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	archiveBytes   = feature.Desc("csm_archive_bytes", "Size of the archive's segments. Every controller stores all of them.", "kind")
	archiveRecords = feature.Desc("csm_archive_records", "Records in the archive's segments.", "kind")
	unrepaired     = feature.Desc("csm_archive_unrepaired_segments", "Segments that are missing or damaged on this controller.")
)

func (s service) metrics() feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		segments, err := s.archive.List(ctx, archive.Query{Shredded: true})
		if err != nil {
			return err
		}
		usage := archive.UsageByKind(segments)
		for _, kind := range kinds {
			feature.Gauge(to, archiveBytes, float64(usage[kind].Bytes), string(kind))
			feature.Gauge(to, archiveRecords, float64(usage[kind].Records), string(kind))
		}
		reports, err := s.archive.Reports(ctx, s.env.Controller)
		var n uint32
		if len(reports) > 0 {
			n = reports[0].Total
		}
		feature.Gauge(to, unrepaired, float64(n))
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{archiveBytes, archiveRecords, unrepaired}, Collect: collect}
}
