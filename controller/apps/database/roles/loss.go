package roles

import (
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/rights"
)

// Loss is what a plan takes from one login, whether CSM owns that login or not.
type Loss struct {
	Login string
	What  []string
	// Kept are the exceptions: permissions that Cassandra gave to a creator.
	Kept []string
}

// Losses compares what each login may do before and after the plan.
func (p Plan) Losses() (all []Loss) {
	if len(p.Statements) == 0 {
		return nil
	}
	identities := p.before.IdentitiesByRole()
	for _, name := range slices.Sorted(maps.Keys(p.before.Roles)) {
		if !p.before.Roles[name].Login {
			continue
		}
		if what := p.lostBy(name, identities[name]); len(what) > 0 {
			all = append(all, Loss{name, what, p.keptAsCreator(name)})
		}
	}
	return all
}

func (p Plan) lostBy(login string, identities []string) (what []string) {
	if !p.after.Roles[login].Login {
		return []string{"all access"}
	}
	held := p.before.Rights().Held(login)
	for _, resource := range slices.Sorted(maps.Keys(held)) {
		if lost := p.after.Rights().Lacks(login, held[resource], resource); len(lost) > 0 {
			what = append(what, permissionsOn(lost, resource))
		}
	}
	for _, id := range identities {
		if p.after.Identities[id] != login {
			what = append(what, "the identity "+id)
		}
	}
	for _, role := range p.after.Rights().Inherited(login) {
		for _, gap := range p.gaps[role] {
			what = append(what, gap+" for a moment, because CSM may not grant it meanwhile")
		}
	}
	return what
}

// markReplaced finds the revocations after which some login holds one of the same permissions in another way.
func (p *planner) markReplaced() {
	if !slices.ContainsFunc(p.Statements, func(s RoleStatement) bool { return len(s.takes) > 0 }) {
		return
	}
	logins := map[string][]string{}
	for name, actual := range p.Roles {
		if actual.Login {
			for _, role := range p.before.Rights().Inherited(name) {
				logins[role] = append(logins[role], name)
			}
		}
	}
	for i, s := range p.Statements {
		if len(s.takes) > 0 && slices.ContainsFunc(logins[s.Role], func(login string) bool { return overlap(s.takes, p.Rights().Held(login)) }) {
			p.Statements[i].Effect = Replaces
		}
	}
}

// overlap reports whether two sets of permissions allow the same action on anything.
func overlap(a, b map[string][]string) bool {
	within := func(narrow, wide map[string][]string) bool {
		for resource, permissions := range narrow {
			for _, level := range rights.Lineage(resource) {
				if len(without(permissions, wide[level])) < len(permissions) {
					return true
				}
			}
		}
		return false
	}
	return within(a, b) || within(b, a)
}
