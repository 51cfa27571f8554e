package securingcli

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// parseGrants reads the values of --grant. A role's name may contain "=", and a keyspace's may not.
func parseGrants(values []string) (grants []api.RingGrant, err error) {
	for _, value := range values {
		at := strings.LastIndex(value, "=")
		keyspaces := strings.FieldsFunc(value[at+1:], func(r rune) bool { return r == ',' || r == ' ' })
		if at < 1 || len(keyspaces) == 0 {
			return nil, fault.New(fault.Invalid, "usage", "--grant %.60q names no role or no keyspace", value).
				Do("write it like orders=shop,billing")
		}
		grants = append(grants, api.RingGrant{Role: strings.TrimSpace(value[:at]), Keyspaces: keyspaces})
	}
	return grants, nil
}

// checkGrants finds a typing error before any node restarts. The controllers check again when they write the roles.
func (p *passwords) checkGrants(plan *api.SecurePlan) error {
	for _, g := range p.grants {
		isNamed := slices.Contains(p.apps, g.Role) || p.hasApp(g.Role)
		if !isNamed && !mayHaveLogin(plan, g.Role) {
			return fault.New(fault.Invalid, "usage", "--grant names %.60q, which no --app does", g.Role).Do("correct the name, or add --app")
		}
		if len(plan.Keyspaces) == 0 {
			continue
		}

		for _, keyspace := range g.Keyspaces {
			if !slices.Contains(plan.Keyspaces, keyspace) && !slices.Contains([]string{"*", "CREATE"}, keyspace) {
				return fault.New(fault.Invalid, "bad-login", "role %.60q: the cluster has no keyspace %.60q for applications", g.Role, keyspace).
					Do("capitals count; if the application creates that keyspace itself, name CREATE")
			}
		}
	}
	return nil
}

// mayHaveLogin reports whether a role may keep its login without --app.
func mayHaveLogin(plan *api.SecurePlan, role string) bool {
	if slices.Contains(plan.Unchosen, role) {
		return false
	}
	if len(plan.Roles) > 0 {
		return slices.Contains(plan.Roles, role)
	}
	return stateOf(plan.Stages, "logins") != "pending" || stateOf(plan.Stages, "chosen-access") != "pending"
}

func (p *passwords) keyspacesOf(role string) (keyspaces []string) {
	for _, g := range p.grants {
		if g.Role == role {
			keyspaces = append(keyspaces, g.Keyspaces...)
		}
	}
	return keyspaces
}

// describeAccess says what a new application gets. isFirst is true at the first securing.
func (p *passwords) describeAccess(role string, isFirst bool) string {
	switch named := p.keyspacesOf(role); {
	case len(named) > 0:
		return role + " gets " + strings.Join(named, ", ")
	case role == "medusa":
		return role + " gets all keyspaces, which a restore needs"
	case isFirst:
		return role + " gets the keyspaces that exist at the end of this run, and may create more; --grant names fewer"
	}
	return role + " gets no keyspace until you name one, with --grant or `csm db grant`"
}

// keepNamed keeps the logins among --app that a plan would disable. They have their passwords already.
func (p *passwords) keepNamed(plan *api.SecurePlan) {
	p.kept = slices.DeleteFunc(slices.Clone(p.apps), func(role string) bool {
		return !slices.Contains(plan.Unchosen, role) || p.hasApp(role)
	})
}
