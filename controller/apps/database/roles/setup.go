package roles

import (
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// AgentRole returns the role that the agents share on a ring whose controllers log in as manager.
func AgentRole(manager string) string { return manager + "_agents" }

// Setup describes the two roles that a superuser creates for CSM.
type Setup struct {
	// Role is that of the controllers. PasswordHash and Identity may be empty.
	Role, PasswordHash, Identity string
	// ReplacePassword also gives the password to a role that exists.
	ReplacePassword bool
	// Without an Authorizer, Cassandra refuses GRANT.
	Authorizer, Version5 bool
	// Keyspaces are those to which CSM may give access. "*" means all.
	Keyspaces []string
}

// Permissions returns the permissions of both roles, by role and then by resource.
func (s Setup) Permissions() map[string]map[string][]string {
	read := []string{"SELECT"}
	agents := map[string][]string{"data/system_views/clients": read, "data/system_views/streaming": read,
		"data/system_views/repairs": read, "data/system_distributed/view_build_status": read}
	// ALTER lets the controllers set the agents' password. Without DROP, no roles file can claim that role.
	own := map[string][]string{rolesRoot: {"CREATE"}, roleResource(AgentRole(s.Role)): {"ALTER"},
		"data/system_auth/roles": read, "data/system_auth/role_permissions": read, "data/system_auth/network_permissions": read,
		"data/system_views/settings": read, "data/system_views/clients": read}
	if s.Version5 {
		own["data/system_auth/identity_to_role"], own["data/system_auth/cidr_permissions"] = read, read
		agents["data/system_views/settings"] = read // 4.1 shows the passwords of stores there
	}
	for _, keyspace := range s.Keyspaces {
		own[DataGrant{Keyspace: keyspace}.resource()] = []string{"AUTHORIZE", "MODIFY", "SELECT"}
	}
	return map[string]map[string][]string{s.Role: own, AgentRole(s.Role): agents}
}

// Statements returns the CQL, which is safe to repeat.
func (s Setup) Statements() []string { return s.Missing(&Ring{}) }

// Missing returns the statements that would change a ring. Each one is a security event there, which reaches people.
func (s Setup) Missing(r *Ring) (out []string) {
	for _, role := range []string{s.Role, AgentRole(s.Role)} {
		create := "CREATE ROLE IF NOT EXISTS " + Quote(role) + " WITH LOGIN = true"
		if role == s.Role && s.PasswordHash != "" && !s.ReplacePassword {
			create += " AND HASHED PASSWORD = " + Quote(s.PasswordHash)
		}
		if _, exists := r.Roles[role]; !exists {
			out = append(out, create)
		}
	}
	if s.PasswordHash != "" && s.ReplacePassword {
		out = append(out, SetPassword(s.Role, s.PasswordHash))
	}
	if s.Identity != "" && r.Identities[s.Identity] != s.Role {
		out = append(out, MapIdentity(s.Role, s.Identity))
	}
	if !s.Authorizer {
		return out
	}
	all := s.Permissions()
	for _, role := range slices.Sorted(maps.Keys(all)) {
		for _, resource := range slices.Sorted(maps.Keys(all[role])) {
			if lacking := without(all[role][resource], r.Permissions[role][resource]); len(lacking) > 0 {
				out = append(out, grantCQL(lacking, resource, role))
			}
		}
	}
	return out
}

// SetPassword returns the statement that gives a role the password with this bcrypt hash.
func SetPassword(role, hash string) string {
	return "ALTER ROLE " + Quote(role) + " WITH HASHED PASSWORD = " + Quote(hash)
}

// MapIdentity returns the statement that gives an identity to a role, unless another role has it.
func MapIdentity(role, identity string) string {
	return "ADD IDENTITY IF NOT EXISTS " + Quote(identity) + " TO ROLE " + Quote(role)
}

// Check returns why the statements must not run on a ring: they would take over a role, or name a missing keyspace.
func (s Setup) Check(r *Ring) error {
	for _, role := range []string{s.Role, AgentRole(s.Role)} {
		if r.IsSuperuser(role) {
			return RefuseSuperuser(role)
		}
	}
	actual, exists := r.Roles[s.Role]
	known := s.PasswordHash != "" && actual.PasswordHash == s.PasswordHash || r.Identities[s.Identity] == s.Role
	if exists && !known && !s.ReplacePassword {
		return fault.New(fault.Conflict, "role-exists", "the role %q exists already, with a password that CSM does not have", s.Role).
			Do("choose another name with --role; if the role is from an earlier connection of CSM, add --new-password")
	}
	for _, keyspace := range s.Keyspaces {
		if keyspace != wildcard && !slices.Contains(r.ApplicationKeyspaces(), keyspace) {
			return fault.New(fault.Invalid, "bad-keyspace", "the cluster has no keyspace %.60q for applications", keyspace).
				Do("create it first; capitals count")
		}
	}
	return nil
}

// RefuseSuperuser is the error for a superuser that is named as CSM's own role.
func RefuseSuperuser(role string) error {
	return fault.New(fault.Refused, "role-is-superuser", "%q is a superuser's role, and CSM never takes one over", role).
		Do("--role names a new role for CSM; name the superuser that creates it with --superuser")
}

// CheckKeepsLogin refuses a first declaration that would end the login of a role, such as one from `csm cluster secure --app`.
func (r *Ring) CheckKeepsLogin(s Spec) error {
	if _, recorded := r.Recorded[s.Name]; recorded || s.Login || !r.Roles[s.Name].Login || !r.Owns(s.Name) {
		return nil
	}
	return fault.New(fault.Refused, "role-impossible", "the cluster has the role %q already, and its clients would lose their login", s.Name).
		Do("change it in place of creating it; `csm db check` makes a new role appear in `csm db roles`")
}

// ApplicationKeyspaces returns the sorted keyspaces that are not Cassandra's own.
func (r *Ring) ApplicationKeyspaces() (all []string) {
	for resource := range r.Resources {
		if name, ok := strings.CutPrefix(resource, dataRoot+"/"); ok && !strings.Contains(name, "/") {
			all = append(all, name)
		}
	}
	return sorted(slices.DeleteFunc(all, rights.IsSystemKeyspace))
}

// GrantsData reports whether a role may already give access to any keyspace or table.
func (r *Ring) GrantsData(role string) bool {
	for _, name := range r.Rights().Inherited(role) {
		for resource, held := range r.Permissions[name] {
			if isData(resource) && slices.Contains(held, "AUTHORIZE") {
				return true
			}
		}
	}
	return false
}
