package access

import (
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const roleTables = `
CREATE TABLE role_bindings (
	subject TEXT NOT NULL,
	role TEXT NOT NULL,
	scope TEXT NOT NULL,
	created_by TEXT NOT NULL,
	create_time INTEGER NOT NULL,
	PRIMARY KEY (subject, role, scope)
) STRICT, WITHOUT ROWID;
CREATE INDEX role_bindings_scope ON role_bindings (scope);
CREATE TABLE custom_roles (
	name TEXT NOT NULL PRIMARY KEY,
	scope TEXT NOT NULL,
	description TEXT NOT NULL,
	permissions TEXT NOT NULL,
	owner_permissions TEXT NOT NULL,
	update_time INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE group_members (
	group_id TEXT NOT NULL,
	member TEXT NOT NULL,
	PRIMARY KEY (group_id, member)
) STRICT, WITHOUT ROWID;
CREATE INDEX group_members_member ON group_members (member);
CREATE TABLE applications (
	name TEXT NOT NULL PRIMARY KEY,
	scope TEXT NOT NULL,
	description TEXT NOT NULL,
	owners TEXT NOT NULL,
	dns TEXT NOT NULL,
	ips TEXT NOT NULL,
	uris TEXT NOT NULL,
	authority TEXT NOT NULL,
	templates TEXT NOT NULL,
	create_time INTEGER NOT NULL,
	update_time INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX applications_scope ON applications (scope);`

// Module returns this package's tables and commands for the state machine.
func Module(onDeleteApplication ...ApplicationHook) state.Module {
	return state.Module{
		Name:   "people",
		Redate: []string{state.Redate("role_bindings", "create_time", "expire_time")},
		Migrations: []state.Migration{{Number: 600, SQL: `
CREATE TABLE admins (
	name TEXT NOT NULL PRIMARY KEY,
	uid TEXT NOT NULL,
	state TEXT NOT NULL,
	certificate_sha256 BLOB NOT NULL,
	create_time INTEGER NOT NULL,
	update_time INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
-- Fingerprints that never open again.
CREATE TABLE admin_closed_certificates (
	sha256 BLOB NOT NULL PRIMARY KEY,
	name TEXT NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;`}, {Number: 620, SQL: `
-- Who is here is no administrator. Certificates of the key open, and no others.
CREATE TABLE person_roles (
	person TEXT NOT NULL PRIMARY KEY,
	role TEXT NOT NULL,
	key_sha256 BLOB NOT NULL
) STRICT, WITHOUT ROWID;`}, {Number: 900, SQL: roleTables},
			{Number: 9600, SQL: loginTable}},
		Alterations: []state.Alteration{
			{Number: 901, SQL: `INSERT INTO role_bindings (subject, role, scope, created_by, create_time) ` + holderBindings},
			{Number: 9523},
			{Number: 9710, SQL: `ALTER TABLE applications ADD COLUMN self_renewal INTEGER NOT NULL DEFAULT 0`},
			{Number: 10240, Opens: "refusing the names of nodes to applications and ACME accounts (`csm app update --allow-node-names`)",
				SQL: `ALTER TABLE applications ADD COLUMN allow_node_names INTEGER NOT NULL DEFAULT 0`},
			{Number: 9512, SQL: `ALTER TABLE role_bindings ADD COLUMN expire_time INTEGER NOT NULL DEFAULT 0`}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyAdd)
			state.Handle(r, applyRevoke)
			state.Handle(r, applyAddPerson)
			state.Handle(r, applyRenew)
			state.Handle(r, applyUse)
			handle(r, roleGranted, applyGrant)
			handle(r, roleRevoked, applyRevokeRole)
			state.Handle(r, applyExpiry)
			r.Routine(&clusterv1.ExpireRoleBindings{}, &clusterv1.RecordHolderUse{})
			handle(r, roleSet, applySetRole)
			handle(r, roleDeleted, applyDeleteRole)
			handle(r, groupChanged, applyChangeGroup)
			handle(r, applicationSet, applySetApplication)
			handle(r, applicationDeleted, applicationHooks(onDeleteApplication).applyDelete)
		},
		TenantData: []state.TenantData{
			{Tables: "applications role_bindings custom_roles",
				Readable: "Applications with the names that they may use, roles and role bindings"},
			{Tables: "group_members admins admin_closed_certificates person_roles holder_logins", Readable: "Groups and administrators",
				Kept: "they belong to the system"},
		},
		AccessTables: "applications role_bindings custom_roles group_members admins admin_closed_certificates person_roles",
		DeleteTenant: deleteTenant, DeleteOrder: 5,
	}
}

// handle registers a command whose changes record their own events. A refusal is audited with the type t.
func handle[C proto.Message](r *state.Registry, t events.Type, apply func(*state.Apply, C) (*clusterv1.Empty, error)) {
	var kind C
	r.Audit(kind, t)
	state.Handle(r, func(a *state.Apply, c C) (*clusterv1.Empty, error) {
		reply, err := apply(a, c)
		if err == nil {
			a.Routine()
		}
		return reply, err
	})
}
