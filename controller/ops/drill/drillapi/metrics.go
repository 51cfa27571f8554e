package drillapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	recovery = feature.Desc("csm_drill_recovery_seconds",
		"Longest time without an acknowledged write in the last drill of a kind, in regions that were to go on.", "drill")
	lost = feature.Desc("csm_drill_lost_writes",
		"Acknowledged writes that a controller did not have after the last drill of a kind.", "drill")
	ended    = feature.Desc("csm_drill_last_end_timestamp_seconds", "When the last drill of a kind ended with a report.", "drill")
	problems = feature.Desc("csm_drill_problems", "What drills say about the system: failed, slower, overdue; runs while one does.", "type")
)

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{recovery, lost, ended, problems},
		Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			runs, err := d.Drills.List(ctx)
			if err != nil {
				return err
			}
			for _, k := range drill.Kinds {
				if r := drill.Judged(runs, k.Name); r != nil {
					feature.Gauge(to, recovery, r.Report.Recovery().Seconds(), k.Name)
					feature.Gauge(to, lost, float64(r.Report.Lost), k.Name)
					feature.Gauge(to, ended, float64(r.EndTime.Unix()), k.Name)
				}
			}
			found, err := d.Drills.Findings(ctx)
			count := map[string]int{"drill-failed": 0, "drill-slower": 0, "drill-overdue": 0, "drill-runs": 0}
			for _, f := range found {
				count[f.Type]++
			}
			for name, n := range count {
				feature.Gauge(to, problems, float64(n), name)
			}
			return err
		}}
}
