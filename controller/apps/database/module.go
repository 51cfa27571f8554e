// Package database owns the Cassandra roles that CSM manages: those of a roles file, of directory groups, of bundles and
// of single REST requests.
//
// The state holds the desired roles, and only the leader sends statements to a ring. It never changes a role that CSM
// does not own. A role counts as ended only after every node of the ring has shown that it is gone.
package database

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// workSignal wakes the leader when a role needs statements.
	workSignal = "system/databaseWork"

	// maxRoles bounds the roles of one cluster, and separately the roles whose last use is kept.
	maxRoles  = 20_000
	keepEnded = 90 * 24 * time.Hour
	keepUse   = 400 * 24 * time.Hour
)

// database_uses also covers roles that CSM does not own, for access reviews.
const tables = `
CREATE TABLE databases (
  cluster TEXT PRIMARY KEY,
  role TEXT NOT NULL,
  authority TEXT NOT NULL,
  sealed_password BLOB NOT NULL,
  password_hash TEXT NOT NULL,
  login_revision INTEGER NOT NULL,
  groups TEXT NOT NULL DEFAULT '[]',
  groups_revision INTEGER NOT NULL,
  group_problems TEXT NOT NULL DEFAULT '[]',
  status TEXT NOT NULL DEFAULT '{}'
) STRICT, WITHOUT ROWID;
CREATE TABLE database_roles (
  name TEXT NOT NULL PRIMARY KEY,
  cluster TEXT NOT NULL,
  role TEXT NOT NULL,
  source TEXT NOT NULL,
  holder TEXT NOT NULL,
  state TEXT NOT NULL,
  generation INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  create_ms INTEGER NOT NULL,
  active_ms INTEGER NOT NULL DEFAULT 0,
  expire_ms INTEGER NOT NULL,
  end_ms INTEGER NOT NULL DEFAULT 0,
  end_reason TEXT NOT NULL DEFAULT '',
  revoked_by TEXT NOT NULL DEFAULT '',
  status TEXT NOT NULL DEFAULT '{}',
  spec TEXT NOT NULL,
  UNIQUE (cluster, role)
) STRICT;
CREATE INDEX database_roles_work ON database_roles (state, expire_ms);
CREATE TABLE database_uses (
  cluster TEXT NOT NULL,
  role TEXT NOT NULL,
  last_ms INTEGER NOT NULL,
  PRIMARY KEY (cluster, role)
) STRICT, WITHOUT ROWID;`

var (
	eventConnect = events.Type{Name: "database.connect", Severity: events.Medium, Security: true,
		Doc: "The login of the controllers to a ring was set."}
	eventDisconnect = events.Type{Name: "database.disconnect", Severity: events.Medium, Security: true,
		Doc: "CSM stopped managing the roles of a ring."}
	eventGroups = events.Type{Name: "database.set-groups", Severity: events.Low, Security: true,
		Doc: "The directory groups that have access to a ring changed."}
	eventSet      = events.Type{Name: "database-role.set", Severity: events.Low, Security: true, Doc: "A Cassandra role was declared."}
	eventActivate = events.Type{Name: "database-role.activate", Doc: "A ring has a role as it was declared."}
	eventDrift    = events.Type{Name: "database-role.drift", Severity: events.Medium, Security: true,
		Doc: "A role was changed on the ring, outside CSM."}
	eventRepair = events.Type{Name: "database-role.repair", Severity: events.Low, Security: true,
		Doc: "A role that was changed outside CSM is being restored, or dropped again."}
	eventEnd   = events.Type{Name: "database-role.end", Severity: events.Low, Security: true, Doc: "The access of a role must end."}
	eventProve = events.Type{Name: "database-role.prove-end", Security: true, Doc: "Every node has shown that a role's access has ended."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{eventConnect, eventSetUp, eventDisconnect, eventGroups, eventSet, eventActivate, eventDrift,
	eventRepair, eventEnd, eventProve, eventHandBack, eventPassOn, eventReplicate, eventKeepSuperuser, eventForgetSuperuser, eventUseSuperuser,
	eventChoose, eventEndPersonal, eventKnowSuperusers, eventEndSessions}

// Module returns the tables and commands.
func Module() state.Module {
	return state.Module{
		Name:   "database",
		Redate: []string{state.Redate("database_roles", "create_ms", "expire_ms")},
		Migrations: []state.Migration{{Number: 1120, SQL: tables},
			{Number: 9860, SQL: formerRolesTable},
			{Number: 10297, SQL: knownSuperusersTable + oldSessionsTable,
				Opens: "alerts about unknown superusers, and closing the sessions of a replaced password"},
			{Number: 10299, SQL: securingTables, Opens: "CSM's own superuser, and personal logins of administrators"}},
		Alterations: []state.Alteration{{Number: 9456}, {Number: 9700}, {Number: 10140}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyConnect)
			state.Handle(r, applyDisconnect)
			state.Handle(r, applySurvey)
			state.Handle(r, applyRoles)
			state.Handle(r, applyReports)
			state.Handle(r, applyUpdateRole)
			state.HandleSince(r, state.Release13, applyKeepSuperuser)
			state.HandleSince(r, state.Release13, applyChoices)
			state.HandleSince(r, state.Release13, applyKnownSuperusers)
			state.HandleSince(r, state.Release13, applyOldSessions)
			r.Audit(&clusterv1.SetKnownSuperusers{}, eventKnowSuperusers)
			r.Audit(&clusterv1.KeepDatabaseSuperuser{}, eventKeepSuperuser)
			r.Audit(&clusterv1.SetDatabaseChoices{}, eventChoose)
			r.Audit(&clusterv1.UpdateDatabaseRole{}, eventSet)
			r.Audit(&clusterv1.ConnectDatabase{}, eventConnect)
			r.Audit(&clusterv1.DisconnectDatabase{}, eventDisconnect)
			r.Audit(&clusterv1.SetDatabaseRoles{}, eventSet)
			r.Routine(&clusterv1.ReportDatabase{}, &clusterv1.ReportDatabaseRoles{}, &clusterv1.SetOldSessions{})
		},
		TenantData: []state.TenantData{
			{Tables: "databases.cluster database_roles.cluster database_uses.cluster",
				Readable: "Database roles with their holders and grants"},
			{Tables: "database_former_roles.cluster", Readable: "Names of CSM's previous database roles"},
			{Tables: "database_choices.cluster database_reviews.cluster", Readable: "Names of chosen database logins"},
			{Tables: "database_known_superusers.cluster database_old_sessions.cluster",
				Readable: "Names of database superusers, and addresses of sessions that must end"},
			{Tables: "database_superusers.cluster", Protected: "Passwords of CSM's database superusers"},
			{Tables: "databases", Protected: "Database passwords"},
		},
		DeleteTenant: refuseLiveRoles, DeleteOrder: 8,
	}
}

// Name returns the resource name of a cluster's database.
func Name(cluster string) string { return cluster + "/database" }

func applyConnect(a *state.Apply, c *clusterv1.ConnectDatabase) (*clusterv1.Empty, error) {
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	if err := checkGivesAccess(a, c.Cluster); err != nil {
		return nil, err
	}
	var other bool // the owner of the roles is the role that created them
	if err := a.QueryRow(`SELECT count(*) > 0 FROM databases JOIN database_roles r USING (cluster)
		WHERE cluster = ? AND databases.role <> ? AND r.state <> 'ended'`, c.Cluster, c.Role).Scan(&other); err != nil {
		return nil, err
	}
	if other {
		return nil, fault.New(fault.Conflict, "database-in-use", "CSM owns roles on this cluster under another name").
			Do("keep the name, or run `csm db disconnect` first")
	}
	if err := leaveRole(a, c.Cluster, c.Role); err != nil {
		return nil, err
	}

	a.Touch(state.Updated, Name(c.Cluster))
	a.Record(eventConnect.On(Name(c.Cluster)).With("role", c.Role).With("authority", c.Authority))
	_, err := a.Exec(`INSERT INTO databases (cluster, role, authority, sealed_password, password_hash, login_revision, groups_revision)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?6) ON CONFLICT DO UPDATE SET role = ?2, authority = ?3, login_revision = ?6,
		sealed_password = iif(?7, ?4, sealed_password), password_hash = iif(?7, ?5, password_hash)`,
		c.Cluster, c.Role, c.Authority, c.SealedPassword, c.PasswordHash, a.Index, c.NewPassword)
	return &clusterv1.Empty{}, err
}

func applyDisconnect(a *state.Apply, c *clusterv1.DisconnectDatabase) (*clusterv1.Empty, error) {
	if _, err := ReadConnection(a.Context(), a.Querier(), c.Cluster); err != nil {
		return nil, err
	}
	var bundle string
	live, err := state.Found(a.QueryRow(`SELECT holder FROM database_roles WHERE cluster = ? AND source IN ('bundle', 'shell')
		AND state IN ('pending', 'active') ORDER BY role LIMIT 1`, c.Cluster).Scan(&bundle))
	if err != nil {
		return nil, err
	}
	if live {
		return nil, fault.New(fault.Conflict, "database-in-use", "%s still has access, which could then never end", bundle).
			Do("revoke the bundles of the cluster first")
	}

	a.Record(eventDisconnect.On(Name(c.Cluster)))
	return &clusterv1.Empty{}, Forget(a, c.Cluster)
}

// Forget deletes the login of a cluster and the records of its roles. It runs in Apply.
func Forget(a *state.Apply, cluster string) error {
	if err := leaveRole(a, cluster, ""); err != nil {
		return err
	}

	a.Touch(state.Deleted, Name(cluster))
	tables := []string{"databases", "database_roles", "database_uses"}
	if a.InForce(state.Release13) {
		tables = append(tables, "database_superusers", "database_choices", "database_reviews", "database_known_superusers",
			"database_old_sessions")
	}
	for _, table := range tables {
		if _, err := a.Exec(`DELETE FROM `+table+` WHERE cluster = ?`, cluster); err != nil {
			return err
		}
	}
	return nil
}

// refuseLiveRoles refuses the deletion of a tenant while one of its roles could still log in.
func refuseLiveRoles(a *state.Apply, tenant string) error {
	var cluster string
	prefix := "tenants/" + tenant + "/"
	live, err := state.Found(a.QueryRow(`SELECT cluster FROM database_roles WHERE instr(cluster, ?) = 1 AND state <> 'ended'
		ORDER BY cluster LIMIT 1`, prefix).Scan(&cluster))
	if live {
		return fault.New(fault.Conflict, "database-in-use", "CSM still owns Cassandra roles in %s", cluster).
			Do("end them, or leave them on the cluster with `csm db disconnect`")
	}
	return err
}

func applySurvey(a *state.Apply, c *clusterv1.ReportDatabase) (*clusterv1.Empty, error) {
	n, err := state.Affected(a.Exec(`UPDATE databases SET status = coalesce(nullif(?, ''), status),
		group_problems = coalesce(nullif(?, ''), group_problems) WHERE cluster = ?`, string(c.Status), string(c.GroupProblems), c.Cluster))
	if err != nil || n == 0 {
		return &clusterv1.Empty{}, err
	}
	a.Touch(state.Updated, Name(c.Cluster))
	for _, role := range c.UsedRoles {
		if _, err := a.Exec(`INSERT OR REPLACE INTO database_uses VALUES (?, ?, ?)`, c.Cluster, role, a.Now.UnixMilli()); err != nil {
			return nil, err
		}
	}
	for _, l := range c.Logins {
		if _, err := a.Exec(`INSERT INTO database_uses VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET last_ms = max(last_ms, ?3)`,
			c.Cluster, l.Role, min(l.TimeMs, a.Now.UnixMilli())); err != nil {
			return nil, err
		}
	}
	if _, err := a.Exec(`DELETE FROM database_uses WHERE cluster = ?1 AND (last_ms < ?2 OR role IN (SELECT role FROM database_uses
		WHERE cluster = ?1 ORDER BY last_ms DESC, role LIMIT -1 OFFSET ?3))`, c.Cluster, a.SteadyNow().Add(-keepUse).UnixMilli(), maxRoles); err != nil {
		return nil, err
	}
	_, err = a.Exec(`DELETE FROM database_roles WHERE cluster = ? AND state = 'ended' AND revoked_by = '' AND end_ms < ?`,
		c.Cluster, a.SteadyNow().Add(-keepEnded).UnixMilli())
	return &clusterv1.Empty{}, err
}
