package scanapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

var (
	lastComplete = feature.Desc("csm_scan_last_complete_timestamp_seconds",
		"When a scan last finished and left no host or port unexamined.", "scan")
	openPorts = feature.Desc("csm_scan_open_ports", "Open ports that a scan's last complete run found.", "scan")
)

func metrics(store state.Viewer) feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		all, err := scan.Scans.All(ctx, store)
		for _, s := range all {
			runs, err := scan.Runs(ctx, store, s.Name)
			if err != nil {
				return err
			}
			for _, r := range runs {
				if stateOf(s, r) == complete {
					feature.Gauge(to, lastComplete, float64(r.UpdateTime.Unix()), s.Name)
					feature.Gauge(to, openPorts, float64(r.Open), s.Name)
					break
				}
			}
		}
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{lastComplete, openPorts}, Collect: collect}
}
