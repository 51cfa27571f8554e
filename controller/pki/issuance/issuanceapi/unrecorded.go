package issuanceapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxUnrecorded bounds an issuer's revocations that have no certificate, because no quota counts them and they stay until
// the issuer expires. Concurrent requests can pass it by one batch each.
const maxUnrecorded = 100_000

// checkUnrecorded refuses outcomes that would take an issuer past the limit. It never refuses a recorded certificate.
func checkUnrecorded(ctx context.Context, store state.Viewer, outcomes []SerialOutcome, limit int) error {
	return store.View(ctx, func(ctx context.Context, q state.Querier) error {
		counts := map[string]int{}
		for _, o := range outcomes {
			if o.entry == nil || o.Certificate != "" {
				continue
			}
			n, counted := counts[o.entry.Issuer]
			if !counted {
				if err := q.QueryRowContext(ctx, `SELECT count(*) FROM revocations r WHERE issuer = ? AND not_after >= ?
					AND NOT EXISTS (SELECT 1 FROM certificates c WHERE c.serial = r.serial AND c.issuer = r.issuer)`,
					o.entry.Issuer, o.entry.NotAfterMs).Scan(&n); err != nil {
					return err
				}
			}
			if counts[o.entry.Issuer] = n + 1; n >= limit {
				return fault.New(fault.Refused, "serial-not-revocable", "issuer %s cannot list more than %d serials that CSM does not know",
					authority.ShortName(o.entry.Issuer), limit).Do("replace the issuer, and revoke its own certificate")
			}
		}
		return nil
	})
}
