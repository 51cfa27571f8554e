// Package rights knows who can get into a cluster, by which port, and to what.
//
// It is pure. It takes the roles as Cassandra reports them, what the nodes' ports accept, and the open sessions. It follows
// ClientState.ensurePermission of Cassandra, and test/e2e/database lets a real node check that. What could not be read is
// unknown, never empty.
package rights

import (
	"slices"
	"time"
)

// Role is a row of system_auth.roles.
type Role struct {
	Login, Superuser bool
	PasswordHash     string
	MemberOf         []string
	// Written is Cassandra's timestamp of the last write to Login or PasswordHash. A restore brings the earlier one back.
	Written time.Time
}

// Roles are the roles of a ring with their permissions.
type Roles struct {
	ByName map[string]Role
	// Permissions are by role and then by resource.
	Permissions map[string]map[string][]string
	// Authorizer is set if the ring enforces permissions.
	Authorizer bool
	// AllKeyspacesHasSystem is set for a release in which a grant on all keyspaces covers Cassandra's own (CVE-2025-23015).
	AllKeyspacesHasSystem bool
}

// ancestor is a role that another has. member is the index of the role through which it has it, or -1 for the role itself.
type ancestor struct {
	role   string
	member int
}

type ancestors []ancestor

// ancestorsOf goes breadth first, so each role appears with its shortest path.
func (r Roles) ancestorsOf(role string) ancestors {
	all, seen := ancestors{{role, -1}}, map[string]bool{role: true}
	for i := 0; i < len(all); i++ {
		for _, parent := range r.ByName[all[i].role].MemberOf {
			if !seen[parent] {
				all, seen[parent] = append(all, ancestor{parent, i}), true
			}
		}
	}
	return all
}

// pathTo returns the memberships that lead to an ancestor. It is empty for the role itself.
func (all ancestors) pathTo(i int) (path []string) {
	for ; i > 0; i = all[i].member {
		path = append(path, all[i].role)
	}
	slices.Reverse(path)
	return path
}

// Inherited returns a role and all roles that it is a member of, directly or not.
func (r Roles) Inherited(role string) (names []string) {
	for _, a := range r.ancestorsOf(role) {
		names = append(names, a.role)
	}
	return names
}

// IsSuperuser reports whether a role is a superuser or inherits from one.
func (r Roles) IsSuperuser(role string) bool {
	return slices.ContainsFunc(r.ancestorsOf(role), func(a ancestor) bool { return r.ByName[a.role].Superuser })
}

// Lacks returns those of the permissions that a role does not hold on a resource in any way.
func (r Roles) Lacks(role string, permissions []string, resource string) []string {
	if !r.Authorizer || r.IsSuperuser(role) {
		return nil
	}

	lacking, levels := slices.Clone(permissions), r.levelsOf(resource)
	for _, a := range r.ancestorsOf(role) {
		for _, level := range levels {
			lacking = slices.DeleteFunc(lacking, func(p string) bool { return slices.Contains(r.Permissions[a.role][level], p) })
		}
	}
	return lacking
}

// Held returns a role's own and inherited permissions, sorted, by resource.
func (r Roles) Held(role string) map[string][]string {
	held := map[string][]string{}
	for _, a := range r.ancestorsOf(role) {
		for resource, permissions := range r.Permissions[a.role] {
			held[resource] = slices.Compact(slices.Sorted(slices.Values(append(held[resource], permissions...))))
		}
	}
	return held
}

// levelsOf returns the resources whose permissions this ring applies to a resource.
func (r Roles) levelsOf(resource string) []string {
	levels := Lineage(resource)
	if root, keyspace, _ := split(resource); root == AllKeyspaces && IsSystemKeyspace(keyspace) && !r.AllKeyspacesHasSystem {
		return levels[:len(levels)-1]
	}
	return levels
}
