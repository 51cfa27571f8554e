package roles

import (
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/rights"
)

// SuperuserRole returns the superuser that CSM keeps on a ring whose controllers log in as manager.
func SuperuserRole(manager string) string { return manager + "_superuser" }

// IsOwnRole reports whether CSM or its agents log in with a role.
func IsOwnRole(manager, role string) bool {
	return slices.Contains([]string{manager, AgentRole(manager), SuperuserRole(manager)}, role)
}

// managerMayPass reports whether the controllers' own role may grant or revoke permissions.
func (r *Ring) managerMayPass(permissions []string, resource string) bool {
	return len(r.Rights().Lacks(r.Manager, withAuthorize(permissions), resource)) == 0
}

// superuserMayPass reports whether CSM's superuser grants and revokes on a resource. It does so only for the data and functions of
// applications: a right on a role or on system_auth would let a declaration make a superuser.
func (r *Ring) superuserMayPass(resource string) bool {
	root, rest, _ := strings.Cut(resource, "/")
	keyspace, _, _ := strings.Cut(rest, "/")
	return r.HasSuperuser && (root == dataRoot || root == functionsRoot) && !rights.IsSystemKeyspace(keyspace)
}

// mayPass reports whether CSM can grant or revoke permissions with either of its roles.
func (r *Ring) mayPass(permissions []string, resource string) bool {
	return r.managerMayPass(permissions, resource) || r.superuserMayPass(resource)
}

// passable returns those of the permissions that CSM holds with either of its roles, sorted.
func (r *Ring) passable(permissions []string, resource string) []string {
	if r.superuserMayPass(resource) {
		return sorted(permissions)
	}
	return sorted(without(permissions, r.Rights().Lacks(r.Manager, permissions, resource)))
}

// PersonalLogin returns the statements that give the ring an administrator's own superuser, or drop it.
func (r *Ring) PersonalLogin(login Role, isLive bool) Plan {
	s := RoleStatement{Role: login.Name, BySuperuser: true}

	switch _, exists := r.Roles[login.Name]; {
	case exists == isLive:
		return Plan{}
	case !r.HasSuperuser:
		return Plan{Problems: []RoleProblem{{login.Name, "CSM has lost its own superuser; `csm cluster secure` restores it"}}}
	case isLive:
		create := "CREATE ROLE " + Quote(login.Name) + " WITH SUPERUSER = true AND LOGIN = true AND HASHED PASSWORD = "
		s.Text, s.CQL = create+"'...'", create+Quote(login.PasswordHash)
	default:
		s.Text, s.Effect = "DROP ROLE IF EXISTS "+Quote(login.Name), Takes
		s.CQL = s.Text
	}
	return Plan{Statements: []RoleStatement{s}}
}

// MadeBy returns the roles that a login has created. Cassandra records that as permissions, which end with the login.
func (r *Ring) MadeBy(login string) (made []string) {
	for _, resource := range slices.Sorted(maps.Keys(r.Permissions[login])) {
		if name, isRole := strings.CutPrefix(resource, rolesRoot+"/"); isRole {
			made = append(made, name)
		}
	}
	return made
}
