package firstroles

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Lengths of a new password in bytes. bcrypt reads no more than 72.
const minPassword, maxPassword = 16, 72

// A row is what one role lacks in system_auth.
type row struct {
	// hash is empty if only grants are missing.
	role, hash string
	superuser  bool
	// warning is for the caller, once the row is written.
	warning string
	grants  grants
}

func checkLogins(logins []securing.RingLogin) error {
	seen := map[string]bool{}
	for _, l := range logins {
		problem := roles.NameProblem(l.Role)
		switch {
		case l.Role == nodeconfig.DefaultRole || l.Role == "anonymous":
			problem = "Cassandra uses this name itself"
		case seen[l.Role]:
			problem = "the name is given twice"
		case len(l.Password) < minPassword || len(l.Password) > maxPassword:
			problem = fmt.Sprintf("a password has %d to %d bytes", minPassword, maxPassword)
		}
		if seen[l.Role] = true; problem != "" {
			return fault.New(fault.Invalid, "bad-login", "role %.60q: %s", l.Role, problem).Do("correct it in the passwords file")
		}
	}
	return nil
}

// hashPassword returns a hash with the prefix $2a$, the only one that Cassandra reads.
func hashPassword(password string) (string, error) {
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	return string(hash), err
}

// rowPlan decides which rows a request writes.
type rowPlan struct {
	securing.RoleWork
	actual *roles.Ring
	// own are CSM's roles. The first is that of the controllers.
	own []database.OwnRole
	// choices are those of earlier requests at first, and then those of this one too.
	choices map[string]database.Choice

	rows []row
	// covered are all roles that can log in afterwards.
	covered []string
}

// missingRows returns what to write. After an error it returns no rows.
func missingRows(w securing.RoleWork, actual *roles.Ring, own []database.OwnRole, choices map[string]database.Choice) (rowPlan, error) {
	p := rowPlan{RoleWork: w, actual: actual, own: own, choices: map[string]database.Choice{}}
	if !w.WasOpen || w.RolesWritten { // what an earlier run chose, any client could change since
		maps.Copy(p.choices, choices)
	}

	named, err := namedKeyspaces(actual, w.Grants)
	if err != nil {
		return rowPlan{}, err
	}
	for role, keyspaces := range named {
		c := p.choices[role]
		c.Keyspaces = keyspaces
		p.choices[role] = c
	}

	for _, step := range []func() error{p.addOwn, p.addNew, p.addKept, p.addExisting} {
		if err := step(); err != nil {
			return rowPlan{}, err
		}
	}
	if err := checkNamed(named, p.getsKeyspaces); err != nil {
		return rowPlan{}, err
	}
	return p, nil
}

func (p *rowPlan) getsKeyspaces(role string) bool {
	if len(p.own) > 0 && roles.IsOwnRole(p.own[0].Name, role) {
		return false
	}

	isWritten := slices.ContainsFunc(p.rows, func(r row) bool { return r.role == role && r.grants != nil })
	isSent := slices.ContainsFunc(p.Applications, func(l securing.RingLogin) bool { return l.Role == role })
	if isWritten || isSent {
		return true
	}

	isNarrowedAtTheEnd := slices.Contains(p.covered, role) && hasBroadAccess(p.actual, role)
	return isNarrowedAtTheEnd || slices.Contains(p.Covered, role)
}

// firstAccess is what a login gets with its role.
func (p *rowPlan) firstAccess(role string) grants {
	named := withToolDefault(role, p.choices[role].Keyspaces)
	if len(named) == 0 && p.IsFirst {
		return broadAccess(p.actual)
	}
	return accessTo(p.actual, named)
}

// choose notes a login that the operator has named, with the hash that it must have at the end.
func (p *rowPlan) choose(role, hash string, superuser bool) {
	p.covered = append(p.covered, role)
	if c := p.choices[role]; p.WasOpen {
		c.PasswordHash, c.Superuser = hash, superuser
		p.choices[role] = c
	}
}

func (p *rowPlan) addApplication(role, hash string) {
	if len(p.own) > 0 {
		p.rows = append(p.rows, row{role: p.own[0].Name, grants: ownership(role)})
	}
	p.rows = append(p.rows, row{role: role, hash: hash, grants: p.firstAccess(role)})
	p.choose(role, hash, false)
}

func (p *rowPlan) addOwn() error {
	for _, o := range p.own {
		if !p.WasOpen && p.isAnothers(o) {
			return fault.New(fault.Conflict, "role-exists", "the cluster has a role %q that is not CSM's", o.Name).
				Do("give CSM another name with `csm db connect --role NAME`, and repeat this command")
		}
		p.rows = append(p.rows, row{role: o.Name, hash: o.PasswordHash, superuser: o.Superuser, grants: o.Permissions})
		p.covered = append(p.covered, o.Name)
	}
	return nil
}

// isAnothers reports whether the ring uses the name of one of CSM's roles for something else.
func (p *rowPlan) isAnothers(o database.OwnRole) bool {
	if _, exists := p.actual.Roles[o.Name]; !exists {
		return false
	}
	if p.actual.IsSuperuser(o.Name) && !o.Superuser {
		return true
	}

	// After a restore the ring may have CSM's roles with passwords that the state does not know. This grant marks them.
	manager := p.own[0]
	isMarked := slices.Contains(p.actual.Permissions[manager.Name]["roles/"+roles.AgentRole(manager.Name)], "ALTER")
	return !isMarked && p.actual.Roles[manager.Name].PasswordHash != manager.PasswordHash
}

func (p *rowPlan) addNew() error {
	for i, l := range p.New() {
		if slices.Contains(p.covered, l.Role) {
			return errNameTaken(l.Role)
		}

		add := p.addNewApplication
		if i == 0 && p.Superuser != nil {
			add = p.addNewSuperuser
		}
		if err := add(l); err != nil {
			return err
		}
	}
	return nil
}

func (p *rowPlan) addNewSuperuser(l securing.RingLogin) (err error) {
	r := row{role: l.Role, superuser: true}
	present, exists := p.actual.Roles[l.Role]

	switch isAlike := present.Login && present.Superuser; {
	case !exists:
	case isAlike && hasPassword(p.actual, l):
		p.choose(l.Role, present.PasswordHash, true)
		return nil
	case p.FromFile && p.isOutdated(l):
		return fault.New(fault.Conflict, "passwords-outdated", "the superuser %q has another password than this file", l.Role).
			Do("use the newest file of passwords. If it is lost, choose that in the browser, or move this file away for csm")
	case p.WasOpen, isAlike && slices.Contains(p.Created, l.Role): // the password was lost, or changed in the ring
		r.warning = fmt.Sprintf("the superuser %q had another password, which CSM has replaced with the one that you sent", l.Role)
	case isAlike:
		return errOtherPassword(l.Role)
	default:
		return errNameTaken(l.Role)
	}

	if r.hash, err = hashPassword(l.Password); err != nil {
		return err
	}
	p.rows = append(p.rows, r)
	p.choose(l.Role, r.hash, true)
	return nil
}

// isOutdated reports whether a password that the ring does not have is also not the last one that this run has set. While a ring is
// open, any client can change its passwords, so only the noted hash counts.
func (p *rowPlan) isOutdated(l securing.RingLogin) bool {
	if !p.WasOpen {
		return slices.Contains(p.Created, l.Role)
	}

	chosen := p.choices[l.Role].PasswordHash
	return chosen != "" && bcrypt.CompareHashAndPassword([]byte(chosen), []byte(l.Password)) != nil
}

func (p *rowPlan) addNewApplication(l securing.RingLogin) error {
	present, exists := p.actual.Roles[l.Role]
	isAlike := present.Login && !present.Superuser

	switch chosen := p.choices[l.Role].PasswordHash; {
	case p.WasOpen && chosen != "":
		p.addApplication(l.Role, chosen)
	case p.WasOpen && hasPassword(p.actual, l):
		p.addApplication(l.Role, present.PasswordHash)
	case !exists, p.WasOpen && slices.Contains(p.Known, l.Role): // the file has the password that an earlier run gave it
		hash, err := hashPassword(l.Password)
		p.addApplication(l.Role, hash)
		return err
	case p.WasOpen:
		return fault.New(fault.Conflict, "role-exists", "the cluster has a role %q already, with a password that any client may have set", l.Role).
			Do("if that login is yours, repeat the command with it in --app to keep it; otherwise drop it, or choose another name")
	case isAlike && (slices.Contains(p.Created, l.Role) || hasPassword(p.actual, l)): // an application may be using it
		p.covered = append(p.covered, l.Role)
		if named := p.choices[l.Role].Keyspaces; len(named) > 0 && p.names(l.Role) {
			p.rows = append(p.rows, row{role: l.Role, grants: accessTo(p.actual, named)})
		}
	default:
		return errNameTaken(l.Role)
	}
	return nil
}

func (p *rowPlan) names(role string) bool {
	return slices.ContainsFunc(p.Grants, func(g securing.RingGrant) bool { return g.Role == role })
}

// addKept gives the logins that the operator keeps the access of applications. They keep their passwords, and are no superusers.
func (p *rowPlan) addKept() error {
	if !p.WasOpen { // each login stays anyway
		return nil
	}

	for _, role := range p.Keep {
		hash := cmp.Or(p.choices[role].PasswordHash, p.actual.Roles[role].PasswordHash)
		switch {
		case slices.Contains(p.covered, role), role == nodeconfig.DefaultRole:
			return errNameTaken(role)
		case hash == "" || roles.NameProblem(role) != "":
			return fault.New(fault.Invalid, "bad-login", "the cluster has no login %.60q that CSM can keep", role).Do("leave it out")
		}
		p.addApplication(role, hash)
	}

	superusers := []string{nodeconfig.DefaultRole} // a later stage retires it, unless the operator has chosen to keep it
	if p.Current != nil {
		superusers = append(superusers, p.Current.Role)
	}
	for _, role := range superusers {
		present := p.actual.Roles[role]
		if present.Login && present.Superuser && p.choices[role].PasswordHash == "" {
			p.choose(role, present.PasswordHash, true)
		}
	}
	return nil
}

// addExisting covers the logins that stay, and gives them access if the run turns on permissions.
func (p *rowPlan) addExisting() error {
	hasSuperuser := p.Superuser != nil
	for _, name := range slices.Sorted(maps.Keys(p.actual.Roles)) {
		isStranger := p.WasOpen && p.choices[name].PasswordHash == ""
		if !p.actual.Roles[name].Login || isStranger {
			continue
		}

		isSuperuser := p.actual.IsSuperuser(name)
		if hasSuperuser = hasSuperuser || isSuperuser; slices.Contains(p.covered, name) {
			continue
		}

		p.covered = append(p.covered, name)
		needsGrants := !isSuperuser && !slices.Contains(p.Covered, name) && !isBundleOfLogin(p.actual, name)
		if !p.KeepAccess || !needsGrants {
			continue
		}

		p.rows = append(p.rows, row{role: name, grants: p.firstAccess(name)})
		if p.Review && len(p.own) > 0 {
			p.rows = append(p.rows, row{role: p.own[0].Name, grants: ownership(name)})
		}
	}

	if p.Connect && !hasSuperuser {
		return fault.New(fault.Refused, "no-superuser", "the cluster has no superuser, so logins would lock you out").
			Do("run `csm migration abort --reason ...`, and secure the cluster without --skip superuser")
	}
	return nil
}

// ownership is what Cassandra gives a role's creator. With it, CSM can narrow the role later.
func ownership(role string) grants { return grants{"roles/" + role: {"ALTER", "AUTHORIZE", "DROP"}} }

func errNameTaken(role string) error {
	return fault.New(fault.Conflict, "role-exists", "the name %q is taken, and CSM takes over no role", role).
		Do("use another name in the passwords file and in the command; an existing role keeps its access without --app")
}

// isBundleOfLogin reports whether a role is a bundle's, and has its rights through a role that can log in itself.
func isBundleOfLogin(actual *roles.Ring, name string) bool {
	canLogIn := func(parent string) bool { return actual.Roles[parent].Login }
	return strings.HasPrefix(name, bundle.RolePrefix) && slices.ContainsFunc(actual.Roles[name].MemberOf, canLogIn)
}

// heirOfDefaultRole returns a role that is a superuser only as a member of cassandra, or "".
func heirOfDefaultRole(actual *roles.Ring) string {
	for _, name := range slices.Sorted(maps.Keys(actual.Roles)) {
		if r := actual.Roles[name]; !r.Superuser && slices.Contains(r.MemberOf, nodeconfig.DefaultRole) {
			return name
		}
	}
	return ""
}
