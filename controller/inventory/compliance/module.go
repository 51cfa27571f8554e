package compliance

import (
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// In compliance_runs, started_ms belongs to the newest assessment that stored a part, and finished_ms is the start of the
// newest one that stored all parts. In compliance_settings, stopped_by names the remediation that failed.
const schema = `
CREATE TABLE compliance_profiles (name TEXT PRIMARY KEY, tenant TEXT NOT NULL, document TEXT NOT NULL) STRICT;
CREATE TABLE compliance_settings (
	tenant TEXT PRIMARY KEY,
	enforced TEXT NOT NULL,
	automatic TEXT NOT NULL,
	budget INTEGER NOT NULL,
	stopped_by TEXT NOT NULL
) STRICT;
CREATE TABLE compliance_runs (tenant TEXT PRIMARY KEY, started_ms INTEGER NOT NULL, finished_ms INTEGER NOT NULL) STRICT;
CREATE TABLE compliance_results (tenant TEXT NOT NULL, key TEXT NOT NULL, body BLOB NOT NULL, PRIMARY KEY (tenant, key)) STRICT;
CREATE TABLE compliance_findings (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	rule TEXT NOT NULL,
	resource TEXT NOT NULL,
	risk INTEGER NOT NULL,
	body BLOB NOT NULL,
	owner TEXT NOT NULL DEFAULT '',
	accepted_by TEXT NOT NULL DEFAULT '',
	accepted_reason TEXT NOT NULL DEFAULT '',
	accepted_until_ms INTEGER NOT NULL DEFAULT 0,
	expiry_recorded INTEGER NOT NULL DEFAULT 0,
	create_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT;
CREATE INDEX compliance_findings_by_risk ON compliance_findings (tenant, risk DESC, name);
CREATE TABLE compliance_remediations (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	finding TEXT NOT NULL,
	rule TEXT NOT NULL,
	action TEXT NOT NULL,
	target TEXT NOT NULL,
	automatic INTEGER NOT NULL,
	actor TEXT NOT NULL,
	state TEXT NOT NULL,
	reference TEXT NOT NULL DEFAULT '',
	detail TEXT NOT NULL DEFAULT '',
	start_ms INTEGER NOT NULL,
	end_ms INTEGER NOT NULL DEFAULT 0
) STRICT;
CREATE INDEX compliance_remediations_by_time ON compliance_remediations (tenant, start_ms);`

// Module returns the tables and commands of this package.
func Module() state.Module {
	return Profiles.AddTo(state.Module{
		Name: "compliance",
		Redate: []string{
			state.Redate("compliance_runs", "started_ms"),
			state.Redate("compliance_runs", "finished_ms"),
		},
		Migrations: []state.Migration{{Number: 1010, SQL: schema}, {Number: 9640, SQL: attestationTable}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, events.Type{}, setProfile)
			stored.Handle(r, events.Type{}, stored.Deleter[*clusterv1.DeleteComplianceProfile](Profiles))
			state.Handle(r, setSettings)
			state.Handle(r, recordAssessment)
			state.Handle(r, assignFinding)
			state.Handle(r, acceptFinding)
			state.Handle(r, startRemediation)
			state.Handle(r, updateRemediation)
			state.Handle(r, resumeRemediation)
			stored.Handle(r, eventAttest, attestControl)
			stored.Handle(r, eventClose, closeFinding)
		},
		TenantData: []state.TenantData{{Readable: "Compliance settings, results, findings and remediations",
			Tables: `compliance_settings.tenant compliance_runs.tenant compliance_results.tenant compliance_findings.tenant
				compliance_remediations.tenant`},
			{Readable: "Attestations of controls, with their evidence", Tables: "compliance_attestations.tenant"}},
	})
}
