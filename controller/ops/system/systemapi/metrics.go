package systemapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var graceUntil = feature.Desc("csm_renewal_grace_until_timestamp_seconds",
	"When the grace period for long-expired agent identities ends; absent when there is none.")

var agentsAhead = feature.Desc("csm_state_agents_ahead",
	"Agents that this controller refuses because they have seen a later state than it has.")

var notSigning = feature.Desc("csm_authorities_not_signing", "CAs with which no controller signs, as this one sees it.")

func (d Deps) metrics() feature.Metrics {
	descs := []*prometheus.Desc{graceUntil, agentsAhead, notSigning}
	return feature.Metrics{Descs: descs, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		feature.Gauge(to, agentsAhead, float64(len(d.Fleet.NodesAhead())))
		feature.Gauge(to, notSigning, float64(len(d.Outages.Conditions())))
		g, err := d.Grace.Current(ctx)
		if g != nil {
			feature.Gauge(to, graceUntil, float64(g.Until.Unix()))
		}
		return err
	}}
}
