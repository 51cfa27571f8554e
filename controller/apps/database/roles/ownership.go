package roles

import "slices"

const isSuperuser = "the role has the rights of a superuser, and CSM never changes one"

func (p *planner) mayDeclare(r Role) bool {
	switch _, exists := p.Roles[r.Name]; {
	case !exists:
		return p.permitted(r.Name, []string{"CREATE"}, rolesRoot)
	case r.Name == p.Manager || r.Name == AgentRole(p.Manager) && !p.Owns(r.Name):
		p.problem(r.Name, "CSM logs in with this role, and never changes it")
	case p.IsSuperuser(r.Name):
		p.problem(r.Name, isSuperuser)
	case !p.Owns(r.Name) && !r.Adopted:
		p.needHandOver(r.Name, "the role exists")
	default:
		return true
	}
	return false
}

func (p *planner) mayDrop(name string) bool {
	switch actual, exists := p.Roles[name]; {
	case actual.Superuser:
		p.problem(name, isSuperuser)
	case exists && !p.Owns(name):
		return p.mayDeclare(Role{Spec: Spec{Name: name}})
	default:
		return true
	}
	return false
}

func (p *planner) needHandOver(role, why string) {
	if !p.Authorizer { // ownership is a permission, and Cassandra would refuse the GRANT
		p.problem(role, "Cassandra checks no permissions, so CSM cannot tell whether it owns the role; turn on CassandraAuthorizer")
		return
	}

	p.need(role, why+" and CSM does not own it", grantCQL([]string{"ALTER", "AUTHORIZE", "DROP"}, roleResource(role), p.Manager))
}

// withholdIfForeign removes the statements about an adopted role that was not handed over. Cassandra would accept some.
func (p *planner) withholdIfForeign(r Role) {
	if !r.Adopted || p.created[r.Name] || p.Owns(r.Name) {
		return
	}
	about := func(s RoleStatement) bool { return s.Role == r.Name }
	if i := slices.IndexFunc(p.Statements, about); i >= 0 {
		p.needHandOver(r.Name, "the role needs `"+p.Statements[i].Text+"`")
		p.Statements = slices.DeleteFunc(p.Statements, about)
	} else if p.refused[r.Name] {
		p.needHandOver(r.Name, "the role differs from its declaration")
	}
}

// handBack keeps AUTHORIZE, so that new bundles can still become members of the role.
func (p *planner) handBack(role string) {
	if _, exists := p.Roles[role]; exists && p.Owns(role) && p.permitted(role, []string{"AUTHORIZE"}, roleResource(role)) {
		p.send(role, "REVOKE "+permissionsOn([]string{"ALTER", "DROP"}, roleResource(role))+" FROM "+Quote(p.Manager))
	}
}
