// Package vaultapi serves the state of Vault as each controller sees it, tests what a controller needs of Vault, and re-encrypts
// with the newest versions of the transit keys.
//
// It never reports a rewrap as complete while a controller or a key is left out.
package vaultapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Members reaches the other controllers.
type Members interface {
	Members(ctx context.Context) ([]consensus.Member, error)
	Dial(ctx context.Context, name string) (grpc.ClientConnInterface, error)
}

// Deps are the packages behind the routes.
type Deps struct {
	// Local is nil when only the OpenAPI document is made.
	Local   *Local
	Members Members
}

type api struct {
	*rest.API
	Deps
}

// Feature is what a controller runs of it.
func Feature(d Deps) feature.Feature {
	f := feature.Feature{Routes: func(a *rest.API) { (&api{a, d}).routes() }}
	if d.Local != nil && d.Local.Client != nil {
		f.Metrics = []feature.Metrics{metrics(d.Local.Client)}
	}
	return f
}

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
