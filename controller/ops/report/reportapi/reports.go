package reportapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ReportSources lists what the report builder can read.
type ReportSources struct {
	Sources []content.ReportSource `json:"sources"`
}

// DailyFiguresList holds the figures of a period.
type DailyFiguresList struct {
	Days []trend.DailyFigures `json:"days" doc:"oldest first; a day on which no controller led is missing"`
}

func (s *api) reportRoutes() {
	c := &storedapi.Collection[report.Report, report.Report]{API: s.API, Kind: report.Saved, Parent: storedapi.Tenant,
		Singular: "report", Example: "expiry", Tag: "reports", Get: s.getReport, List: s.listReports}
	c.Serve("List the built-in and the saved reports", "Get a report's definition")
	storedapi.Set(c, storedapi.Op{ID: "saveReport", Summary: "Create or replace a saved report"}, inTenant(s, s.reports.Save))
	storedapi.Delete(c, storedapi.Op{Verb: "delete", Summary: "Delete a saved report",
		Danger: &rest.Danger{Effects: []string{"the report's definition is deleted; its files remain"}}}, s.reports.Delete)
	storedapi.Action(c, storedapi.Op{Verb: "run", Summary: "Start a job that writes a report and sends it", Status: http.StatusAccepted},
		func(ctx context.Context, r report.Report, in *storedapi.WriteBody[report.ReportOptions]) (*rest.One[jobsapi.Job], error) {
			return jobsapi.One(s.reports.Start(ctx, r.Name, in.Body))
		})
	rest.Handle(s.API, get("listReportSources", "reports:sources", "List the sources of the report builder"), "report:list", s.sources)
	rest.Handle(s.API, get("previewReport", "reports:preview", "Show the first rows of a report without saving it"),
		report.PermissionRun, s.preview)
	rest.Handle(s.API, get("listDailyFigures", "dailyFigures", "Get the figures of each day, for trends"), content.ReadFigures, s.figures)
}

func (s *api) scheduleRoutes() {
	c := &storedapi.Collection[report.ReportSchedule, report.ReportSchedule]{API: s.API, Store: s.reports.Store, Kind: report.Schedules,
		Parent: storedapi.Tenant, Singular: "reportSchedule", Param: "schedule", Example: "weekly-expiry", Tag: "reports",
		View: s.reports.WithLastRun}
	c.Serve("List the schedules of reports", "Get the schedule of a report")
	storedapi.Set(c, storedapi.Op{ID: "saveReportSchedule", Summary: "Create or replace a schedule that runs with your rights"},
		inTenant(s, s.reports.SaveSchedule))
	storedapi.Delete(c, storedapi.Op{Verb: "delete", Summary: "Delete a schedule",
		Danger: &rest.Danger{Effects: []string{"the report is no longer written or sent on this schedule"}}},
		func(ctx context.Context, name string) error {
			return storedapi.Propose(ctx, s.reports.Log, name, &clusterv1.DeleteReportSchedule{Name: name})
		})
}

// inTenant makes save refuse a tenant that does not exist.
func inTenant[B any](s *api, save func(context.Context, string, B) error) func(context.Context, string, B) error {
	return func(ctx context.Context, name string, body B) error {
		if err := s.checkTenant(ctx, resource.Segment(name, "tenants")); err != nil {
			return err
		}
		return save(ctx, name, body)
	}
}

func (s *api) getReport(ctx context.Context, name string) (report.Report, error) {
	r, err := s.reports.Get(ctx, name)
	return r, cmp.Or(s.checkTenant(ctx, resource.Segment(name, "tenants")), err)
}

func (s *api) listReports(ctx context.Context, tenant string) ([]report.Report, error) {
	all, err := s.reports.List(ctx, resource.Last(tenant))
	return all, cmp.Or(s.checkTenant(ctx, resource.Last(tenant)), err)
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
	Limit   int      `query:"limit" minimum:"0" example:"200" doc:"stop after so many matching rows; default: read all, which takes longer"`
}) (*rest.Body[report.ReportPreview], error) {
	if err := s.checkTenant(ctx, in.Tenant); err != nil {
		return nil, err
	}
	p, err := s.reports.Preview(ctx, in.Tenant, content.ReportDefinition{Source: in.Source, Filter: in.Filter, Columns: in.Columns,
		GroupBy: in.GroupBy, Sum: in.Sum, Chart: in.Chart}, in.Limit)
	return &rest.Body[report.ReportPreview]{Body: p}, err
}

func (s *api) figures(ctx context.Context, in *struct {
	TenantPath
	rest.Read
	Days int `query:"days" minimum:"1" maximum:"800" default:"90" doc:"how many days to look back, today included"`
}) (*rest.Body[DailyFiguresList], error) {
	if err := s.checkTenant(ctx, in.Tenant); err != nil {
		return nil, err
	}
	days, err := s.reports.History(ctx, in.Tenant, in.Days)
	return &rest.Body[DailyFiguresList]{Body: DailyFiguresList{days}}, err
}
