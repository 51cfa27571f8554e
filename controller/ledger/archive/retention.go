package archive

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

const (
	day = 24 * time.Hour
	// DefaultArchiveAfter is how long records stay in the state unless the system's retention says otherwise.
	DefaultArchiveAfter = 90 * day
	// minPeriod catches "6m" typed for six months. It also outlasts an outage of a notification channel.
	minPeriod = 7 * day
)

// Retention holds the periods of a tenant or of the system. They count from a certificate's expiry and from an
// event's time.
type Retention struct {
	Tenant string
	// ArchiveAfter is how long records stay in the state. It is the system's, because all tenants share the state.
	ArchiveAfter time.Duration
	// Certificates and Audit are how long records are kept at all. 0 is for ever.
	Certificates, Audit time.Duration
	Revision            uint64
}

// Name returns the resource name.
func (r Retention) Name() string { return scope(r.Tenant) + "/retention" }

// Expired reports whether the retention period of all records in a segment has ended.
func (r Retention) Expired(s Segment, now time.Time) bool {
	period := map[Kind]time.Duration{Certificates: r.Certificates, AuditEvents: r.Audit}[s.Kind]
	return period > 0 && s.Newest.Before(now.Add(-period))
}

// With returns the retention after a change, or an error if the change is invalid.
func (r Retention) With(c *clusterv1.SetRetention) (Retention, error) {
	if c.ArchiveAfterMs != nil && r.Tenant != "" {
		return r, fault.New(fault.Invalid, "system-only", "the time until records are archived is the same for all tenants").
			Do("set it for the system: `csm audit retention update --system --archive-after 90d`")
	}
	for _, field := range []struct {
		ms         *int64
		period     *time.Duration
		mayBeNever bool
	}{{c.ArchiveAfterMs, &r.ArchiveAfter, false}, {c.CertificatesMs, &r.Certificates, true}, {c.AuditMs, &r.Audit, true}} {
		if field.ms == nil {
			continue
		}
		*field.period = time.Duration(*field.ms) * time.Millisecond
		if *field.period < minPeriod && (*field.period != 0 || !field.mayBeNever) {
			return r, fault.New(fault.Invalid, "bad-period", "a period must be at least 7 days").Do("write it like 90d or 7y")
		}
	}
	return r, nil
}

// FormatPeriod writes a period as whole days, or as "forever" for 0.
func FormatPeriod(d time.Duration) string {
	if d == 0 {
		return "forever"
	}
	return duration.Whole(d.Truncate(day))
}

func (r Retention) values() events.Values {
	return events.Values{"archiveAfter": FormatPeriod(r.ArchiveAfter), "keepCertificates": FormatPeriod(r.Certificates),
		"keepAudit": FormatPeriod(r.Audit)}
}

// ReadRetention returns the periods of a tenant, or of the system for "".
func ReadRetention(ctx context.Context, q state.Querier, tenant string) (Retention, error) {
	var archiveAfter, certificates, audit int64
	r := Retention{Tenant: tenant}
	err := q.QueryRowContext(ctx, `SELECT coalesce((SELECT archive_after_ms FROM retention_periods WHERE tenant = ''), ?),
		coalesce(max(certificates_ms), 0), coalesce(max(audit_ms), 0), coalesce(max(revision), 0)
		FROM retention_periods WHERE tenant = ?`, DefaultArchiveAfter.Milliseconds(), tenant).
		Scan(&archiveAfter, &certificates, &audit, &r.Revision)
	r.ArchiveAfter = time.Duration(archiveAfter) * time.Millisecond
	r.Certificates, r.Audit = time.Duration(certificates)*time.Millisecond, time.Duration(audit)*time.Millisecond
	return r, err
}

// Retention is ReadRetention in a transaction of its own.
func (a *Archive) Retention(ctx context.Context, tenant string) (Retention, error) {
	return state.Read(ctx, a.State, func(ctx context.Context, q state.Querier) (Retention, error) {
		return ReadRetention(ctx, q, tenant)
	})
}

func setRetention(a *state.Apply, c *clusterv1.SetRetention) (*clusterv1.Empty, error) {
	before, err := ReadRetention(a.Context(), a.Querier(), c.Tenant)
	if err != nil {
		return nil, err
	}
	r, err := before.With(c)
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT OR REPLACE INTO retention_periods (tenant, archive_after_ms, certificates_ms, audit_ms, revision)
		VALUES (?,?,?,?,?)`, r.Tenant, r.ArchiveAfter.Milliseconds(), r.Certificates.Milliseconds(), r.Audit.Milliseconds(),
		int64(a.Index))
	a.Touch(state.Updated, r.Name())
	a.Record(retentionSet.On(r.Name()).Changed(before.values(), r.values()))
	return &clusterv1.Empty{}, err
}

// DeletingRetentions returns the retentions that have a period and that no legal hold suspends.
func DeletingRetentions(ctx context.Context, q state.Querier) (all []Retention, err error) {
	tenants, err := state.Collect(ctx, q, state.Text, `SELECT tenant FROM retention_periods p WHERE (certificates_ms > 0 OR audit_ms > 0)
		AND NOT EXISTS (SELECT 1 FROM legal_holds h WHERE h.tenant IN (p.tenant, '')) ORDER BY tenant`)
	if err != nil {
		return nil, err
	}
	for _, tenant := range tenants {
		r, err := ReadRetention(ctx, q, tenant)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}
