package systemcaapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var keyFailing = feature.Desc("csm_system_key_failing",
	"1 while this controller cannot sign with the system CA's key; absent unless an HSM or Vault holds that key.")

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{keyFailing}, Collect: func(_ context.Context, to chan<- prometheus.Metric) error {
		if fails, tested := d.SystemCA.KeyFails(); fails {
			feature.Gauge(to, keyFailing, 1)
		} else if tested {
			feature.Gauge(to, keyFailing, 0)
		}
		return nil
	}}
}
