package securing

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Two stages in system_auth are optional ones, so that the controller that reads the ring chooses them and Apply only stores them.

func (d *draft) whyNoAccessStage() string {
	usesOther := func(m *member) bool { return m.Origin.HasLogins() && m.Origin.Authenticator != nodeconfig.Passwords }

	switch {
	case !d.isRelease13:
		return "run `csm system finalize-upgrade --reason ...` first"
	case slices.ContainsFunc(d.members, usesOther):
		return "it needs PasswordAuthenticator"
	}
	return ""
}

// keepsLogins reports whether the ring has logins that CSM cannot write.
func (d *draft) keepsLogins() bool {
	return d.roles == nil && slices.ContainsFunc(d.reported, func(n hostnames.Host) bool {
		return nodeconfig.KeepsLogins(n.Instance.Authenticator, n.Instance.CassandraVersion)
	})
}

// lacksOwnSuperuser relies on the run's other stages if CSM cannot read the roles: a ring that needs none of those is only unreachable.
func (d *draft) lacksOwnSuperuser() bool {
	if d.roles == nil {
		return len(d.roleStages()) > 0
	}
	return d.roles.LacksOwnSuperuser
}

func (d *draft) lacksChosenAccess() bool {
	if d.roles == nil {
		return len(d.roleStages()) > 0
	}
	return d.roles.LacksChosenAccess || d.Secure.runs(StageLogins) || d.Secure.runs(StagePermissions)
}

// wasOpen reports whether any client could write system_auth at the start, and no role can have been in use.
func (r *run) wasOpen() bool {
	hadLogins := slices.ContainsFunc(r.members, func(m *member) bool { return m.Origin.HasLogins() })
	return !hadLogins && slices.Contains(r.Spec.OptionalStages, StageChosenAccess)
}

// isFirstSecuring reports whether the applications that the run names may have used every keyspace so far.
func (r *run) isFirstSecuring() bool {
	return slices.ContainsFunc([]string{StageSuperuser, StageLogins, StagePermissions}, r.Secure.runs)
}

// presentLogins returns the roles with a password besides cassandra and CSM's, and the superusers among them. isWhole is false if
// there may be more.
func (d *draft) presentLogins() (logins, superusers []string, isWhole bool) {
	if d.roles != nil {
		return d.roles.Logins, d.roles.Superusers, true
	}

	for _, look := range d.clients().Looks {
		for _, l := range look.Logins.GetRoles() {
			if isUsualRole(l.Role) || slices.Contains(logins, l.Role) {
				continue
			}
			if logins = append(logins, l.Role); l.Superuser {
				superusers = append(superusers, l.Role)
			}
		}
		isWhole = isWhole || look.Logins != nil && !look.Logins.Truncated
	}
	return logins, superusers, isWhole
}

// isUsualRole judges by the name alone. A stranger's role with such a name loses its access too, and the command names it then.
func isUsualRole(role string) bool {
	return slices.Contains([]string{nodeconfig.DefaultRole, "csm", "csm_agents", "csm_superuser"}, role) || strings.HasPrefix(role, bundle.RolePrefix)
}

// unchosenLogins returns the logins that the run disables, unless the operator keeps them.
func (d *draft) unchosenLogins() []string {
	if !d.wasOpen() {
		return nil
	}

	logins, _, _ := d.presentLogins()
	return slices.DeleteFunc(slices.Clone(logins), func(role string) bool { return slices.Contains(d.Secure.Created, role) })
}

func (d *draft) warnOfChosenAccess(a *advice) {
	_, superusers, isWhole := d.presentLogins()
	describe := func(roles []string) string {
		names := make([]string, len(roles))
		for i, role := range roles {
			if names[i] = fmt.Sprintf("%q", role); slices.Contains(superusers, role) {
				names[i] += " (superuser)"
			}
		}
		return strings.Join(names, ", ")
	}

	switch unchosen := d.unchosenLogins(); {
	case len(unchosen) > 0:
		a.warn("any client could write these logins, so each that your passwords file lacks loses its access: %s; "+
			"`--app NAME` keeps one, with its password and the rights of an application", describe(unchosen))
	case !d.wasOpen() && len(superusers) > 0:
		a.warn("these superusers keep their access: %s", describe(superusers))
	}

	if !isWhole && d.wasOpen() {
		a.note("CSM has not read all logins yet; it disables each one that you have not chosen, and names it when it writes the roles")
	} else if !isWhole {
		a.note("CSM lists the superusers when it has logged in")
	}
	if !d.isFirstSecuring() {
		a.note("each role that CSM gave all keyspaces keeps the present ones and may create more; other new ones need `csm db grant`")
	}
}
