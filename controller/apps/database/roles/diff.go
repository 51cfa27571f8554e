package roles

import (
	"fmt"
	"maps"
	"slices"
)

// RoleStatement is one CQL statement of a plan.
type RoleStatement struct {
	Role string `json:"role"`
	// Text is CQL without the password's hash.
	Text   string `json:"statement"`
	CQL    string `json:"-"`
	Effect Effect `json:"-"`
	// BySuperuser is set if the controllers' own role lacks a permission for the statement.
	BySuperuser bool `json:"-"`

	// takes holds the permissions that the role and its members no longer get in this way.
	takes map[string][]string
}

// Effect is what a statement does to access.
type Effect int

const (
	// Gives covers all statements that add access, or that one of those needs first.
	Gives Effect = iota
	// Takes ends access.
	Takes
	// Replaces revokes a permission that some login keeps in another way. That way must work on every node first.
	Replaces
)

// RoleProblem is a reason why a role cannot become what it should be.
type RoleProblem struct {
	Role    string `json:"role"`
	Message string `json:"message"`
}

// Plan is the difference between a ring and the desired roles.
type Plan struct {
	// Statements give access before they take any away. Those that a problem rules out are missing.
	Statements []RoleStatement
	Problems   []RoleProblem
	// Unmanaged lists permissions on functions, MBeans and roles that are not declared, and that CSM leaves.
	Unmanaged []RoleProblem
	// Needs are the statements by which a superuser solves problems.
	Needs []string
	// ClosedKeyspaces are the keyspaces, or *, whose data CSM cannot grant because it lacks AUTHORIZE there.
	ClosedKeyspaces []string

	before, after *Ring
	// gaps holds the permissions that each role lacks between two statements.
	gaps map[string][]string
}

// planner simulates the plan on a copy of the ring, because each statement decides whether later ones are valid.
type planner struct {
	Plan
	Ring
	// identities are those of each role before the plan.
	identities       map[string][]string
	created, dropped map[string]bool
	// refused holds the roles that need a statement for which CSM lacks a permission.
	refused map[string]bool
}

// Diff plans how the ring gets the wanted roles and loses those in drop. It leaves all other roles alone.
func Diff(ring *Ring, want []Role, drop []string) Plan {
	p := &planner{Plan: Plan{before: ring, gaps: map[string][]string{}}, Ring: *ring, identities: ring.IdentitiesByRole(),
		created: map[string]bool{}, dropped: map[string]bool{}, refused: map[string]bool{}}
	p.Roles, p.Identities, p.Permissions = maps.Clone(ring.Roles), maps.Clone(ring.Identities), map[string]map[string][]string{}
	maps.Copy(p.Permissions, ring.Permissions)
	drop = slices.DeleteFunc(slices.Clone(drop), func(name string) bool { return !p.mayDrop(name) })
	for _, name := range drop {
		p.dropped[name] = true
	}
	for _, r := range want {
		if r.HandBack {
			p.handBack(r.Name)
		}
	}
	want = slices.DeleteFunc(slices.Clone(want), func(r Role) bool { return r.HandBack || !p.mayDeclare(r) || !p.limitsPossible(r) })
	for _, r := range want {
		p.createOrEnable(r)
	}
	deferred, declared := map[string][]string{}, map[string]map[string][]string{}
	for _, r := range want {
		deferred[r.Name], declared[r.Name] = p.grantRoles(r.Name, r.MemberOf, false), p.grantPermissions(r)
	}
	for _, r := range want {
		p.addIdentities(r, want)
	}
	p.regroup(want, drop, deferred)
	p.revokePermissions(want, declared)
	p.revokeFromCreators(declared)
	p.revokeFromMembers(want, declared)
	for _, r := range want {
		p.dropIdentities(r.Name, r.Identities, Takes)
		p.disable(r)
		p.withholdIfForeign(r)
	}
	p.markReplaced()
	p.Needs, p.after = sorted(p.Needs), &p.Ring
	return p.Plan
}

func (p *planner) take(role, cql string, permissions map[string][]string) {
	p.Statements = append(p.Statements, RoleStatement{Role: role, Text: cql, CQL: cql, Effect: Takes, takes: permissions})
}

func (p *planner) send(role, cql string) {
	p.Statements = append(p.Statements, RoleStatement{Role: role, Text: cql, CQL: cql})
}

func (p *planner) problem(role, format string, args ...any) {
	p.Problems = append(p.Problems, RoleProblem{Role: role, Message: fmt.Sprintf(format, args...)})
}

// need records a problem that one statement of a superuser solves.
func (p *planner) need(role, why, cql string) {
	p.Needs = append(p.Needs, cql)
	p.problem(role, "%s; a superuser must run: %s", why, cql)
}

// permitted reports whether the controllers hold the permissions that a statement about role needs.
func (p *planner) permitted(role string, permissions []string, resource string) bool {
	missing := p.Rights().Lacks(p.Manager, sorted(permissions), resource)
	if len(missing) > 0 {
		p.refused[role] = true
		p.need(role, "CSM lacks a permission", grantCQL(missing, resource, p.Manager))
	}
	return len(missing) == 0
}

// permittedToPass is permitted for a GRANT or REVOKE of permissions.
func (p *planner) permittedToPass(role string, permissions []string, resource string) bool {
	return p.superuserMayPass(resource) || p.permitted(role, withAuthorize(permissions), resource)
}

// chooseSender must follow the statement that grants or revokes these permissions.
func (p *planner) chooseSender(permissions []string, resource string) {
	p.Statements[len(p.Statements)-1].BySuperuser = !p.managerMayPass(permissions, resource)
}

func (p *planner) drop(name string) {
	if _, exists := p.Roles[name]; !exists {
		p.dropIdentities(name, nil, Takes)
		return
	}
	held := p.before.Rights().Held(name)
	// DROP ROLE leaves the role's own memberships in system_auth.role_members, which would grow with every bundle.
	for _, parent := range p.Roles[name].MemberOf {
		if _, exists := p.Roles[parent]; exists && p.managerMayPass(nil, roleResource(parent)) {
			p.take(name, "REVOKE "+Quote(parent)+" FROM "+Quote(name), held)
		}
	}
	p.take(name, "DROP ROLE IF EXISTS "+Quote(name), held)
	delete(p.Roles, name)
	for other, actual := range p.Roles {
		if slices.Contains(actual.MemberOf, name) {
			p.setMemberOf(other, without(actual.MemberOf, []string{name}))
		}
	}
}

func (p *planner) dropIdentities(role string, keep []string, effect Effect) {
	for _, id := range without(p.identities[role], keep) {
		if p.Identities[id] == role {
			p.dropIdentity(id, effect)
		}
	}
}

func (p *planner) dropIdentity(id string, effect Effect) {
	p.send(p.Identities[id], "DROP IDENTITY IF EXISTS "+Quote(id))
	p.Statements[len(p.Statements)-1].Effect = effect
	delete(p.Identities, id)
}

func (p *planner) createOrEnable(r Role) {
	actual, exists := p.Roles[r.Name]
	newPassword := r.PasswordHash != "" && r.PasswordHash != actual.PasswordHash
	if exists && (actual.Login || !r.Login) && !newPassword {
		return
	}
	verb, limits := "ALTER", ""
	if !exists {
		p.dropIdentities(r.Name, nil, Gives) // CREATE ROLE fails while any identity names the role
		verb, limits, p.created[r.Name] = "CREATE", p.limitOptions(r), true
	}
	actual.Login = r.Login
	p.Roles[r.Name] = actual
	p.send(r.Name, fmt.Sprintf("%s ROLE %s WITH LOGIN = %t%s", verb, Quote(r.Name), r.Login, limits))
	if newPassword {
		s := &p.Statements[len(p.Statements)-1]
		s.Text += " AND HASHED PASSWORD = '...'"
		s.CQL += " AND HASHED PASSWORD = " + Quote(r.PasswordHash)
	}
}

func (p *planner) disable(r Role) {
	if actual := p.Roles[r.Name]; actual.Login && !r.Login {
		p.take(r.Name, "ALTER ROLE "+Quote(r.Name)+" WITH LOGIN = false", nil)
		actual.Login = false
		p.Roles[r.Name] = actual
	}
}

// addIdentities moves an identity with two adjacent statements, because Cassandra has no single one for that.
func (p *planner) addIdentities(r Role, want []Role) {
	for _, id := range r.Identities {
		holder, taken := p.Identities[id]
		releases := func(other Role) bool { return other.Name == holder && !slices.Contains(other.Identities, id) }
		switch {
		case !p.Version5:
			p.problem(r.Name, "the identity %s needs Cassandra 5.0", id)
		case holder == r.Name:
		case taken && !p.dropped[holder] && !slices.ContainsFunc(want, releases):
			p.problem(r.Name, "the identity %s belongs to the role %q", id, holder)
		default:
			if taken {
				p.dropIdentity(id, Gives)
			}
			// IF NOT EXISTS would succeed if another role had just taken the identity.
			p.send(r.Name, "ADD IDENTITY "+Quote(id)+" TO ROLE "+Quote(r.Name))
			p.Identities[id] = r.Name
		}
	}
}
