package roles

import (
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/rights"
)

// withAuthorize returns what Cassandra requires of a role that grants or revokes the permissions.
func withAuthorize(permissions []string) []string {
	return append(slices.Clone(permissions), "AUTHORIZE")
}

func (p *planner) setPermissions(role, resource string, permissions []string) {
	own := map[string][]string{}
	maps.Copy(own, p.Permissions[role])
	own[resource], p.Permissions[role] = permissions, own
}

func (p *planner) grant(role string, permissions []string, resource string) {
	p.send(role, grantCQL(permissions, resource, role))
	p.chooseSender(permissions, resource)
	p.setPermissions(role, resource, slices.Concat(p.Permissions[role][resource], permissions))
}

// Declared returns the permissions of a declaration by resource, as this ring would hold them.
func (r *Ring) Declared(s Spec) map[string][]string {
	want := map[string][]string{}
	for _, g := range s.Grants {
		resource := g.resource()
		if want[resource] = g.Permissions; slices.Contains(g.Permissions, allPermissions) {
			want[resource] = applicable(resource, r.Version5)
		}
	}
	return want
}

// grantPermissions returns the declared permissions by resource.
func (p *planner) grantPermissions(r Role) map[string][]string {
	want := p.Declared(r.Spec)
	for _, g := range r.Grants {
		resource := g.resource()
		possible := applicable(resource, p.Version5)
		switch missing := without(want[resource], p.Permissions[r.Name][resource]); {
		case len(missing) == 0:
		case !p.has(g):
			p.problem(r.Name, "%s does not exist; capitals count", ResourceCQL(resource))
		case len(without(missing, possible)) > 0:
			p.problem(r.Name, "%s needs Cassandra 5.0", strings.Join(without(missing, possible), ", "))
		case p.permittedToPass(r.Name, missing, resource):
			p.grant(r.Name, missing, resource)
		case isData(resource) && len(p.Rights().Lacks(p.Manager, []string{"AUTHORIZE"}, resource)) > 0:
			p.ClosedKeyspaces = append(p.ClosedKeyspaces, g.Keyspace)
		}
	}
	return want
}

// has reports whether the resource of a grant exists. CQL cannot list MBeans, so only GRANT finds a missing one.
func (r *Ring) has(g DataGrant) bool {
	switch {
	case g.MBean != "" || g.Keyspace == wildcard:
		return true
	case g.Table == wildcard || g.Function == wildcard:
		return r.Resources[DataResource(g.Keyspace, "")]
	}
	return r.Resources[g.resource()]
}

// revokePermissions goes from the widest resources to the narrowest, because a creator's permissions last only as long as
// CREATE on the level above, which any role may supply.
func (p *planner) revokePermissions(want []Role, declared map[string]map[string][]string) {
	type entry struct {
		Role
		resource string
	}
	var all []entry
	for _, r := range want {
		for _, resource := range slices.Sorted(maps.Keys(p.Permissions[r.Name])) {
			all = append(all, entry{r, resource})
		}
	}
	slices.SortStableFunc(all, func(a, b entry) int { return len(rights.Lineage(a.resource)) - len(rights.Lineage(b.resource)) })
	for _, e := range all {
		p.revoke(e.Role, sorted(without(p.Permissions[e.Name][e.resource], declared[e.Name][e.resource])), e.resource)
	}
}

// revoke leaves permissions on functions and MBeans until a superuser lets CSM grant them. Until then, administrators
// give them by hand.
func (p *planner) revoke(r Role, extra []string, resource string) {
	role := r.Name
	isManaged := isData(resource) || p.managerMayPass(extra, resource) || r.FromSecuring && p.superuserMayPass(resource)

	switch _, named := grantOn(resource); {
	case len(extra) == 0:
	case p.createdItself(role, resource) && !r.narrows(resource):
	case !named || !isManaged:
		p.Unmanaged = append(p.Unmanaged, RoleProblem{role, "keeps " + permissionsOn(extra, resource) + ", which CSM does not manage"})
	case p.permittedToPass(role, extra, resource):
		p.take(role, "REVOKE "+permissionsOn(extra, resource)+" FROM "+Quote(role), map[string][]string{resource: extra})
		p.chooseSender(extra, resource)
		p.setPermissions(role, resource, without(p.Permissions[role][resource], extra))
	}
}

// createdItself recognises the permissions that Cassandra gives to the creator of a keyspace, table or function. They are
// not drift.
func (r *Ring) createdItself(role, resource string) bool {
	if len(rights.Lineage(resource)) < 2 || strings.HasSuffix(resource, "/"+wildcard) {
		return false
	}
	return len(without(applicable(resource, false), r.Permissions[role][resource])) == 0 && r.mayCreate(role, resource)
}

// mayCreate reports whether a role could create a resource, which must not be a root.
func (r *Ring) mayCreate(role, resource string) bool {
	above := rights.Lineage(resource)[1]
	if above == functionsRoot { // the functions of a keyspace come with the keyspace
		above = dataRoot
	}
	return len(r.Rights().Lacks(role, []string{"CREATE"}, above)) == 0
}
