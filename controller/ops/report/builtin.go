package report

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/ops/report/export"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const defaultDays = 90

var documentFormats = []string{"pdf", "html", "csv", "json"}

// MediaTypes holds the media type of each format.
var MediaTypes = map[string]string{"pdf": "application/pdf", "html": "text/html; charset=utf-8",
	"csv": "text/csv; charset=utf-8", "json": "application/json"}

// ReportOptions says how to run a report. Report.Options lists those of profile, days, month and filter that it takes.
type ReportOptions struct {
	Format   string   `json:"format,omitempty" maxLength:"10" example:"pdf" doc:"pdf, html, csv or json"`
	Profile  string   `json:"profile,omitempty" maxLength:"63" example:"pci-dss" doc:"default: all profiles"`
	Days     int      `json:"days,omitempty" minimum:"0" maximum:"3660" doc:"how far to look ahead or back; default 90"`
	Month    string   `json:"month,omitempty" maxLength:"16" example:"2026-11" doc:"a month in UTC, or previous; default: this one"`
	Filter   string   `json:"filter,omitempty" maxLength:"2048" doc:"conditions on the fields of the source certificates"`
	Channels []string `json:"channels,omitempty" maxItems:"8" doc:"channels that get the report: ID, or system/ID"`
}

// recipe is how a report is made: either as a document for all formats, or by write as JSON.
type recipe struct {
	title                string
	options, permissions []string
	build                func(context.Context, content.Reader, ReportOptions) (*document.Document, error)
	write                func(context.Context, content.Reader, ReportOptions, io.Writer) error
	// proves adds audit proofs if the user may read the audit log, and all subjects if the user may read the inventory.
	proves bool
}

var builtIns = map[string]recipe{
	"compliance": {title: "Compliance with audit proofs", options: []string{"profile"}, proves: true,
		permissions: []string{content.ReadAssessment, content.ReadFindings},
		build: func(ctx context.Context, r content.Reader, o ReportOptions) (*document.Document, error) {
			return r.Compliance(ctx, o.Profile)
		}},
	"posture": {title: "Security posture", options: []string{"days"},
		permissions: []string{content.ReadInventory, content.ReadAssessment, content.ReadFindings, content.ReadFigures},
		build: func(ctx context.Context, r content.Reader, o ReportOptions) (*document.Document, error) {
			return r.Posture(ctx, cmp.Or(o.Days, defaultDays))
		}},
	"expiry": {title: "Expiring certificates", options: []string{"days", "filter"}, permissions: []string{content.ReadInventory},
		build: func(ctx context.Context, r content.Reader, o ReportOptions) (*document.Document, error) {
			return r.Expiry(ctx, cmp.Or(o.Days, defaultDays), o.Filter)
		}},
	"post-quantum": {title: "Post-quantum readiness", options: []string{"filter"}, permissions: []string{content.ReadInventory},
		build: func(ctx context.Context, r content.Reader, o ReportOptions) (*document.Document, error) {
			return r.PostQuantum(ctx, o.Filter)
		}},
	"service-levels": {title: "Service levels", options: []string{"month"}, permissions: []string{content.ReadServiceLevels},
		build: func(ctx context.Context, r content.Reader, o ReportOptions) (*document.Document, error) {
			return r.ServiceLevels(ctx, o.month(r.Now))
		}},
	"cbom": {title: "Inventory as a CycloneDX CBOM", options: []string{"filter"}, permissions: []string{content.ReadInventory},
		write: writeCBOM},
	"oscal": {title: "Assessment results as OSCAL", options: []string{"profile"}, permissions: []string{content.ReadAssessment},
		write: func(ctx context.Context, r content.Reader, o ReportOptions, w io.Writer) error {
			a, err := r.Assessment(ctx, o.Profile)
			if err != nil {
				return err
			}
			return export.WriteOSCAL(w, r.Tenant, r.Now, a)
		}},
}

func (b recipe) formats() []string {
	if b.write != nil {
		return []string{"json"}
	}
	return documentFormats
}

func (b recipe) describe(name string) Report {
	return Report{Name: name, Title: b.title, Formats: b.formats(), Options: b.options}
}

func savedRecipe(d content.ReportDefinition, now time.Time) (recipe, error) {
	q, err := content.Compile(d, now)
	if err != nil {
		return recipe{}, err
	}
	return recipe{title: d.Title, permissions: []string{q.Permission()},
		build: func(ctx context.Context, r content.Reader, _ ReportOptions) (*document.Document, error) {
			return q.Build(ctx, r)
		}}, nil
}

func (o ReportOptions) month(now time.Time) string {
	if o.Month == "previous" {
		now = now.AddDate(0, 0, -now.Day())
	} else if o.Month != "" {
		return o.Month
	}
	return now.Format(servicelevel.MonthLayout)
}

// check refuses options that the report would ignore or cannot read.
func (b recipe) check(ctx context.Context, r content.Reader, o ReportOptions) error {
	given := map[string]bool{"profile": o.Profile != "", "days": o.Days != 0, "month": o.Month != "", "filter": o.Filter != ""}
	for _, option := range []string{"profile", "days", "month", "filter"} {
		if given[option] && !slices.Contains(b.options, option) {
			return fault.New(fault.Invalid, "bad-report", "this report has no option %s", option).
				Do("leave it out; `csm report list` shows the options of each report")
		}
	}
	if _, err := time.Parse(servicelevel.MonthLayout, o.month(r.Now)); err != nil {
		return fault.New(fault.Invalid, "bad-month", "%q is not a month", o.Month).Do("write it like 2026-03, or write previous")
	}
	_, err := r.Assessment(ctx, o.Profile)
	return cmp.Or(content.CheckChoice("format", o.Format, b.formats()), content.CheckCertificateFilter(o.Filter), err)
}

// render writes the report, and returns its title.
func (b recipe) render(ctx context.Context, r content.Reader, o ReportOptions, actor string, w io.Writer) (string, error) {
	if b.write != nil {
		return b.title, b.write(ctx, r, o, w)
	}
	d, err := b.build(ctx, r, o)
	if err != nil {
		return "", err
	}
	d.Tenant, d.Time, d.Actor = r.Tenant, r.Now, actor
	write := map[string]func(io.Writer) error{"pdf": d.WritePDF, "html": d.WriteHTML, "csv": d.WriteCSV, "json": d.WriteJSON}
	return d.Title, write[o.Format](w)
}
