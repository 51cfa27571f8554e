package auditapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	eventsDesc = feature.Desc("csm_audit_events", "Events in the audit log, archived ones included.")
	ageDesc    = feature.Desc("csm_audit_checkpoint_age_seconds",
		"Age of the oldest audit event that no signed checkpoint covers; 0 if all are covered.")
	queueDesc = feature.Desc("csm_audit_queued_events",
		"Audit events that wait in this controller's memory, usually because there is no leader.")
)

func metrics(env feature.Env) feature.Metrics {
	return feature.Metrics{
		Descs: []*prometheus.Desc{eventsDesc, ageDesc, queueDesc},
		Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			p, since, err := backlog(ctx, env.Store)
			if err != nil {
				return err
			}
			age := 0.0
			if !since.IsZero() {
				age = max(env.Clock.Since(since).Seconds(), 0)
			}
			feature.Gauge(to, eventsDesc, float64(p.Next))
			feature.Gauge(to, ageDesc, age)
			feature.Gauge(to, queueDesc, float64(env.Events.Waiting()))
			return nil
		},
	}
}
