package report

import (
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"time"
)

// FilesKept is how many files a tenant keeps. A new file replaces the oldest.
const FilesKept = 100

// In each table, body is JSON that only the proposer and readers interpret.
const schema = `
CREATE TABLE saved_reports (name TEXT PRIMARY KEY, tenant TEXT NOT NULL, body BLOB NOT NULL) STRICT;
CREATE TABLE report_schedules (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	body BLOB NOT NULL,
	saved_report TEXT NOT NULL,
	principal BLOB NOT NULL,
	next_ms INTEGER NOT NULL,
	job TEXT NOT NULL DEFAULT '',
	problem TEXT NOT NULL DEFAULT ''
) STRICT;
CREATE TABLE report_files (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	body BLOB NOT NULL,
	sha256 TEXT NOT NULL,
	revision INTEGER NOT NULL
) STRICT;
CREATE INDEX report_files_by_age ON report_files (tenant, revision);`

var (
	reportSaved     = events.Type{Name: "report.save", Doc: "A report of the report builder was created or replaced."}
	reportDeleted   = events.Type{Name: "report.delete", Doc: "A saved report was deleted."}
	scheduleSaved   = events.Type{Name: "report-schedule.save", Severity: events.Low, Doc: "A report schedule was created or replaced."}
	scheduleDeleted = events.Type{Name: "report-schedule.delete", Severity: events.Low, Doc: "A report schedule was deleted."}
	fileCreated     = events.Type{Name: "report-file.create", Doc: "A report was written. The event holds the file's SHA-256."}
	fileSent        = events.Type{Name: "report-file.send", Doc: "A report was sent through a notification channel."}
	fileDownloaded  = events.Type{Name: "report-file.download", Doc: "A report was downloaded."}
)

// EventTypes lists the audit events of this package.
var EventTypes = []events.Type{reportSaved, reportDeleted, scheduleSaved, scheduleDeleted, fileCreated, fileSent, fileDownloaded}

// Saved declares the reports of the report builder.
var Saved = &stored.Kind[Report]{
	Noun: "report", Collection: "reports", Hint: "see `csm report list`",
	Table: "saved_reports", Max: 100, Readable: "Report definitions",
	Columns: func(r *Report) stored.Columns {
		return stored.Columns{"name": &r.Name, "tenant": new(string), "body": state.JSON(&r.Definition)}
	},
	Created: reportSaved, Updated: reportSaved, Deleted: reportDeleted,
	Reasons: stored.Reasons{Missing: "no-report", TooMany: "too-many-reports"},
}

// Schedules declares the schedules of reports.
var Schedules = &stored.Kind[ReportSchedule]{
	Noun: "schedule", Collection: "reportSchedules", Hint: "see `csm report schedule list`",
	Table: "report_schedules", Max: 20, Readable: "Report schedules",
	Columns: func(c *ReportSchedule) stored.Columns {
		return stored.Columns{"name": &c.Name, "tenant": new(string), "body": state.JSON(c), "principal": &c.principal,
			"next_ms": state.Millis(&c.NextTime), "job": &c.Job, "problem": &c.Problem}
	},
	Created: scheduleSaved, Updated: scheduleSaved, Deleted: scheduleDeleted,
	Reasons: stored.Reasons{Missing: "no-report-schedule", TooMany: "too-many-reports"},
}

// Module returns the tables and commands of this package.
func Module() state.Module {
	return Saved.AddTo(Schedules.AddTo(state.Module{
		Name:       "report",
		Redate:     []string{state.Shorten("report_schedules", "next_ms", 31*24*time.Hour)},
		Migrations: []state.Migration{{Number: 1020, SQL: schema}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, reportSaved, applySave)
			stored.Handle(r, reportDeleted, applyDelete)
			stored.Handle(r, scheduleSaved, applySaveSchedule)
			stored.Handle(r, scheduleDeleted, stored.Deleter[*clusterv1.DeleteReportSchedule](Schedules))
			state.Handle(r, applyAdvance)
			state.Handle(r, applyFile)
			r.Audit(&clusterv1.RecordReportFile{}, fileCreated)
			r.OnCreate(orphanNamesakes)
		},
		TenantData: []state.TenantData{{Tables: "report_files.tenant", Readable: "The list of report files"}},
	}))
}

func tenantOf(name string) string { return resource.Segment(name, "tenants") }

// put stores a report or a schedule, and records its body before and after.
func put[T any](a *state.Apply, kind *stored.Kind[T], name string, body []byte, set stored.Columns) error {
	old, err := state.Bytes(a.QueryRow(`SELECT body FROM `+kind.Table+` WHERE name = ?`, name))
	if _, err := state.Found(err); err != nil {
		return err
	}
	set["body"] = body
	return kind.Put(a, stored.Change{Name: name, Set: set,
		Before: events.Values{"definition": string(old)}, After: events.Values{"definition": string(body)}})
}

func applySave(a *state.Apply, c *clusterv1.SaveReport) error {
	return put(a, Saved, c.Name, c.Body, stored.Columns{})
}

func applyDelete(a *state.Apply, c *clusterv1.DeleteReport) error {
	users, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM report_schedules WHERE saved_report = ? ORDER BY name`, c.Name)
	if err != nil {
		return err
	}
	if len(users) > 0 {
		id := resource.Last(users[0])
		return fault.New(fault.Conflict, "report-scheduled", "the schedule %s runs this report", id).
			Do("delete it first with `csm report schedule delete %s`", id)
	}
	return Saved.Delete(a, stored.Change{Name: c.Name})
}

func applySaveSchedule(a *state.Apply, c *clusterv1.SaveReportSchedule) error {
	if c.SavedReport != "" {
		if err := Saved.Require(a, c.SavedReport); err != nil {
			return err
		}
	}
	return put(a, Schedules, c.Name, c.Body,
		stored.Columns{"saved_report": c.SavedReport, "principal": c.Principal, "next_ms": c.NextMs, "job": "", "problem": ""})
}

func applyAdvance(a *state.Apply, c *clusterv1.AdvanceReportSchedule) (*clusterv1.Empty, error) {
	a.Routine() // the job has its own events
	n, err := state.Affected(a.Exec(`UPDATE report_schedules SET next_ms = ?, job = ?, problem = ? WHERE name = ? AND next_ms = ?`,
		c.NextMs, c.Job, c.Problem, c.Name, c.DueMs))
	if n > 0 {
		a.Touch(state.Updated, c.Name)
	}
	return &clusterv1.Empty{}, err
}

func applyFile(a *state.Apply, c *clusterv1.RecordReportFile) (*clusterv1.Empty, error) {
	if err := jobs.CheckLease(a, c.Lease); err != nil {
		return nil, err
	}
	tenant := tenantOf(c.Name)
	if _, err := a.Exec(`INSERT OR REPLACE INTO report_files VALUES (?, ?, ?, ?, ?)`,
		c.Name, tenant, c.Body, c.Sha256, int64(a.Index)); err != nil {
		return nil, err
	}
	a.Touch(state.Created, c.Name)
	a.Record(fileCreated.On(c.Name).With("sha256", c.Sha256))
	old, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM report_files WHERE tenant = ? ORDER BY revision DESC LIMIT -1 OFFSET ?`, tenant, FilesKept)
	for _, name := range old {
		a.Touch(state.Deleted, name)
		if _, err := a.Exec(`DELETE FROM report_files WHERE name = ?`, name); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, err
}
