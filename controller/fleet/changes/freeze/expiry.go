package freeze

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Expiry summarises the stores of a scope that would expire during a freeze.
type Expiry struct {
	Stores int
	First  time.Time
	node   string
}

// Condition describes the expiry as a Condition. It returns nil if nothing expires.
func (e Expiry) Condition(name string, z Freeze, now time.Time) *health.Condition {
	if e.Stores == 0 {
		return nil
	}
	return new(nodehealth.JudgeFrozenExpiry(name, z.Scope, e.Message(z), e.First.Sub(now)).From(z.Since))
}

// Message describes the certificates that expire under a freeze.
func (e Expiry) Message(z Freeze) string {
	what := "a store expires"
	if e.Stores > 1 {
		what = fmt.Sprintf("%d stores expire", e.Stores)
	}
	until := "which has no end"
	if !z.Until.IsZero() {
		until = "which ends at " + z.Until.Format(time.RFC3339)
	}
	return fmt.Sprintf("%s under the freeze of %s, %s: the first at %s on %s", what, z.Scope, until,
		e.First.Format(time.RFC3339), resource.Short(e.node))
}

// ExpiringUnder finds the stores in a scope that CSM wrote and that would expire during a freeze.
func ExpiringUnder(ctx context.Context, q state.Querier, scope string, z Freeze, now time.Time) (e Expiry, err error) {
	limit := now.Add(openEndedHorizon)
	if !z.Until.IsZero() {
		limit = z.Until.Add(expireMargin)
	}
	const where = ` FROM stores WHERE installed > 0 AND not_after_ms > 0 AND not_after_ms < ?1 AND name BETWEEN ?2 || '/' AND ?2 || '0'`
	if scope == fleetdb.System {
		scope = "tenants"
	}
	if err := q.QueryRowContext(ctx, `SELECT count(*)`+where, limit.UnixMilli(), scope).Scan(&e.Stores); err != nil || e.Stores == 0 {
		return e, err
	}
	var first int64
	err = q.QueryRowContext(ctx, `SELECT not_after_ms, node`+where+` ORDER BY not_after_ms, node LIMIT 1`, limit.UnixMilli(), scope).
		Scan(&first, &e.node)
	e.First = state.Time(first)
	return e, err
}

// CountInLastAlarm returns the number of expiring stores in the newest alarm of a freeze.
func CountInLastAlarm(ctx context.Context, q state.Querier, z Freeze) (n int, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT stores FROM freeze_alarms WHERE scope = ? AND since_ms = ?`,
		z.Scope, z.Since.UnixMilli()).Scan(&n))
	return n, err
}

// ApplyAlarmFreeze raises an alarm if more stores expire during a freeze than its last alarm reported.
func ApplyAlarmFreeze(a *state.Apply, c *clusterv1.AlarmFreeze) (*clusterv1.Empty, error) {
	list, err := ListInForce(a.Context(), a.Querier(), a.Now)
	if err != nil {
		return nil, err
	}
	for _, z := range list {
		if z.Scope == c.Scope {
			return &clusterv1.Empty{}, alarmFreeze(a, z)
		}
	}
	return &clusterv1.Empty{}, nil
}

// alarmFreeze raises an alarm if more stores expire during a freeze than its last alarm reported.
func alarmFreeze(a *state.Apply, z Freeze) error {
	e, err := ExpiringUnder(a.Context(), a.Querier(), z.Scope, z, a.Now)
	if err != nil {
		return err
	}
	said, err := CountInLastAlarm(a.Context(), a.Querier(), z)
	if err != nil || e.Stores <= said {
		return err
	}
	if _, err := a.Exec(`INSERT INTO freeze_alarms (scope, since_ms, stores) VALUES (?,?,?) ON CONFLICT (scope) DO UPDATE SET since_ms = excluded.since_ms, stores = excluded.stores`,
		z.Scope, z.Since.UnixMilli(), e.Stores); err != nil {
		return err
	}
	a.Touch(state.Updated, z.Scope)
	return fleetdb.RaiseAlarm(a, "expires-frozen", z.Scope, e.Message(z))
}
