package ledgerapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	phaseInfo   = feature.Desc("csm_ledger_phase", "1 for the kind of the ledger, or for the migration that is under way.", "phase")
	outboxSize  = feature.Desc("csm_ledger_outbox_certificates", "Certificates that wait for Cassandra.")
	outboxLimit = feature.Desc("csm_ledger_outbox_limit_certificates",
		"Size of the outbox at which application certificates are refused; 0 unless the ledger is on Cassandra.")
	outboxAge = feature.Desc("csm_ledger_outbox_age_seconds", "Age of the oldest certificate that waits for Cassandra.")
)

func (s service) metrics() feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		l, err := s.describe(ctx)
		if err != nil {
			return err
		}
		var age float64
		if !l.Outbox.OldestTime.IsZero() {
			age = max(s.env.Clock.Since(l.Outbox.OldestTime).Seconds(), 0)
		}
		feature.Gauge(to, phaseInfo, 1, l.Phase)
		feature.Gauge(to, outboxSize, float64(l.Outbox.Certificates))
		feature.Gauge(to, outboxLimit, float64(l.Outbox.Limit))
		feature.Gauge(to, outboxAge, age)
		return nil
	}
	return feature.Metrics{Descs: []*prometheus.Desc{phaseInfo, outboxSize, outboxLimit, outboxAge}, Collect: collect}
}
