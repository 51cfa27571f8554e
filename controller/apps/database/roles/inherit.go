package roles

import (
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A bundle logs in as a member of its application's roles. Membership passes on permissions, but no limits, and what
// the member creates is its own. This file finds both differences.

// CommonLimits returns the limits of a member of these roles. It has the permissions of all, so it keeps the limits of all.
func (r *Ring) CommonLimits(parents []string) (common Limits, err error) {
	for _, parent := range parents {
		l, err := r.LimitsOf(parent)
		if err != nil {
			return Limits{}, err
		}
		if !narrow(&common.Datacenters, l.Datacenters) || !narrow(&common.Networks, l.Networks) {
			return Limits{}, fault.New(fault.Refused, "limits-disjoint", "the roles %s have no data centre or no CIDR group in common",
				strings.Join(parents, ", ")).Do("create one bundle for each role")
		}
	}
	return common, nil
}

// narrow applies another limit to allowed, and reports whether anything is left.
func narrow(allowed *[]string, limit []string) bool {
	if len(*allowed) == 0 {
		*allowed = limit
	} else if len(limit) > 0 {
		*allowed = without(*allowed, without(*allowed, limit))
		return len(*allowed) > 0
	}
	return true
}

// AlterLimits returns the statement by which a superuser gives a role these limits, or "" if it has them.
func (r *Ring) AlterLimits(role string, want Limits) string {
	unlimited := map[string]string{DatacenterTable: "ACCESS TO ALL DATACENTERS", NetworkTable: "ACCESS FROM ALL CIDRS"}
	var options []string
	for _, k := range r.limitKinds(Spec{Datacenters: want.Datacenters, Networks: want.Networks}) {
		switch {
		case slices.Equal(k.want, sorted(k.ByRole[role])):
		case len(k.want) == 0:
			options = append(options, unlimited[k.table])
		default:
			options = append(options, k.cql())
		}
	}
	if len(options) == 0 {
		return ""
	}
	return "ALTER ROLE " + Quote(role) + " WITH " + strings.Join(options, " AND ")
}

// Handover passes on the permissions that a login got by creating a keyspace, table or function.
type Handover struct {
	CQL string
	// Possible is false if only a person can run the statement. BySuperuser is as in RoleStatement.
	Possible, BySuperuser bool
}

// Handovers gives what a login created to its application's role, if that role could have created it. Other roles may be
// shared with other applications, so the heirs are then the bundle's other logins.
func (r *Ring) Handovers(login, application string, siblings []string) (out []Handover) {
	for _, resource := range slices.Sorted(maps.Keys(r.Permissions[login])) {
		if !r.needsHandover(login, resource) {
			continue
		}

		heirs := siblings
		if heir := r.applicationRole(login, application); heir != "" && r.mayCreate(heir, resource) {
			heirs = []string{heir}
		}

		// A plan recognises only the whole set as a creator's, and would revoke a part. The masking permissions are optional.
		whole, held := applicable(resource, false), sorted(r.Permissions[login][resource])
		possible := r.mayPass(whole, resource)
		if possible {
			held = r.passable(held, resource)
		}
		for _, heir := range heirs {
			if len(r.Rights().Lacks(heir, whole, resource)) > 0 {
				out = append(out, Handover{grantCQL(held, resource, heir), possible, possible && !r.managerMayPass(held, resource)})
			}
		}
	}
	return out
}

// needsHandover reports whether a login has created a resource that exists, and that no other of its creations covers.
func (r *Ring) needsHandover(login, resource string) bool {
	g, isNamed := grantOn(resource)
	if !isNamed || g.MBean != "" {
		return false
	}
	if !r.has(g) || !r.createdItself(login, resource) {
		return false
	}

	if !isData(resource) {
		return r.superuserMayPass(resource) // otherwise each new keyspace would ask a person for its functions
	}
	return g.Table == "" || !r.createdItself(login, DataResource(g.Keyspace, ""))
}

// applicationRole returns the parent of a bundle's login that stands for its application, or "". A role from `csm cluster secure` may
// have a name that is no application's ID. It is then the only parent, and can log in itself.
func (r *Ring) applicationRole(login, application string) string {
	switch parents := r.Roles[login].MemberOf; {
	case slices.Contains(parents, application):
		return application
	case len(parents) == 1 && r.Roles[parents[0]].Login && r.Owns(parents[0]):
		return parents[0]
	}
	return ""
}
