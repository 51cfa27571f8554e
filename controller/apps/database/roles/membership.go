package roles

import (
	"maps"
	"slices"
)

func (p *planner) setMemberOf(name string, memberOf []string) {
	actual := p.Roles[name]
	actual.MemberOf = memberOf
	p.Roles[name] = actual
}

func (p *planner) mayPassOn(role, parent string) bool {
	return p.created[parent] || p.permitted(role, []string{"AUTHORIZE"}, roleResource(parent))
}

// grantRoles returns the roles that Cassandra refuses to grant for now: those that the role already inherits, and its own
// members. Revocations may change that, unless this is the last try.
func (p *planner) grantRoles(role string, parents []string, last bool) (deferred []string) {
	for _, parent := range parents {
		_, exists := p.Roles[parent]
		switch above := p.Rights().Inherited(parent); {
		case !exists || p.dropped[parent]:
			p.problem(role, "the role %q does not exist", parent)
		case p.IsSuperuser(parent) || slices.Contains(above, p.Manager):
			p.problem(role, "%q has the rights of a superuser or of CSM, which CSM never passes on", parent)
		case slices.Contains(p.Roles[role].MemberOf, parent):
		case slices.Contains(above, role) && last:
			p.problem(role, "membership in %q would make the role a member of itself", parent)
		case slices.Contains(above, role) || slices.Contains(p.Rights().Inherited(role), parent):
			deferred = append(deferred, parent)
		case p.mayPassOn(role, parent):
			p.send(role, "GRANT "+Quote(parent)+" TO "+Quote(role))
			p.setMemberOf(role, append(slices.Clone(p.Roles[role].MemberOf), parent))
		}
	}
	return deferred
}

func (p *planner) revokeRoles(r Role) {
	for _, parent := range without(p.Roles[r.Name].MemberOf, r.MemberOf) {
		if p.mayPassOn(r.Name, parent) {
			p.take(r.Name, "REVOKE "+Quote(parent)+" FROM "+Quote(r.Name), p.before.Rights().Held(parent))
			p.setMemberOf(r.Name, without(p.Roles[r.Name].MemberOf, []string{parent}))
		}
	}
}

// regroup revokes memberships, drops roles, and then grants the deferred memberships. A role that would lack permissions
// between the two gets them directly beforehand. They are not declared, so revokePermissions takes them away again.
func (p *planner) regroup(want []Role, drop []string, deferred map[string][]string) {
	start := len(p.Statements)
	for _, r := range want {
		p.revokeRoles(r)
	}
	for _, name := range drop {
		p.drop(name)
	}
	between := p.Ring
	between.Roles = maps.Clone(p.Roles)
	for _, r := range want {
		p.grantRoles(r.Name, deferred[r.Name], true)
	}
	end := len(p.Statements)
	for _, r := range want {
		if len(deferred[r.Name]) > 0 {
			p.bridge(r.Name, &between)
		}
	}
	p.Statements = slices.Concat(p.Statements[:start], p.Statements[end:], p.Statements[start:end])
}

// bridge leaves out AUTHORIZE: no query needs it, and the full set would pass for the permissions of a creator.
func (p *planner) bridge(role string, between *Ring) {
	held := p.Rights().Held(role)
	for _, resource := range slices.Sorted(maps.Keys(held)) {
		gap := without(between.Rights().Lacks(role, held[resource], resource), []string{"AUTHORIZE"})
		switch _, named := grantOn(resource); {
		case len(gap) == 0:
		case named && isData(resource) && p.mayPass(gap, resource), named && p.managerMayPass(gap, resource):
			p.grant(role, gap, resource)
		default:
			p.gaps[role] = append(p.gaps[role], permissionsOn(gap, resource))
		}
	}
}
