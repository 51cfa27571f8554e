package roles

import (
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/rights"
)

// revokeFromCreators takes a creator's permissions from CSM's other logins, if the plan ends the CREATE that they inherit.
// Each statement precedes that end, because a later plan could no longer tell these permissions from a manual grant.
func (p *planner) revokeFromCreators(declared map[string]map[string][]string) {
	if !slices.ContainsFunc(p.Statements, takesCreate) {
		return
	}

	for _, login := range slices.Sorted(maps.Keys(p.Roles)) {
		if declared[login] != nil || !p.Roles[login].Login || !p.before.Owns(login) {
			continue
		}
		parents := p.before.Rights().Inherited(login)
		at := slices.IndexFunc(p.Statements, func(s RoleStatement) bool { return takesCreate(s) && slices.Contains(parents, s.Role) })

		for _, resource := range slices.Sorted(maps.Keys(p.Permissions[login])) { // a keyspace before its tables
			if at < 0 || !isData(resource) || !p.before.createdItself(login, resource) || p.createdItself(login, resource) {
				continue
			}
			held := p.Permissions[login][resource]
			taken := p.passable(held, resource)
			if len(taken) == 0 || !p.mayPass(taken, resource) {
				continue
			}

			cql := "REVOKE " + permissionsOn(taken, resource) + " FROM " + Quote(login)
			p.Statements = slices.Insert(p.Statements, at, RoleStatement{Role: p.Statements[at].Role, Text: cql, CQL: cql, Effect: Takes,
				BySuperuser: !p.managerMayPass(taken, resource), takes: map[string][]string{resource: taken}})
			p.setPermissions(login, resource, without(held, taken))
		}
	}
}

// NarrowedKeyspaces returns the keyspaces on which a declaration has fewer permissions than the one before it.
func (r *Ring) NarrowedKeyspaces(before, after Spec) (keyspaces []string) {
	had, has := r.Declared(before), r.Declared(after)
	for _, g := range before.Grants {
		isKeyspace := g.Keyspace != wildcard && g.resource() == DataResource(g.Keyspace, "")
		if isKeyspace && len(without(had[g.resource()], has[g.resource()])) > 0 {
			keyspaces = append(keyspaces, g.Keyspace)
		}
	}
	return keyspaces
}

func (r Role) narrows(resource string) bool {
	g, isNamed := grantOn(resource)
	return isNamed && slices.Contains(r.Narrowed, g.Keyspace)
}

// revokeFromMembers takes a creator's permissions in the narrowed keyspaces of a role from CSM's logins that have only that role.
func (p *planner) revokeFromMembers(want []Role, declared map[string]map[string][]string) {
	for _, r := range want {
		if len(r.Narrowed) == 0 {
			continue
		}

		for _, login := range slices.Sorted(maps.Keys(p.Roles)) {
			if declared[login] != nil || !slices.Equal(p.Roles[login].MemberOf, []string{r.Name}) || !p.before.Owns(login) {
				continue
			}
			for _, resource := range slices.Sorted(maps.Keys(p.Permissions[login])) {
				held := sorted(p.Permissions[login][resource])
				if r.narrows(resource) && p.createdItself(login, resource) && p.mayPass(held, resource) {
					p.take(r.Name, "REVOKE "+permissionsOn(held, resource)+" FROM "+Quote(login), map[string][]string{resource: held})
					p.chooseSender(held, resource)
					p.setPermissions(login, resource, nil)
				}
			}
		}
	}
}

func takesCreate(s RoleStatement) bool {
	for _, permissions := range s.takes {
		if slices.Contains(permissions, "CREATE") {
			return true
		}
	}
	return false
}

// keptAsCreator returns what a login keeps on the things that it or its roles created, inside a resource on which it loses access.
func (p Plan) keptAsCreator(login string) (kept []string) {
	if !p.after.Roles[login].Login {
		return nil
	}
	before := p.before.Rights().Held(login)
	loses := func(level string) bool { return len(p.after.Rights().Lacks(login, before[level], level)) > 0 }

	for _, role := range p.after.Rights().Inherited(login) {
		for resource, left := range p.after.Permissions[role] {
			if len(left) > 0 && p.before.createdItself(role, resource) && slices.ContainsFunc(rights.Lineage(resource), loses) {
				kept = append(kept, permissionsOn(sorted(left), resource))
			}
		}
	}
	return sorted(kept)
}
