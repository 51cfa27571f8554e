package reportapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ReportPath is the path of one report.
type ReportPath struct {
	TenantPath
	Report string `path:"report" maxLength:"63" example:"expiry"`
}

// ReportSources lists what the report builder can read.
type ReportSources struct {
	Sources []content.ReportSource `json:"sources"`
}

// DailyFiguresList holds the figures of a period.
type DailyFiguresList struct {
	Days []trend.DailyFigures `json:"days" doc:"oldest first; a day on which no controller led is missing"`
}

func (s *api) reportRoutes() {
	const one = "reports/{report}"
	s.Kind("reports", func(ctx context.Context, name string) (any, error) { return s.reports.Get(ctx, name) })
	rest.Handle(s.API, s.Watchable(get("listReports", "reports", "List the built-in and the saved reports")), "report:list",
		list(s, "reports", s.reports.List, func(r report.Report) string { return r.Name }))
	rest.Handle(s.API, get("getReport", one, "Get a report's definition"), "report:get", s.getReport)
	rest.Handle(s.API, get("listReportSources", "reports:sources", "List the sources of the report builder"), "report:list", s.sources)
	rest.Handle(s.API, get("previewReport", "reports:preview", "Show the first rows of a report without saving it"),
		report.PermissionRun, s.preview)
	rest.Handle(s.API, post("saveReport", one+":set", "Create or replace a saved report", http.StatusOK), "report:set", s.saveReport)
	rest.Handle(s.API, post("deleteReport", one+":delete", "Delete a saved report", http.StatusNoContent), "report:delete", s.deleteReport)
	rest.Handle(s.API, post("runReport", one+":run", "Start a job that writes a report and sends it", http.StatusAccepted),
		report.PermissionRun, s.run)
	rest.Handle(s.API, get("listDailyFigures", "dailyFigures", "Get the figures of each day, for trends"), content.ReadFigures, s.figures)
	s.Dangerous(rest.Danger{Effects: []string{"the report's definition is deleted; its files remain"}}, "deleteReport")
}

func (s *api) getReport(ctx context.Context, in *struct {
	ReportPath
	rest.Read
}) (*rest.Body[report.Report], error) {
	r, err := s.reports.Get(ctx, rest.Target(ctx))
	return &rest.Body[report.Report]{Body: r}, cmp.Or(s.checkTenant(ctx, in.Tenant), err)
}

func (s *api) sources(context.Context, *struct {
	TenantPath
	rest.Read
}) (*rest.Body[ReportSources], error) {
	return &rest.Body[ReportSources]{Body: ReportSources{content.Sources}}, nil
}

func (s *api) preview(ctx context.Context, in *struct {
	TenantPath
	rest.Read
	Source  string   `query:"source" required:"true" maxLength:"40" example:"certificates"`
	Filter  string   `query:"filter" maxLength:"2048" doc:"this and the next parameters are those of a saved report"`
	Columns []string `query:"columns" maxItems:"16"`
	GroupBy string   `query:"groupBy" maxLength:"40"`
	Sum     string   `query:"sum" maxLength:"40"`
	Chart   string   `query:"chart" maxLength:"10"`
}) (*rest.Body[report.ReportPreview], error) {
	if err := s.checkTenant(ctx, in.Tenant); err != nil {
		return nil, err
	}
	p, err := s.reports.Preview(ctx, in.Tenant, content.ReportDefinition{Source: in.Source, Filter: in.Filter, Columns: in.Columns,
		GroupBy: in.GroupBy, Sum: in.Sum, Chart: in.Chart})
	return &rest.Body[report.ReportPreview]{Body: p}, err
}

func (s *api) saveReport(ctx context.Context, in *struct {
	ReportPath
	rest.Created
	Body content.ReportDefinition
}) (*rest.Body[report.Report], error) {
	if err := cmp.Or(s.checkTenant(ctx, in.Tenant), resource.CheckID("report", in.Report)); err != nil {
		return nil, err
	}
	if err := s.reports.Save(ctx, rest.Target(ctx), in.Body); err != nil {
		return nil, err
	}
	r, err := s.reports.Get(ctx, rest.Target(ctx))
	return &rest.Body[report.Report]{Body: r}, err
}

func (s *api) deleteReport(ctx context.Context, _ *struct {
	ReportPath
	rest.Created
}) (*struct{}, error) {
	return nil, s.reports.Delete(ctx, rest.Target(ctx))
}

func (s *api) run(ctx context.Context, in *struct {
	ReportPath
	rest.Created
	Body report.ReportOptions
}) (*rest.One[jobsapi.Job], error) {
	if err := s.checkTenant(ctx, in.Tenant); err != nil {
		return nil, err
	}
	return jobsapi.One(s.reports.Start(ctx, rest.Target(ctx), in.Body))
}

func (s *api) figures(ctx context.Context, in *struct {
	TenantPath
	rest.Read
	Days int `query:"days" minimum:"1" maximum:"800" default:"90" doc:"how many days to look back, today included"`
}) (*rest.Body[DailyFiguresList], error) {
	if err := s.checkTenant(ctx, in.Tenant); err != nil {
		return nil, err
	}
	days, err := trend.Read(ctx, s.reports.Store, in.Tenant, s.Clock.Now().UTC().AddDate(0, 0, 1-in.Days).Format(time.DateOnly))
	return &rest.Body[DailyFiguresList]{Body: DailyFiguresList{append([]trend.DailyFigures{}, days...)}}, err
}
