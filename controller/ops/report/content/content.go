// Package content turns the data of one tenant into documents: the built-in reports, and those of the report builder.
//
// It only reads. It states which permissions each report needs, and leaves checking them to its caller.
package content

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The permissions that guard the data of reports.
const (
	ReadInventory     = "inventory:list"
	ReadAssessment    = "assessment:get"
	ReadFindings      = "finding:list"
	ReadServiceLevels = "serviceLevel:get"
	ReadAudit         = "auditEntry:list"
	ReadFigures       = "dailyFigures:list"
)

// maxRows bounds the memory of one table.
const maxRows = 200_000

// Reader reads one tenant, given by its ID, as of Now.
type Reader struct {
	Store  *state.Store
	Bodies ledger.BodySource
	Tenant string
	Now    time.Time
	// Audit is nil if the user may not read the tenant's audit events.
	Audit *audit.Log
	// Assessor is nil if the user may not read the tenant's inventory.
	Assessor *assess.Assessor
}

// Assessment returns the latest assessment. If profile is not empty, it holds only that profile.
func (r Reader) Assessment(ctx context.Context, profile string) (compliance.Assessment, error) {
	a, err := state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) (compliance.Assessment, error) {
		return compliance.ReadAssessment(ctx, q, r.Tenant, r.Now)
	})
	if err != nil {
		return a, err
	}
	return keepProfile(a, profile)
}

func keepProfile(a compliance.Assessment, profile string) (compliance.Assessment, error) {
	if profile == "" || a.Time.IsZero() {
		return a, nil
	}
	var known []string
	for _, p := range a.Profiles {
		if p.ID == profile {
			a.Profiles = []compliance.ProfileResult{p}
			return a, nil
		}
		known = append(known, p.ID)
	}
	return a, CheckChoice("profile", profile, known)
}

func (r Reader) findings(ctx context.Context) ([]compliance.RiskFinding, error) {
	return state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) ([]compliance.RiskFinding, error) {
		return compliance.ReadFindings(ctx, q, r.Tenant, r.Now)
	})
}

// CheckChoice returns an error that lists the choices, unless value is one of them.
func CheckChoice(what, value string, choices []string) error {
	if slices.Contains(choices, value) {
		return nil
	}
	return fault.New(fault.Invalid, "bad-report", "unknown %s %.80q", what, value).Do("use one of: %s", strings.Join(choices, ", "))
}

func addBounded(t *document.ReportTable, row []any) error {
	if len(t.Rows) >= maxRows {
		return errTooManyRows()
	}
	t.Add(row...)
	return nil
}

func errTooManyRows() error {
	return fault.New(fault.Exhausted, "report-too-large", "the report has more than %d rows", maxRows).
		Do("narrow it with --filter, or group its rows")
}

func oneSeries(kind, name string, labels []string, value func(label string) float64) *document.ReportChart {
	series := document.ReportSeries{Name: name, Values: []float64{}}
	for _, l := range labels {
		series.Values = append(series.Values, value(l))
	}
	return &document.ReportChart{Kind: kind, Labels: labels, Series: []document.ReportSeries{series}}
}

// Short names for what every table uses.
var column, dataColumn, figure = sections.Column, sections.DataColumn, sections.Figure
