package vaultapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	ready   = feature.Desc("csm_vault_ready", "1 while this controller can use Vault.")
	expires = feature.Desc("csm_vault_token_expiry_timestamp_seconds", "When this controller's Vault token expires.")
)

func metrics(c *vault.Client) feature.Metrics {
	m := feature.Metrics{Descs: []*prometheus.Desc{ready, expires}}
	for _, collector := range c.Collectors() {
		described := make(chan *prometheus.Desc, 1)
		collector.Describe(described)
		m.Descs = append(m.Descs, <-described)
	}
	m.Collect = func(_ context.Context, to chan<- prometheus.Metric) error {
		status, up := c.Status(), 0.0
		if status.State == vault.StateReady {
			up = 1
		}
		feature.Gauge(to, ready, up)
		if !status.TokenExpires.IsZero() {
			feature.Gauge(to, expires, float64(status.TokenExpires.Unix()))
		}
		for _, collector := range c.Collectors() {
			collector.Collect(to)
		}
		return nil
	}
	return m
}
