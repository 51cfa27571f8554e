package reportapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// SchedulePath is the path of one schedule.
type SchedulePath struct {
	TenantPath
	Schedule string `path:"schedule" maxLength:"63" example:"weekly-expiry"`
}

func (s *api) scheduleRoutes() {
	const one = "reportSchedules/{schedule}"
	s.Kind("reportSchedules", func(ctx context.Context, name string) (any, error) { return s.reports.Schedule(ctx, name) })
	rest.Handle(s.API, s.Watchable(get("listReportSchedules", "reportSchedules", "List the schedules of reports")), "reportSchedule:list",
		list(s, "schedules", s.reports.Schedules, func(c report.ReportSchedule) string { return c.Name }))
	rest.Handle(s.API, post("saveReportSchedule", one+":set", "Create or replace a schedule that runs with your rights", http.StatusOK),
		"reportSchedule:set", s.saveSchedule)
	rest.Handle(s.API, post("deleteReportSchedule", one+":delete", "Delete a schedule", http.StatusNoContent),
		"reportSchedule:delete", s.deleteSchedule)
	s.Dangerous(rest.Danger{Effects: []string{"the report is no longer written or sent on this schedule"}}, "deleteReportSchedule")
}

func (s *api) saveSchedule(ctx context.Context, in *struct {
	SchedulePath
	rest.Created
	Body report.ReportScheduleSpec
}) (*rest.Body[report.ReportSchedule], error) {
	if err := cmp.Or(s.checkTenant(ctx, in.Tenant), resource.CheckID("schedule", in.Schedule)); err != nil {
		return nil, err
	}
	if err := s.reports.SaveSchedule(ctx, rest.Target(ctx), in.Body); err != nil {
		return nil, err
	}
	c, err := s.reports.Schedule(ctx, rest.Target(ctx))
	return &rest.Body[report.ReportSchedule]{Body: c}, err
}

func (s *api) deleteSchedule(ctx context.Context, _ *struct {
	SchedulePath
	rest.Created
}) (*struct{}, error) {
	return nil, s.reports.DeleteSchedule(ctx, rest.Target(ctx))
}
