package roles

import (
	"maps"
	"slices"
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
		parents := p.before.inherited(login)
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
	before := p.before.held(login)
	loses := func(level string) bool { return len(p.after.lacks(login, before[level], level)) > 0 }

	for _, role := range p.after.inherited(login) {
		for resource, left := range p.after.Permissions[role] {
			if len(left) > 0 && p.before.createdItself(role, resource) && slices.ContainsFunc(lineage(resource), loses) {
				kept = append(kept, permissionsOn(sorted(left), resource))
			}
		}
	}
	return sorted(kept)
}
