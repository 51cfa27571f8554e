package database

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func applyRoles(a *state.Apply, c *clusterv1.SetDatabaseRoles) (*clusterv1.Empty, error) {
	connection, err := ReadConnection(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}
	if c.GroupsRevision != 0 && c.GroupsRevision != connection.groupsRevision {
		return nil, fault.New(fault.Stale, "groups-changed", "the roles file was applied meanwhile").Do("try again")
	}
	if len(c.Groups) > 0 {
		a.Touch(state.Updated, Name(c.Cluster))
		a.Record(eventGroups.On(Name(c.Cluster)).With("groups", string(c.Groups)))
		if _, err := a.Exec(`UPDATE databases SET groups = ?, groups_revision = ?, group_problems = '[]' WHERE cluster = ?`,
			string(c.Groups), a.Index, c.Cluster); err != nil {
			return nil, err
		}
	}
	for _, change := range c.Changes {
		if err := applyChange(a, c.Cluster, change); err != nil {
			return nil, err
		}
	}
	var count int
	if err := a.QueryRow(`SELECT count(*) FROM database_roles WHERE cluster = ?`, c.Cluster).Scan(&count); err != nil {
		return nil, err
	}
	if count > maxRoles {
		return nil, fault.New(fault.Exhausted, "too-many-roles", "a cluster has at most %d roles, recently ended ones included", maxRoles)
	}
	a.Routine() // each change has recorded its own event
	return &clusterv1.Empty{}, nil
}

func applyChange(a *state.Apply, cluster string, c *clusterv1.DatabaseRoleChange) error {
	old, found, err := findRole(a.Context(), a.Querier(), `cluster = ? AND role = ?`, cluster, c.Role)
	switch {
	case err != nil:
		return err
	case len(c.Spec) > 0:
		return setRole(a, cluster, c, old, found)
	case !found || old.Source != c.Source:
		return nil
	case old.RevokedBy != "": // the role is no longer declared, so a later declaration is a new decision
		return updateRole(a, old.FullName, `revoked_by = ''`)
	}
	return End(a, cluster, c.Role, c.Reason)
}

// conflict returns why a source may not declare a role that has this record, or nil.
func (r Role) conflict(source string) error {
	switch {
	case r.RevokedBy != "":
		return fault.New(fault.Conflict, "role-revoked", "the role %q was revoked in %s", r.Name, r.RevokedBy).
			Do("remove it from the roles file or the directory group; to give it back, add it again afterwards")
	case r.State == Ending:
		return fault.New(fault.Conflict, "role-ending", "the role %q is still ending", r.Name).Do("try again when it has ended")
	case r.State == Ended && r.Source == FromBundle && source == FromBundle:
		return fault.New(fault.Conflict, "role-ended", "the role %q has ended: %s", r.Name, r.EndReason).Do("create a new bundle")
	case r.Live() && (r.Source != source || source == FromAPI):
		return fault.New(fault.Conflict, "role-exists", "the role %q exists already, with the source %s", r.Name, r.Source).
			Do("choose another name")
	}
	return nil
}

func setRole(a *state.Apply, cluster string, c *clusterv1.DatabaseRoleChange, old Role, found bool) error {
	if err := checkGivesAccess(a, cluster); err != nil {
		return err
	}
	var desired roles.Role
	if err := json.Unmarshal(c.Spec, &desired); err != nil {
		return fault.New(fault.Invalid, "bad-role", "the role cannot be read")
	}
	if err := old.conflict(c.Source); found && err != nil {
		return err
	}
	name := RoleName(cluster, c.Role)
	event := eventSet.On(name).With("role", c.Role).With("source", c.Source).With("holder", c.Holder)
	a.Touch(state.Signalled, workSignal)
	if found && old.Live() {
		a.Record(event.Changed(auditValues(old.desired), auditValues(desired)))
		err := updateRole(a, name, `state = 'pending', status = '{}', generation = ?, spec = ?, holder = ?, expire_ms = ?`,
			a.Index, string(c.Spec), c.Holder, c.ExpireMs)
		if err != nil {
			return err
		}
		_, err = a.Exec(`UPDATE database_roles SET status = ? WHERE name = ?`, string(encode(Progress{PasswordTime: old.PasswordTime})), name)
		return err
	}
	a.Record(event.Changed(nil, auditValues(desired)))
	a.Touch(state.Created, name)
	if _, err := a.Exec(`DELETE FROM database_roles WHERE cluster = ? AND role = ?`, cluster, c.Role); err != nil {
		return err
	}
	_, err := a.Exec(`INSERT INTO database_roles (name, cluster, role, source, holder, state, generation, revision, create_ms, expire_ms, spec)
		VALUES (?1, ?2, ?3, ?4, ?5, 'pending', ?6, ?6, ?7, ?8, ?9)`,
		name, cluster, c.Role, c.Source, c.Holder, a.Index, a.Now.UnixMilli(), c.ExpireMs, string(c.Spec))
	return err
}

func auditValues(r roles.Role) events.Values {
	var grants []string
	for _, g := range r.Grants {
		on := strings.TrimSuffix(g.Keyspace+"."+g.Table, ".")
		if g.Extended() {
			on = g.On()
		}
		grants = append(grants, strings.Join(g.Permissions, ",")+" on "+on)
	}
	values := events.Values{"login": strconv.FormatBool(r.Login), "identities": strings.Join(r.Identities, " "),
		"memberOf": strings.Join(r.MemberOf, ", "), "grants": strings.Join(grants, "; "), "owner": r.Owner}
	if len(r.Datacenters)+len(r.Networks) > 0 {
		values["datacenters"], values["networks"] = strings.Join(r.Datacenters, ", "), strings.Join(r.Networks, ", ")
	}
	return values
}

// updateRole changes a role. set is the SQL of the assignments, and args are their values.
func updateRole(a *state.Apply, name, set string, args ...any) error {
	a.Touch(state.Updated, name)
	_, err := a.Exec(`UPDATE database_roles SET `+set+`, revision = ? WHERE name = ?`, append(args, a.Index, name)...)
	return err
}

// End makes the leader drop a role and prove its end. It does nothing if the role is unknown or no longer live. It runs
// in Apply.
func End(a *state.Apply, cluster, role, reason string) error {
	r, found, err := findRole(a.Context(), a.Querier(), `cluster = ? AND role = ?`, cluster, role)
	if err != nil || !found || !r.Live() {
		return err
	}
	a.Touch(state.Signalled, workSignal)
	a.RecordAlso(eventEnd.On(r.FullName).With("role", role).With("holder", r.Holder).With("cause", reason))
	return updateRole(a, r.FullName, `state = 'ending', status = '{}', generation = ?, end_reason = ?`, a.Index, reason)
}

// Revoke is End for an access review. The roles file or directory group that still lists the role does not bring it back.
func Revoke(a *state.Apply, cluster, role, review string) error {
	if _, err := a.Exec(`UPDATE database_roles SET revoked_by = ? WHERE cluster = ? AND role = ? AND source IN ('file', 'group')
		AND state IN ('pending', 'active')`, review, cluster, role); err != nil {
		return err
	}
	return End(a, cluster, role, "revoked in "+review)
}

func applyReports(a *state.Apply, c *clusterv1.ReportDatabaseRoles) (*clusterv1.Empty, error) {
	for _, report := range c.Reports {
		r, found, err := findRole(a.Context(), a.Querier(), `cluster = ? AND role = ?`, c.Cluster, report.Role)
		if err == nil && found && r.generation == report.Generation {
			err = applyReport(a, r, report)
		}
		if err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

// applyReport starts a new generation at each change of phase, so that a late report cannot undo it.
func applyReport(a *state.Apply, r Role, report *clusterv1.DatabaseRoleReport) error {
	var progress Progress
	if err := json.Unmarshal(report.Status, &progress); err != nil {
		return fault.New(fault.Invalid, "bad-report", "the report cannot be read")
	}
	on := func(t events.Type) events.Event {
		return t.On(r.FullName).With("role", r.Name).With("holder", r.Holder)
	}
	if report.State == handedBack {
		return applyHandBack(a, r)
	}
	if report.State == r.phase {
		if len(r.Drift) == 0 && len(progress.Drift) > 0 {
			a.Record(on(eventDrift).With("drift", strings.Join(progress.Drift, "; ")))
		} else if r.State == Active && r.Problem == "" && progress.Problem != "" {
			a.Record(on(eventDrift).With("drift", progress.Problem))
		}
		return updateRole(a, r.FullName, `status = ?`, string(report.Status))
	}
	var active, ended int64
	switch report.State {
	case Active:
		active = a.Now.UnixMilli()
		a.Record(on(eventActivate))
	case Ended:
		ended = a.Now.UnixMilli()
		a.Record(on(eventProve).With("nodes", strconv.Itoa(len(progress.Proofs))))
	case Pending, Ending:
		a.Record(on(eventRepair))
	}
	a.Touch(state.Signalled, workSignal)
	return updateRole(a, r.FullName, `state = ?, status = ?, generation = ?, active_ms = iif(active_ms = 0, ?, active_ms), end_ms = ?`,
		report.State, string(report.Status), a.Index, active, ended)
}
