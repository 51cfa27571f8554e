// Package report runs reports as jobs, and owns saved reports, schedules and the files that jobs write.
//
// A report shows a whole tenant, so its user needs the permission for each kind of data on the whole tenant. A file
// stays on the disk of the controller that wrote it. The replicated state holds only its hash and description.
package report

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Reports runs, stores and sends reports.
type Reports struct {
	feature.Env
	Audit    audit.Log
	Assessor *assess.Assessor
	Bodies   ledger.BodySource
	Notifier *notify.Notifier
	// API gives a schedule the rights of its user.
	API jobs.API

	// measured is when Measure last succeeded on this controller.
	measured time.Time
}

// Report is a built-in or a saved report.
type Report struct {
	Name       string                    `json:"name" example:"tenants/default/reports/expiry"`
	Title      string                    `json:"title"`
	Formats    []string                  `json:"formats" doc:"the first is the default"`
	Options    []string                  `json:"options,omitempty" doc:"the fields of a run that this report takes"`
	Definition *content.ReportDefinition `json:"definition,omitempty" doc:"absent for a built-in report"`
}

// Name returns the full name of a tenant's report.
func Name(tenant, id string) string { return resource.Tenant(tenant) + "/reports/" + id }

// scanJSON reads a row whose only column is a body.
func scanJSON[T any](row state.Scanner) (v T, err error) {
	body, err := state.Bytes(row)
	if err == nil {
		err = json.Unmarshal(body, &v)
	}
	return v, err
}

// completed returns a saved report with the fields that follow from its definition.
func (r Report) completed() Report {
	r.Title, r.Formats = r.Definition.Title, documentFormats
	return r
}

// Get returns a report by its full name.
func (s *Reports) Get(ctx context.Context, name string) (Report, error) {
	if b, ok := builtIns[resource.Last(name)]; ok {
		return b.describe(name), nil
	}
	r, err := Saved.Get(ctx, s.Store, name)
	if err != nil {
		return r, err
	}
	return r.completed(), nil
}

// List returns the built-in and the saved reports of a tenant, by name.
func (s *Reports) List(ctx context.Context, tenant string) ([]Report, error) {
	all, err := Saved.List(ctx, s.Store, resource.Tenant(tenant))
	for i, r := range all {
		all[i] = r.completed()
	}
	for id, b := range builtIns {
		all = append(all, b.describe(Name(tenant, id)))
	}
	return rest.ByName(all, func(r Report) string { return r.Name }), err
}

// Save creates or replaces a report of the report builder.
func (s *Reports) Save(ctx context.Context, name string, d content.ReportDefinition) error {
	if err := refuseBuiltIn(name); err != nil {
		return err
	}
	if _, err := content.Compile(d, s.Clock.Now()); err != nil {
		return err
	}
	if d.Title == "" {
		d.Title = resource.Last(name)
	}
	body, err := json.Marshal(d)
	if err != nil {
		return err
	}
	return s.propose(ctx, name, &clusterv1.SaveReport{Name: name, Body: body})
}

// Delete deletes a saved report. Its files remain.
func (s *Reports) Delete(ctx context.Context, name string) error {
	if err := refuseBuiltIn(name); err != nil {
		return err
	}
	return s.propose(ctx, name, &clusterv1.DeleteReport{Name: name})
}

func refuseBuiltIn(name string) error {
	if _, ok := builtIns[resource.Last(name)]; !ok {
		return nil
	}
	return fault.New(fault.Invalid, "built-in-report", "%s is a built-in report", resource.Last(name)).Do("use another name")
}

// previewRows is how many rows and groups a preview has.
const previewRows = 100

// ReportPreview is the beginning of a report that is not saved.
type ReportPreview struct {
	Table document.ReportTable  `json:"table"`
	Chart *document.ReportChart `json:"chart,omitempty"`
	Total int                   `json:"total" doc:"rows of the whole report; the table and the chart hold at most 100"`

	Truncated bool `json:"truncated,omitempty" doc:"more rows match than limit allows; total, counts and sums leave them out"`
}

// Preview runs a definition with the caller's rights. It reads at most limit matching rows, or all if limit is 0.
func (s *Reports) Preview(ctx context.Context, tenant string, d content.ReportDefinition, limit int) (p ReportPreview, err error) {
	q, err := content.Compile(d, s.Clock.Now())
	if err != nil {
		return p, err
	}
	if err := authorizeAll(ctx, tenant, q.Permission()); err != nil {
		return p, err
	}
	q.Limit = limit
	built, err := q.Build(ctx, s.reader(tenant))
	if err != nil {
		return p, err
	}
	section := built.Sections[0]
	p = ReportPreview{Table: *section.Table, Chart: section.Chart, Total: len(section.Table.Rows), Truncated: q.IsTruncated}
	shown := min(p.Total, previewRows)
	p.Table.Rows = slices.Clone(p.Table.Rows[:shown])
	if c := p.Chart; c != nil {
		c.Labels, c.Series[0].Values = c.Labels[:shown], c.Series[0].Values[:shown]
	}
	return p, nil
}

func (s *Reports) reader(tenant string) content.Reader {
	return content.Reader{Store: s.Store, Bodies: s.Bodies, Tenant: tenant, Now: s.Clock.Now().UTC()}
}

func authorizeAll(ctx context.Context, tenant string, permissions ...string) error {
	for _, p := range permissions {
		if err := rest.Authorize(ctx, p, resource.Tenant(tenant)); err != nil {
			return err
		}
	}
	return nil
}

func (s *Reports) propose(ctx context.Context, name string, command proto.Message) error {
	actor := rest.Actor(ctx)
	if actor == "" {
		actor = "system"
	}
	_, err := s.Log.Propose(ctx, state.Proposal{Command: command, Actor: actor, Tenant: tenantOf(name), Resource: name})
	return err
}
