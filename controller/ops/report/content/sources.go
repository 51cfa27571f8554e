package content

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// ReportSource is a table that the report builder can read.
type ReportSource struct {
	Name       string        `json:"name" example:"certificates"`
	Title      string        `json:"title" example:"Certificates"`
	Permission string        `json:"permission" doc:"what a user needs on the tenant"`
	Fields     []ReportField `json:"fields"`
	Columns    []string      `json:"columns" doc:"the fields that a report shows unless it names others"`

	// period is the layout by which times are grouped.
	period string
	// each yields rows with a cell for each field. It may leave out those that the filter does not match.
	each func(r Reader, ctx context.Context, filter string, visit func(row []any) error) error
}

// Sources lists all sources.
var Sources = []ReportSource{
	{"certificates", "Certificates", ReadInventory, certificateFields,
		[]string{"subject", "state", "notAfter", "management", "key", "places"}, servicelevel.MonthLayout, Reader.certificateRows},
	{"findings", "Findings", ReadFindings, findingFields,
		[]string{"level", "risk", "title", "subject", "owner", "state"}, time.DateOnly, Reader.findingRows},
	{"controls", "Controls", ReadAssessment, controlFields,
		[]string{"profile", "control", "title", "result"}, "", Reader.controlRows},
	{"daily-figures", "Daily figures", ReadFigures, dailyFields,
		[]string{"day", "certificates", "unmanaged", "expired", "findings", "controlsMet"}, time.DateOnly, Reader.dailyRows},
	{"service-levels", "Service levels", ReadServiceLevels, levelFields,
		[]string{"month", "service", "availability", "renewals", "failedRenewals"}, "", Reader.levelRows},
}

func (r Reader) certificateRows(ctx context.Context, filter string, visit func([]any) error) error {
	return r.EachCertificate(ctx, filter, func(c Certificate) error { return visit(c.row(r.Now)) })
}

func visitAll[T any](all []T, row func(T) []any, visit func([]any) error) error {
	for _, item := range all {
		if err := visit(row(item)); err != nil {
			return err
		}
	}
	return nil
}

var findingFields = []ReportField{
	field("level", "Level", document.Status, verdict.Levels...),
	field("risk", "Risk", document.Number),
	field("title", "Requirement", document.Text),
	field("subject", "Subject", document.Text),
	field("owner", "Owner", document.Text),
	field("state", "State", document.Text, compliance.Open, compliance.Accepted),
	field("rule", "Rule", document.Text),
	field("evidence", "Evidence", document.Text),
	field("since", "Since", document.Time),
	field("resource", "Resource", document.Text),
	field("problem", "Problem", document.Text),
}

func findingRow(f compliance.RiskFinding) []any {
	return []any{f.Level, f.Risk, f.Title, f.Label, f.Owner, f.State, f.Rule, f.Evidence, f.CreateTime.UTC(), f.Resource, f.Problem}
}

func (r Reader) findingRows(ctx context.Context, _ string, visit func([]any) error) error {
	all, err := r.findings(ctx)
	if err != nil {
		return err
	}
	a, err := r.Assessment(ctx, "")
	if err = cmp.Or(err, visitAll(all, findingRow, visit)); err != nil {
		return err
	}
	// The state only counts a rule's findings beyond compliance.MaxFindings. They get rows too, so that counts are totals.
	for _, rule := range a.Rules {
		for _, level := range slices.Backward(verdict.Levels) {
			for range rule.UnlistedByLevel[level] {
				if err := visit([]any{level, nil, rule.Title, "(named in the compliance report)", "", compliance.Open, rule.ID, "", nil, "",
					problemOf(rule)}); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

var controlFields = []ReportField{
	field("profile", "Profile", document.Text),
	field("control", "Control", document.Text),
	field("title", "Requirement", document.Text),
	field("result", "Result", document.Status, string(compliance.Met), string(compliance.NotMet), string(compliance.Unknown)),
	field("rules", "Rules", document.Text),
}

func (r Reader) controlRows(ctx context.Context, _ string, visit func([]any) error) error {
	a, err := r.Assessment(ctx, "")
	if err != nil {
		return err
	}
	for _, p := range a.Profiles {
		row := func(c compliance.ControlResult) []any {
			return []any{p.ID, c.ID, c.Title, string(c.Result), strings.Join(c.Rules, ", ")}
		}
		if err := visitAll(p.Controls, row, visit); err != nil {
			return err
		}
	}
	return nil
}

var dailyFields = []ReportField{
	field("day", "Day", document.Time),
	field("certificates", "Certificates", document.Number),
	field("unmanaged", "Unmanaged", document.Number),
	field("expired", "Expired", document.Number),
	field("expiring", "Expiring", document.Number),
	field("classical", "Classical", document.Number),
	field("findings", "Open findings", document.Number),
	field("critical", "Critical findings", document.Number),
	field("accepted", "Accepted findings", document.Number),
	field("controlsMet", "Controls met", document.Number),
	field("controlsNotMet", "Controls not met", document.Number),
	field("controlsUnknown", "Controls unknown", document.Number),
}

func dailyRow(f trend.DailyFigures) []any {
	var controls compliance.Tally
	for _, t := range f.Profiles {
		controls.Met, controls.NotMet, controls.Unknown = controls.Met+t.Met, controls.NotMet+t.NotMet, controls.Unknown+t.Unknown
	}
	date, _ := time.Parse(time.DateOnly, f.Day) // Measure wrote it
	return []any{date, f.Certificates, f.Unmanaged, f.Expired, f.Expiring, f.Classical, openFindings(f), f.Findings["critical"],
		f.Accepted, controls.Met, controls.NotMet, controls.Unknown}
}

func (r Reader) dailyRows(ctx context.Context, _ string, visit func([]any) error) error {
	all, err := trend.Read(ctx, r.Store, r.Tenant, "")
	if err != nil {
		return err
	}
	return visitAll(all, dailyRow, visit)
}

func (r Reader) levelRows(ctx context.Context, _ string, visit func([]any) error) error {
	months, err := servicelevel.Levels{Store: r.Store}.Months(ctx)
	if err != nil {
		return err
	}
	for _, month := range slices.Backward(months) {
		all, err := r.levels(ctx, month)
		if err != nil {
			return err
		}
		if err := visitAll(all, func(f servicelevel.Figures) []any { return levelRow(month, f) }, visit); err != nil {
			return err
		}
	}
	return nil
}

// tableOf returns an empty table of fields, of which PDF and HTML show the first ones.
func tableOf(fields []ReportField, shown int) *document.ReportTable {
	t := &document.ReportTable{}
	for i, f := range fields {
		f.DataOnly = i >= shown
		t.Columns = append(t.Columns, f.ReportColumn)
	}
	return t
}
