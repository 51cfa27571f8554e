// Package servicelevel keeps monthly figures of availability and renewal time, for the controllers and for each cluster.
//
// The leader proposes a measurement every few seconds, and Apply computes it from the state alone. A gap between two
// measurements is therefore a time in which the controllers could not write, and it needs no outside monitor.
package servicelevel

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// The row with an empty cluster is that of the controllers. For a cluster, measured_ms and unavailable_ms are summed over
// its stores. service_level_cursor holds the time of the last measurement.
const schema = `
CREATE TABLE service_levels (
	month TEXT NOT NULL,
	cluster TEXT NOT NULL,
	measured_ms INTEGER NOT NULL,
	unavailable_ms INTEGER NOT NULL,
	renewals INTEGER NOT NULL,
	failed_renewals INTEGER NOT NULL,
	renewal_ms INTEGER NOT NULL,
	longest_renewal_ms INTEGER NOT NULL,
	PRIMARY KEY (month, cluster)
) STRICT, WITHOUT ROWID;
CREATE TABLE service_level_cursor (id INTEGER PRIMARY KEY CHECK (id = 1), time_ms INTEGER NOT NULL) STRICT;`

const (
	// interval is the time between two measurements.
	interval = 15 * time.Second
	// tolerated is the longest gap between two measurements that is no outage. It allows for a change of leader.
	tolerated = 30 * time.Second
	// monthsKept is how many months are kept besides the current one.
	monthsKept = 24
	// MonthLayout is the form of a month. Months are in UTC.
	MonthLayout = "2006-01"
)

// Module returns the tables and commands of this package.
func Module() state.Module {
	return state.Module{
		Name:         "servicelevel",
		Redate:       []string{state.Redate("service_level_cursor", "time_ms")},
		Migrations:   []state.Migration{{Number: 970, SQL: schema}},
		Commands:     func(r *state.Registry) { state.Handle(r, measure) },
		TenantData:   []state.TenantData{{Tables: "service_levels.cluster", Readable: "Service levels of clusters"}},
		SystemTables: "service_level_cursor",
	}
}

func measure(a *state.Apply, _ *clusterv1.MeasureServiceLevels) (*clusterv1.Empty, error) {
	a.Routine()
	last, err := lastMeasured(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	now := latest(a.SteadyNow(), last) // a jump of the clock is no outage
	oldest := startOfMonth(now).AddDate(0, -monthsKept, 0)
	for from := latest(last, oldest); !last.IsZero() && from.Before(now); from = startOfMonth(from).AddDate(0, 1, 0) {
		to := earliest(now, startOfMonth(from).AddDate(0, 1, 0))
		if err := addPeriod(a, from, to, last.Add(tolerated)); err != nil {
			return nil, err
		}
	}
	if _, err := a.Exec(`DELETE FROM service_levels WHERE month < ?`, oldest.Format(MonthLayout)); err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT OR REPLACE INTO service_level_cursor VALUES (1, ?)`, now.UnixMilli())
	return &clusterv1.Empty{}, err
}

// addPeriodSQL adds the period from ?2 to ?3 to the month ?1. The controllers were unavailable from ?4 on. A store is
// unavailable from the expiry of its certificate, or throughout if its last install failed. Stores with another CA's
// certificate, or with none, are not measured.
const addPeriodSQL = `
INSERT INTO service_levels
SELECT ?1, cluster, sum(measured), sum(unavailable), sum(proved), sum(failed), sum(took), max(took) FROM (
	SELECT '' AS cluster, ?3 - ?2 AS measured, max(0, ?3 - max(?2, ?4)) AS unavailable, 0 AS proved, 0 AS failed, 0 AS took
	UNION ALL
	SELECT n.cluster, ?3 - ?2, iif(s.state = ?5, ?3 - ?2, max(0, ?3 - max(?2, s.not_after_ms))), 0, 0, 0
	FROM stores s JOIN nodes n ON n.name = s.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
	WHERE s.state <> ?10 AND s.not_after_ms > 0 AND g.state <> 'revoked'
	UNION ALL
	SELECT m.cluster, 0, 0, m.outcome = ?7, m.outcome <> ?7, iif(m.outcome = ?7, m.closed_ms - m.opened_ms, 0)
	FROM clusters c CROSS JOIN moves m ON m.cluster = c.name AND m.closed_ms >= ?2 AND m.closed_ms < ?3
	WHERE m.kind = ?6 AND m.outcome IN (?7, ?8, ?9)
) WHERE true GROUP BY cluster
ON CONFLICT DO UPDATE SET measured_ms = measured_ms + excluded.measured_ms,
	unavailable_ms = unavailable_ms + excluded.unavailable_ms, renewals = renewals + excluded.renewals,
	failed_renewals = failed_renewals + excluded.failed_renewals, renewal_ms = renewal_ms + excluded.renewal_ms,
	longest_renewal_ms = max(longest_renewal_ms, excluded.longest_renewal_ms)`

// addPeriod adds a period that lies within one month.
func addPeriod(a *state.Apply, from, to, outageFrom time.Time) error {
	_, err := a.Exec(addPeriodSQL, from.Format(MonthLayout), from.UnixMilli(), to.UnixMilli(), outageFrom.UnixMilli(),
		int(agentv1.InstallState_INSTALL_STATE_FAILED), int(agentv1.MoveKind_MOVE_KIND_RENEW),
		int(agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN), int(agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK),
		int(agentv1.MoveOutcome_MOVE_OUTCOME_FAILED), int(agentv1.InstallState_INSTALL_STATE_FOREIGN))
	return err
}

func startOfMonth(t time.Time) time.Time {
	t = t.UTC()
	return time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC)
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func earliest(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
