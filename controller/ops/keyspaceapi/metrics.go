package keyspaceapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	connected = feature.Desc("csm_ledger_connected",
		"1 if this controller can use the ledger's keyspace. Absent without `ledger.hosts`.")
	certificateExpires = feature.Desc("csm_ledger_certificate_expiry_timestamp_seconds",
		"When the client certificate of this controller's session on the ledger's ring expires.")
)

func metrics(k *keyspace.Keyspace) feature.Metrics {
	collect := func(_ context.Context, to chan<- prometheus.Metric) error {
		s := k.Status()
		if s.Connected {
			feature.Gauge(to, connected, 1)
		} else if s.Configured {
			feature.Gauge(to, connected, 0)
		}
		if !s.CertificateExpires.IsZero() {
			feature.Gauge(to, certificateExpires, float64(s.CertificateExpires.Unix()))
		}
		return nil
	}
	return feature.Metrics{Descs: []*prometheus.Desc{connected, certificateExpires}, Collect: collect}
}
