package report

import (
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Schema is the migration from which on reports can be run.
const Schema = 1020

// Limits for each tenant.
const (
	maxSaved     = 100
	maxSchedules = 20
	// FilesKept is how many files a tenant keeps. A new file replaces the oldest.
	FilesKept = 100
)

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

// Module returns the tables and commands of this package.
func Module() state.Module {
	return state.Module{
		Name:       "report",
		Migrations: []state.Migration{{Number: Schema, SQL: schema, Opens: "reports and their schedules (csm report)"}},
		Commands: func(r *state.Registry) {
			state.HandleSince(r, Schema, applySave)
			state.HandleSince(r, Schema, applyDelete)
			state.HandleSince(r, Schema, applySaveSchedule)
			state.HandleSince(r, Schema, applyDeleteSchedule)
			state.HandleSince(r, Schema, applyAdvance)
			state.HandleSince(r, Schema, applyFile)
			r.Audit(&clusterv1.SaveReport{}, reportSaved)
			r.Audit(&clusterv1.DeleteReport{}, reportDeleted)
			r.Audit(&clusterv1.SaveReportSchedule{}, scheduleSaved)
			r.Audit(&clusterv1.DeleteReportSchedule{}, scheduleDeleted)
			r.Audit(&clusterv1.RecordReportFile{}, fileCreated)
		},
		TenantData: []state.TenantData{{Tables: "saved_reports.tenant report_schedules.tenant report_files.tenant",
			Readable: "Report definitions and schedules"}},
	}
}

func tenantOf(name string) string { return resource.Segment(name, "tenants") }

// admit checks the limit of a table for a row that is created or replaced, and records the change.
func admit(a *state.Apply, table, name string, limit int, saved events.Type, body []byte) error {
	var old string
	var others int
	err := a.QueryRow(`SELECT coalesce(max(iif(name = ?1, CAST(body AS TEXT), NULL)), ''), count(*) FILTER (WHERE name <> ?1)
		FROM `+table+` WHERE tenant = ?2`, name, tenantOf(name)).Scan(&old, &others)
	switch {
	case err != nil:
		return err
	case others >= limit:
		return fault.New(fault.Exhausted, "too-many-reports", "the tenant already has %d of these", limit).Do("delete one first")
	case old == "":
		a.Touch(state.Created, name)
	default:
		a.Touch(state.Updated, name)
	}
	a.Record(saved.On(name).Changed(events.Values{"definition": old}, events.Values{"definition": string(body)}))
	return nil
}

func remove(a *state.Apply, table, name string, deleted events.Type, missing error) error {
	if n, err := state.Affected(a.Exec(`DELETE FROM `+table+` WHERE name = ?`, name)); err != nil {
		return err
	} else if n == 0 {
		return missing
	}
	a.Touch(state.Deleted, name)
	a.Record(deleted.On(name))
	return nil
}

func applySave(a *state.Apply, c *clusterv1.SaveReport) (*clusterv1.Empty, error) {
	if err := admit(a, "saved_reports", c.Name, maxSaved, reportSaved, c.Body); err != nil {
		return nil, err
	}
	_, err := a.Exec(`INSERT OR REPLACE INTO saved_reports VALUES (?, ?, ?)`, c.Name, tenantOf(c.Name), c.Body)
	return &clusterv1.Empty{}, err
}

func applyDelete(a *state.Apply, c *clusterv1.DeleteReport) (*clusterv1.Empty, error) {
	users, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM report_schedules WHERE saved_report = ? ORDER BY name`, c.Name)
	if err != nil {
		return nil, err
	}
	if len(users) > 0 {
		id := resource.Last(users[0])
		return nil, fault.New(fault.Conflict, "report-scheduled", "the schedule %s runs this report", id).
			Do("delete it first with `csm report schedule delete %s`", id)
	}
	return &clusterv1.Empty{}, remove(a, "saved_reports", c.Name, reportDeleted, errNoReport(c.Name))
}

func applySaveSchedule(a *state.Apply, c *clusterv1.SaveReportSchedule) (*clusterv1.Empty, error) {
	if c.SavedReport != "" {
		if _, err := readSaved(a.Context(), a.Querier(), c.SavedReport); err != nil {
			return nil, err
		}
	}
	if err := admit(a, "report_schedules", c.Name, maxSchedules, scheduleSaved, c.Body); err != nil {
		return nil, err
	}
	_, err := a.Exec(`INSERT OR REPLACE INTO report_schedules (name, tenant, body, saved_report, principal, next_ms)
		VALUES (?, ?, ?, ?, ?, ?)`, c.Name, tenantOf(c.Name), c.Body, c.SavedReport, c.Principal, c.NextMs)
	return &clusterv1.Empty{}, err
}

func applyDeleteSchedule(a *state.Apply, c *clusterv1.DeleteReportSchedule) (*clusterv1.Empty, error) {
	return &clusterv1.Empty{}, remove(a, "report_schedules", c.Name, scheduleDeleted, errNoSchedule(c.Name))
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
