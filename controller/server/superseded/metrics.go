package superseded

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var formerCallers = feature.Desc("csm_former_controllers",
	"Controllers from before a recovery or restore that have called this one within the last minute.")

func metrics(q Quorum) feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{formerCallers}, Collect: func(_ context.Context, to chan<- prometheus.Metric) error {
		feature.Gauge(to, formerCallers, float64(len(q.FormerCallers())))
		return nil
	}}
}
