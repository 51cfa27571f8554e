package acmeapi

import (
	"context"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/pki/acme/endpoint"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	certificatesTotal = feature.Desc("csm_acme_certificates_total", "Certificates that this controller issued by ACME.")
	refusalsTotal     = feature.Desc("csm_acme_refusals_total",
		"Accounts, orders, certificates and revocations that this controller refused to ACME clients.")
	challengesTotal = feature.Desc("csm_acme_challenges_total", "ACME challenges that this controller checked: valid or invalid.", "result")
)

func metrics(c *endpoint.Counters) feature.Metrics {
	collect := func(_ context.Context, to chan<- prometheus.Metric) error {
		count := func(d *prometheus.Desc, n *atomic.Uint64, labels ...string) {
			to <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n.Load()), labels...)
		}
		count(certificatesTotal, &c.Issued)
		count(refusalsTotal, &c.Refused)
		count(challengesTotal, &c.ValidChallenges, "valid")
		count(challengesTotal, &c.InvalidChallenges, "invalid")
		return nil
	}
	return feature.Metrics{Descs: []*prometheus.Desc{certificatesTotal, refusalsTotal, challengesTotal}, Collect: collect}
}
