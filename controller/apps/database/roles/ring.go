package roles

import (
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/rights"
)

// Ring is what the tables of a ring say about its roles at one time.
type Ring struct {
	// Manager is the role that the controllers log in with.
	Manager string
	// Version5 is set from Cassandra 5.0 on, which has identities and masking permissions.
	Version5 bool
	// Authorizer is set if the ring enforces permissions.
	Authorizer bool
	// AllKeyspacesHasSystem is as in rights.Roles.
	AllKeyspacesHasSystem bool
	// TakesPasswords is set if each client logs in by its password. Otherwise a certificate may decide, or nothing.
	TakesPasswords bool
	// HasSuperuser is set if CSM can log in as its own superuser.
	HasSuperuser bool
	// CacheTime is how long the node that was read may act on earlier roles and permissions.
	CacheTime time.Duration
	Roles     map[string]Actual
	// Permissions are by role and then by resource. Identities gives the role of each identity. Both may name roles that
	// no longer exist, because DROP ROLE is several writes.
	Permissions map[string]map[string][]string
	Identities  map[string]string
	// Datacenters and Networks are the limits of roles. See LimitsOf.
	Datacenters, Networks LimitTable
	// Resources holds the names of the keyspaces, tables, views and functions.
	Resources map[string]bool
	Views     []View
	// Recorded holds the roles that CSM has a record of. The value is true for those of bundles.
	Recorded map[string]bool
}

// View is a materialized view of a table.
type View = rights.View

// Actual is a role as the ring has it.
type Actual = rights.Role

// Rights returns what decides who may do what.
func (r *Ring) Rights() rights.Roles {
	return rights.Roles{ByName: r.Roles, Permissions: r.Permissions, Authorizer: r.Authorizer, AllKeyspacesHasSystem: r.AllKeyspacesHasSystem}
}

// Owns reports whether a role is CSM's. Cassandra gives the creator of a role all permissions on it, and takes them away
// when the role is dropped. The ring thus remembers the owner even if the controller died just after CREATE ROLE.
func (r *Ring) Owns(role string) bool {
	if role == r.Manager {
		return false
	}
	if !r.Authorizer {
		return r.Recorded[role]
	}
	held := r.Permissions[r.Manager][roleResource(role)]
	return slices.Contains(held, "ALTER") && slices.Contains(held, "DROP")
}

// IsSuperuser reports whether a role is a superuser or inherits from one.
func (r *Ring) IsSuperuser(role string) bool { return r.Rights().IsSuperuser(role) }

// Access describes all that a role may do, directly or through other roles, one line for each resource.
func (r *Ring) Access(role string) []string {
	if r.IsSuperuser(role) {
		return []string{"SUPERUSER"}
	}
	held := r.Rights().Held(role)
	var lines []string
	for _, resource := range slices.Sorted(maps.Keys(held)) {
		lines = append(lines, permissionsOn(held[resource], resource))
	}
	return lines
}

// IdentitiesByRole returns the sorted identities of each role.
func (r *Ring) IdentitiesByRole() map[string][]string {
	out := map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(r.Identities)) {
		out[r.Identities[id]] = append(out[r.Identities[id]], id)
	}
	return out
}
