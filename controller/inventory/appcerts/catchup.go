package appcerts

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
	"unique"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// position says how far the index has followed the state. Reading a change twice does no harm.
type position struct {
	// seq is the last row that was read.
	seq int64
	// The rows up to seq have all changes up to this revision and this time of the state's clock.
	revision uint64
	time     time.Time
	// isComplete means that no row up to the revision follows seq.
	isComplete bool
}

// A row is a certificate as the state has it now.
type row struct {
	Certificate
	isActive bool
}

const (
	selectRows = `SELECT seq, tenant, template, subject,
		iif(template = 'server' AND actor LIKE 'spiffe://%/controller/%', actor, ''), sha256, ` + holder.Held + `,
		template = 'probe' OR template = 'application' AND actor = 'system', actor LIKE 'spiffe://%/controller/%', identity <> '',
		issuer, not_after, state = 'active' FROM certificates WHERE node = '' AND tenant <> '' AND `

	// selectChanged selects what was revoked after the revision ?1, and the lineages of the holders that began since the time ?2.
	// All other certificates are held from their issuance on, or never.
	selectChanged = ledger.RevokedAfterSQL + selectRows + `seq IN (
		SELECT c.seq FROM revoked r CROSS JOIN certificates c ON c.serial = r.serial AND c.issuer = r.issuer
		UNION SELECT c.seq FROM holders h CROSS JOIN lineages l ON l.origin = h.origin CROSS JOIN certificates c ON c.sha256 = l.sha256
		WHERE h.create_ms >= ?2)`

	// selectStep selects the last of the next rows after ?1, and whether more may follow. A step must fit into one read transaction.
	selectStep = `SELECT coalesce(max(seq), ?1), count(*) = 5000 FROM (SELECT seq FROM certificates WHERE seq > ?1 ORDER BY seq LIMIT 5000)`
	selectNew  = selectRows + `seq > ? AND seq <= ? AND +not_after > ? AND +state = 'active' ORDER BY seq`
)

func scanRow(s state.Scanner) (row, error) {
	var sum []byte
	var issuer string
	r := row{Certificate: Certificate{Series: &Series{}}}
	err := s.Scan(&r.seq, &r.Tenant, &r.Template, &r.Subject, &r.Controller, &sum, &r.IsHeld, &r.IsInternal, &r.IsOfController,
		&r.HasIdentity, &issuer, &r.notAfterMs, &r.isActive)

	copy(r.SHA256[:], sum)
	r.issuer = unique.Make(issuer)
	return r, err
}

func (x *Index) catchUp(ctx context.Context) error {
	x.dropExpired(x.clock.Now().Add(-KeptFor))

	for wanted := x.store.Applied(); !x.read.isComplete || x.read.revision < wanted; {
		// The transaction sees at least this revision and time.
		next := position{revision: x.store.Applied(), time: x.store.Now()}
		if err := x.store.View(ctx, func(ctx context.Context, q state.Querier) error { return x.step(ctx, q, next) }); err != nil {
			return fmt.Errorf("index the certificates of applications: %w", err)
		}
	}
	return nil
}

// step changes nothing if it fails.
func (x *Index) step(ctx context.Context, q state.Querier, next position) (err error) {
	var changed []row
	if len(x.tenants) > 0 {
		if changed, err = state.Collect(ctx, q, scanRow, selectChanged, int64(x.read.revision), x.read.time.UnixMilli()); err != nil {
			return err
		}
	}

	var hasMore bool
	if err := q.QueryRowContext(ctx, selectStep, x.read.seq).Scan(&next.seq, &hasMore); err != nil {
		return err
	}
	added, err := state.Collect(ctx, q, scanRow, selectNew, x.read.seq, next.seq, x.floor.UnixMilli())
	if err != nil {
		return err
	}

	for _, r := range changed {
		x.change(r)
	}
	for _, r := range added {
		x.add(r.Certificate)
	}

	next.isComplete = !hasMore
	x.read = next
	return nil
}

func (x *Index) add(c Certificate) {
	all := x.tenants[c.Tenant]
	if all == nil {
		all = map[Series][]Certificate{}
		x.tenants[c.Tenant] = all
	}

	series := all[*c.Series]
	if len(series) > 0 {
		c.Series = series[0].Series
	}
	all[*c.Series] = append(series, c)
}

func (x *Index) change(r row) {
	all := x.tenants[r.Tenant]
	series := all[*r.Series]
	at, isIndexed := slices.BinarySearchFunc(series, r.seq, func(c Certificate, seq int64) int { return cmp.Compare(c.seq, seq) })

	switch {
	case !isIndexed:
	case r.isActive:
		series[at].IsHeld = r.IsHeld
	case len(series) == 1:
		delete(all, *r.Series)
	default:
		all[*r.Series] = slices.Delete(series, at, at+1)
	}
}

// slack is how far the floor stays below the time that callers need. Expired certificates are dropped that often.
const slack = 12 * time.Hour

// dropExpired starts again with an empty index if the clock has gone back below the floor.
func (x *Index) dropExpired(needed time.Time) {
	if x.tenants == nil || needed.Before(x.floor) || x.store.Now().Before(x.read.time) {
		x.tenants, x.floor, x.read = map[string]map[Series][]Certificate{}, needed.Add(-slack), position{}
	}
	if needed.Sub(x.floor) < 2*slack {
		return
	}

	x.floor = needed.Add(-slack)
	for _, all := range x.tenants {
		for key, series := range all {
			all[key] = slices.DeleteFunc(series, func(c Certificate) bool { return !c.IsValidAt(x.floor) })
		}
		maps.DeleteFunc(all, func(_ Series, series []Certificate) bool { return len(series) == 0 })
	}
	maps.DeleteFunc(x.tenants, func(_ string, all map[Series][]Certificate) bool { return len(all) == 0 })
}
