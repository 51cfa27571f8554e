package inventory

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Counts holds numbers of items by their Status.
type Counts struct{ Managed, Issued, Unmanaged int }

// Add counts an item, unless it is idle.
func (c *Counts) Add(i Item) {
	switch {
	case i.Idle():
	case i.Status == Managed:
		c.Managed++
	case i.Status == Issued:
		c.Issued++
	default:
		c.Unmanaged++
	}
}

// The queries count what expires from ?2 until before ?3. ?1 is the tenant or empty, and ?4 the present.
const (
	countIssued = `SELECT count(*), coalesce(sum(node <> '' OR identity <> '' OR template IN ('root', 'issuer')), 0) FROM certificates c
		WHERE %s AND not_after >= ?2 AND not_after < ?3 AND (
			node = '' AND state = 'active' AND template <> '` + probeTemplate + `' AND not_after >= ?4
			OR EXISTS (SELECT 1 FROM stores s WHERE s.name > c.node || '/' AND s.name < c.node || '0' AND +s.leaf_sha256 = c.sha256)
			OR EXISTS (SELECT 1 FROM found_certificates f WHERE f.sha256 = c.sha256 AND +f.tenant = c.tenant)
			OR EXISTS (SELECT 1 FROM served_certificates v WHERE v.sha256 = c.sha256 AND +v.tenant = c.tenant))`

	countUnmanaged = `SELECT count(*) FROM (
			SELECT sha256, tenant FROM found_certificates WHERE not_after >= ?2 AND not_after < ?3
			UNION SELECT sha256, tenant FROM served_certificates WHERE not_after >= ?2 AND not_after < ?3) x
		WHERE tenant <> '' AND ?1 IN ('', tenant)
		AND NOT EXISTS (SELECT 1 FROM certificates c WHERE c.sha256 = x.sha256 AND +c.tenant = x.tenant)`
)

// Count returns what Each and Counts.Add would count from q.From until q.Before, without building the items. So it ignores q.Keep,
// and includes sealed certificates, whose dates are not secret. It uses one transaction: keep the period short.
func Count(ctx context.Context, store state.Viewer, q Query) (Counts, error) {
	return state.Read(ctx, store, func(ctx context.Context, tx state.Querier) (c Counts, err error) {
		scope := `+tenant <> '' AND ?1 IN ('', +tenant)`
		if small, err := ledger.IsSmallTenant(ctx, tx, q.Tenant); err != nil {
			return c, err
		} else if small {
			scope = `seq IN (SELECT seq FROM certificates WHERE ` + ledger.IssuedInSQL("?1") + ` AND +not_after BETWEEN ?2 AND ?3)`
		}

		from, before := q.From.UnixMilli(), q.Before.UnixMilli()
		var issued int
		err = tx.QueryRowContext(ctx, fmt.Sprintf(countIssued, scope), q.Tenant, from, before, q.Now.UnixMilli()).Scan(&issued, &c.Managed)
		if err == nil {
			err = tx.QueryRowContext(ctx, countUnmanaged, q.Tenant, from, before).Scan(&c.Unmanaged)
		}
		if err != nil {
			return c, fmt.Errorf("count the certificates that expire on %s: %w", q.From.Format(time.DateOnly), err)
		}

		c.Issued = issued - c.Managed
		return c, nil
	})
}
