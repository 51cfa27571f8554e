// Package forecast predicts which renewals will fail, watches event rates for anomalies, and estimates when a limit is
// reached. It only reads and warns: no gate depends on a forecast. README.md gives the reasons for its design.
package forecast

import (
	"context"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Forecaster computes forecasts from the state of one controller.
type Forecaster struct {
	feature.Env
	Fleet       *registry.Fleet
	Authorities *authority.Authorities
	Issuance    *issuance.Issuance
	Members     interface {
		Status(ctx context.Context) (consensus.Status, error)
	}
	// Archive holds the audit events that have left the state.
	Archive audit.Archive
	// SignerLimit is signer.rate_limit in signatures per second, or 0 if there is none.
	SignerLimit float64
}

const day = 24 * time.Hour

// system is the resource of the series that count the events of all tenants and of the system itself.
const system = "system"

// forecast_intervals lists the intervals that were measured. In those, a rate without a row in forecast_samples was
// zero. All other intervals are gaps. In forecast_renewals, warned_ms and baseline_ms are the start of the current
// warning, or 0 without one. failed is NULL until the renewal has ended.
const schema = `
CREATE TABLE forecast_intervals (start_ms INTEGER PRIMARY KEY) STRICT;
CREATE TABLE forecast_samples (
	resource TEXT NOT NULL,
	series TEXT NOT NULL,
	start_ms INTEGER NOT NULL,
	value REAL NOT NULL,
	score REAL NOT NULL,
	PRIMARY KEY (resource, series, start_ms)
) STRICT, WITHOUT ROWID;
CREATE INDEX forecast_samples_time ON forecast_samples (start_ms);
CREATE TABLE forecast_renewals (
	store TEXT NOT NULL,
	due_ms INTEGER NOT NULL,
	not_after_ms INTEGER NOT NULL,
	warned_ms INTEGER NOT NULL,
	baseline_ms INTEGER NOT NULL,
	failed INTEGER,
	PRIMARY KEY (store, due_ms)
) STRICT, WITHOUT ROWID;
CREATE INDEX forecast_renewals_due ON forecast_renewals (due_ms);
CREATE INDEX forecast_renewals_open ON forecast_renewals (store) WHERE failed IS NULL;`

// RateUnusual is the security event of the anomaly detector.
var RateUnusual = events.Type{Name: "anomaly.detect", Severity: events.Medium, Security: true,
	Doc: "The rate of issued certificates, refusals, revocations or logins is unusual."}

// Module returns the tables and commands of this package.
func Module() state.Module {
	return state.Module{
		Name: "forecast",
		Redate: []string{
			`DELETE FROM forecast_intervals WHERE start_ms > ?1`,
			`DELETE FROM forecast_samples WHERE start_ms > ?1`,
		},
		Migrations: []state.Migration{{Number: 1030, SQL: schema}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyRates)
			state.Handle(r, applyForecasts)
		},
		TenantData: []state.TenantData{{Tables: "forecast_samples.resource forecast_renewals.store",
			Readable: "Forecasts and their samples"}},
		SystemTables: "forecast_intervals",
	}
}

func applyRates(a *state.Apply, c *clusterv1.RecordRates) (*clusterv1.Empty, error) {
	a.Routine()
	start := state.Time(c.StartMs)
	if last, err := lastInterval(a.Context(), a.Querier()); err != nil || !start.After(last) {
		return &clusterv1.Empty{}, err
	}
	if _, err := a.Exec(`INSERT INTO forecast_intervals VALUES (?)`, c.StartMs); err != nil {
		return nil, err
	}
	for _, s := range c.Samples {
		_, err := a.Exec(`INSERT INTO forecast_samples VALUES (?,?,?,?,?)`, s.Resource, s.Series, c.StartMs, s.Value, s.Score)
		if err != nil {
			return nil, err
		}
		if s.Score > 0 {
			count, from := strconv.FormatFloat(s.Value, 'f', 0, 64), start.UTC().Format(time.RFC3339)
			e := RateUnusual.On(s.Resource).With("series", s.Series).With("value", count).With("start", from).
				With("score", strconv.FormatFloat(s.Score, 'f', 2, 64))
			e.Message = "unusual rate of " + s.Series + ": " + count + " in the five minutes from " + from
			a.Record(e)
		}
	}
	for _, table := range []string{"forecast_intervals", "forecast_samples"} {
		if _, err := a.Exec(`DELETE FROM `+table+` WHERE start_ms <= ?`, start.Add(-samplesKept).UnixMilli()); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

// Scope reports whether a forecast includes a resource.
type Scope func(name string) bool

// Everything is the Scope of the whole system.
func Everything(string) bool { return true }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
