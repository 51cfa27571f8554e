package holder

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// DescribePendingEnds returns a line for each access that ends once a converted state has a leader. It changes nothing.
func DescribePendingEnds(ctx context.Context, store state.Viewer, now time.Time) (lines []string, _ error) {
	exposed, err := pendingExposure(ctx, store, now)
	if err != nil {
		return nil, fmt.Errorf("find the compromised keys: %w", err)
	}
	for _, b := range exposed.Bundles {
		lines = append(lines, fmt.Sprintf("revokes: version %d of the bundle %s of tenant %s, with its database login: "+
			"its key is compromised", b.Number, resource.Last(b.Name), events.TenantOf(b.Name)))
	}
	for _, name := range exposed.Certificates {
		lines = append(lines, fmt.Sprintf("revokes: the certificate %.12s of tenant %s: its key is compromised",
			resource.Last(name), events.TenantOf(name)))
	}

	stops, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return describePendingStops(ctx, q, now)
	})
	return append(lines, stops...), err
}

// pendingExposure returns what RevokeExposed will revoke. It also reads the revocations themselves, because a stored
// revocation may have no block of its key.
func pendingExposure(ctx context.Context, store state.Viewer, now time.Time) (Exposure, error) {
	return readExposure(ctx, store, blockedKeys+` UNION SELECT key_sha256, tenant FROM certificates
		WHERE state = 'revoked' AND state <> 'active' AND key_sha256 <> x'' AND reason = ?2`, now.UnixMilli(), uint32(ledger.KeyCompromise))
}

// maxExamined keeps describePendingStops within the time of one read.
const maxExamined = 2000

// renewable selects the newest valid certificate of each key, in tenants that use self-renewal. Known self-renewals come first.
const renewable = `SELECT ` + certificateName + `, subject, not_after FROM certificates c WHERE seq IN (
	SELECT max(seq) FROM certificates WHERE not_after > ? AND state = 'active' AND node = '' AND template NOT IN ('root', 'issuer')
	AND 'tenants/' || tenant IN (SELECT scope FROM applications WHERE self_renewal) GROUP BY tenant, key_sha256, subject)
	ORDER BY ` + renewedByEarlierRelease + ` DESC, not_after, seq LIMIT ?`

// describePendingStops returns a plan's line for each certificate that cannot renew itself in a state that has just been converted,
// because its requester has left. It reads the ledger, because such a state may have no record of a holder.
func describePendingStops(ctx context.Context, q state.Querier, now time.Time) (lines []string, _ error) {
	all, err := state.Collect(ctx, q, func(row state.Scanner) (c ledger.Certificate, err error) {
		err = row.Scan(&c.Name, &c.Subject, state.Millis(&c.NotAfter))
		return c, err
	}, renewable, now.UnixMilli(), maxExamined)
	if err != nil {
		return nil, fmt.Errorf("read the certificates of applications: %w", err)
	}
	if len(all) == maxExamined {
		lines = append(lines, fmt.Sprintf("only %d certificates were checked for requesters who are disabled or deleted", maxExamined))
	}

	for _, c := range all {
		lineage, err := LineageOf(ctx, q, c.Name)
		if err == nil {
			err = checkRequester(ctx, q, lineage.Requester)
		}
		if fault.HasReason(err, "requester-left") {
			lines = append(lines, fmt.Sprintf("stops: any self-renewal of the certificate %.12s (%s) of tenant %s, which expires on %s: "+
				"%s requested it, and is disabled or deleted",
				resource.Last(c.Name), cmp.Or(c.Subject, "sealed"), events.TenantOf(c.Name), c.NotAfter.Format(time.DateOnly), lineage.Requester))
		} else if err != nil {
			return nil, fmt.Errorf("check the requester of %s: %w", c.Name, err)
		}
	}
	return lines, nil
}
