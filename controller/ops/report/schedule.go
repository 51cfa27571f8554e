package report

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/schedule"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	defaultTimeOfDay = "06:00"
	maxProblem       = 1000
)

// ReportScheduleSpec says which report runs when.
type ReportScheduleSpec struct {
	Report string `json:"report" maxLength:"63" example:"expiry" doc:"the ID of a built-in or saved report"`
	Every  string `json:"every" maxLength:"16" example:"monday" doc:"day, month (on the first), or a day of the week"`
	At     string `json:"at,omitempty" maxLength:"16" example:"06:00" doc:"time of day in UTC; default 06:00"`
	ReportOptions
}

// ReportSchedule is a stored schedule.
type ReportSchedule struct {
	Name string `json:"name" example:"tenants/default/reportSchedules/weekly-expiry"`
	ReportScheduleSpec
	Actor    string    `json:"actor" doc:"who saved the schedule; it runs with their current rights"`
	NextTime time.Time `json:"nextTime,omitzero"`
	Job      string    `json:"job,omitempty" doc:"the job of the last run"`
	Problem  string    `json:"problem,omitempty" doc:"why the last run did not start, or failed"`

	principal []byte
}

// next returns the first run after a time.
func (p ReportScheduleSpec) next(after time.Time) (time.Time, error) {
	if err := content.CheckChoice("period", p.Every, schedule.Periods); err != nil {
		return after, err
	}
	clock, err := time.Parse("15:04", p.At)
	if err != nil {
		return after, fault.New(fault.Invalid, "bad-report", "%q is not a time of day", p.At).Do("write it like 18:30, in UTC")
	}
	return schedule.Calendar{Period: p.Every, Hour: clock.Hour(), Minute: clock.Minute()}.Next(after), nil
}

// SaveSchedule creates or replaces a schedule, which then runs with the rights of the caller.
func (s *Reports) SaveSchedule(ctx context.Context, name string, spec ReportScheduleSpec) error {
	spec.Every, spec.At = strings.ToLower(spec.Every), cmp.Or(spec.At, defaultTimeOfDay)
	next, err := spec.next(s.Clock.Now())
	report := Name(tenantOf(name), spec.Report)
	if err = cmp.Or(resource.CheckID("report", spec.Report), err, rest.Authorize(ctx, PermissionRun, report)); err != nil {
		return err
	}
	if _, err := s.prepare(ctx, report, &spec.ReportOptions); err != nil {
		return err
	}
	command := &clusterv1.SaveReportSchedule{Name: name, NextMs: next.UnixMilli()}
	if _, builtIn := builtIns[spec.Report]; !builtIn {
		command.SavedReport = report
	}
	if command.Principal, err = jobs.EncodePrincipal(rest.PrincipalOf(ctx)); err != nil {
		return err
	}
	if command.Body, err = json.Marshal(ReportSchedule{Name: name, ReportScheduleSpec: spec, Actor: rest.Actor(ctx)}); err != nil {
		return err
	}
	return s.propose(ctx, name, command)
}

// WithLastRun returns a schedule with the failure of its last job, if any. The job is deleted after some days, and its failure then
// remains only in the audit log.
func (s *Reports) WithLastRun(ctx context.Context, c ReportSchedule) (ReportSchedule, error) {
	if c.Job == "" {
		return c, nil
	}
	job, err := s.Jobs.Get(ctx, c.Job)
	if fault.Is(err, fault.NotFound) {
		return c, nil
	} else if err == nil && job.Fault != nil {
		c.Problem = job.Fault.Message
	}
	return c, err
}

// StartDue starts a job for each schedule that is due. Runs that were missed in an outage become one run.
func (s *Reports) StartDue(ctx context.Context) error {
	due, err := Schedules.Select(ctx, s.Store, `next_ms <= ?`, s.Clock.Now().UnixMilli())
	for _, c := range due {
		err = errors.Join(err, s.advance(ctx, c))
	}
	return err
}

func (s *Reports) advance(ctx context.Context, c ReportSchedule) error {
	next, err := c.next(s.Clock.Now())
	if err != nil {
		return err
	}
	job, err := s.startFor(ctx, c)
	command := &clusterv1.AdvanceReportSchedule{Name: c.Name, DueMs: c.NextTime.UnixMilli(), NextMs: next.UnixMilli(), Job: job.Name}
	if err != nil {
		f := fault.From(err)
		if ctx.Err() != nil || f.Code == fault.Unavailable || f.Code == fault.Unknown {
			return err
		}
		command.Job, command.Problem = "", clip.Bytes(f.Message, maxProblem)
	}
	return s.propose(ctx, c.Name, command)
}

func (s *Reports) startFor(ctx context.Context, c ReportSchedule) (jobs.Job, error) {
	t, found, err := tenant.New(s.Store, s.Log, s.Clock).Find(ctx, tenantOf(c.Name))
	if err != nil {
		return jobs.Job{}, err
	}
	if found && t.State != tenant.Active {
		return jobs.Job{}, t.Refusal()
	}
	if len(c.principal) == 0 {
		return jobs.Job{}, fault.New(fault.Refused, "not-allowed", "%s was renamed or deleted, so the schedule must be saved again", c.Actor)
	}
	who, err := jobs.DecodePrincipal(c.principal)
	if err != nil {
		return jobs.Job{}, err
	}
	ctx = s.API.OnBehalfOf(ctx, who, "", "schedule "+resource.Last(c.Name))
	return s.Start(ctx, Name(tenantOf(c.Name), c.Report), c.ReportOptions)
}

var reportFailing = health.Define(health.Kind{Type: "report-failing", Scope: health.Tenant, Severity: health.Warning,
	Check: health.CheckControllers, Doc: "The last run of a report schedule failed."})

// Conditions reports the schedules whose last run failed.
func (s *Reports) Conditions(ctx context.Context) (out []health.Condition, err error) {
	all, err := Schedules.All(ctx, s.Store)
	for _, c := range all {
		if c, err = s.WithLastRun(ctx, c); err != nil {
			return out, err
		}
		if c.Problem != "" {
			out = append(out, reportFailing.On(c.Name, "the last run of the report schedule %s failed: %s",
				resource.Last(c.Name), c.Problem).Run("csm report schedule list"))
		}
	}
	return out, err
}
