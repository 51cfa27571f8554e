package authorityapi

import (
	"cmp"
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	authorityEnd = feature.Desc("csm_authority_not_after_timestamp_seconds",
		"When the certificate of an active issuer ends; absent for one that has a successor, or is near its end and unused.",
		"authority", "issuer")
	crlDue = feature.Desc("csm_crl_next_update_timestamp_seconds",
		"When the first revocation list of an issuer must be replaced; 0 when its key cannot sign, absent on a sealed controller.",
		"authority", "issuer")
	deltaDue = feature.Desc("csm_crl_delta_next_update_timestamp_seconds",
		"When the first delta revocation list of an issuer must be replaced; 0 when its key cannot sign, absent on a sealed controller.",
		"authority", "issuer")
	signerEnd = feature.Desc("csm_ocsp_signer_not_after_timestamp_seconds",
		"When the certificate of an issuer's OCSP signer ends; 0 when there is none, absent on a sealed controller.", "authority", "issuer")
)

func (d Deps) metrics() feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{authorityEnd, crlDue, deltaDue, signerEnd},
		Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			ends, err := d.Publisher.Ends(ctx)
			uses, unknown := d.usesOfEnding(ctx, ends)
			for _, e := range ends {
				if !e.Succeeded && !uses.unused(e.Authority) {
					feature.Gauge(to, authorityEnd, float64(e.NotAfter.Unix()), e.Authority, resource.Last(e.Issuer))
				}
				for desc, due := range map[*prometheus.Desc]revocation.Due{crlDue: e.Lists, deltaDue: e.Deltas, signerEnd: e.Signer} {
					switch {
					case due.Unsigned:
						feature.Gauge(to, desc, 0, e.Authority, resource.Last(e.Issuer))
					case !due.At.IsZero():
						feature.Gauge(to, desc, float64(due.At.Unix()), e.Authority, resource.Last(e.Issuer))
					}
				}
			}
			return cmp.Or(err, unknown)
		}}
}
