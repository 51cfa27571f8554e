package expiryapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/inventory/expiry"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var nextExpiry = feature.Desc("csm_next_expiry_timestamp_seconds",
	"When the next login, API key or exception of a kind expires unless it is renewed.", "kind")

func metrics(c *expiry.Catalog) feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{nextExpiry}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		items, err := c.Items(ctx, func(k expiry.Kind) bool { return k.Alert != "" })
		next, now := map[string]int64{}, c.Env.Clock.Now().Unix()
		for _, i := range items {
			if at := i.ExpireTime.Unix(); at > now && (next[i.Kind] == 0 || at < next[i.Kind]) {
				next[i.Kind] = at
			}
		}
		for kind, at := range next {
			feature.Gauge(to, nextExpiry, float64(at), kind)
		}
		return err
	}}
}
