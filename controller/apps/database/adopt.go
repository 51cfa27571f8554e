package database

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// handedBack is reported in place of a state. It deletes the role's record.
const handedBack = "handed-back"

var eventHandBack = events.Type{Name: "database-role.hand-back", Severity: events.Low, Security: true,
	Doc: "CSM stopped managing a role, which keeps its access."}

// Adopted reports whether the ring had the role before the file declared it.
func (r Role) Adopted() bool { return r.desired.Adopted }

// HandingBack reports whether CSM is about to forget the role.
func (r Role) HandingBack() bool { return r.desired.HandBack }

// fileRoles returns the roles of a file, and those that it hands back. It notes both kinds of change in the plan.
func (p *Plan) fileRoles(actual *roles.Ring, recorded []Role, file *roles.File) (declared []roles.Role) {
	live := map[string]Role{}
	for _, r := range recorded {
		if r.Live() {
			live[r.Name] = r
		}
	}
	foreign := func(name string) bool {
		_, exists := actual.Roles[name]
		return exists && !actual.Owns(name)
	}
	for _, spec := range file.Roles {
		old, found := live[spec.Name]
		delete(live, spec.Name)
		declared = append(declared, roles.Role{Spec: spec, Adopted: old.desired.Adopted || !found && foreign(spec.Name)})
	}
	for _, r := range recorded {
		_, undeclared := live[r.Name]
		switch listed := slices.Contains(file.Unmanaged, r.Name); {
		case !undeclared:
		case listed && r.Source != FromFile:
			p.Problems = append(p.Problems, roles.RoleProblem{Role: r.Name,
				Message: "the file cannot hand back a role with the source " + r.Source})
		case listed || r.desired.HandBack || r.desired.Adopted && foreign(r.Name):
			declared = append(declared, roles.Role{Spec: r.Spec, HandBack: true})
			p.Records = append(p.Records, fmt.Sprintf("CSM stops managing the role %q, which stays on the ring and keeps its access", r.Name))
		}
	}
	for _, name := range file.Unmanaged { // after a typing error, the role that was meant would be dropped
		if _, exists := actual.Roles[name]; !exists && !live[name].Live() {
			p.Problems = append(p.Problems, roles.RoleProblem{Role: name, Message: "the ring has no such role; correct unmanaged"})
		}
	}
	return declared
}

func applyHandBack(a *state.Apply, r Role) error {
	a.Touch(state.Deleted, r.FullName)
	a.Record(eventHandBack.On(r.FullName).With("role", r.Name))
	_, err := a.Exec(`DELETE FROM database_roles WHERE name = ?`, r.FullName)
	return err
}
