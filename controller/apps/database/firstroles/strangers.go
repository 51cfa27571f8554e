package firstroles

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
)

// Until the last node asks for logins, every client can write system_auth. So CSM trusts no row of such a ring: it lists what each
// chosen role may have, and takes everything else away.

// allowed is the most that a role may have. It is zero for a role that no one has chosen.
type allowed struct {
	login, superuser bool
	// hash is empty if the role may have no password.
	hash                 string
	memberOf, identities []string
	grants               grants
}

// allowedRoles returns the chosen roles: CSM's own, those that the operator has named, and those that CSM has a record of.
func allowedRoles(actual *roles.Ring, own []database.OwnRole, choices map[string]database.Choice, recorded []database.Role) map[string]allowed {
	all, manager := map[string]allowed{}, maps.Clone(own[0].Permissions)
	for _, keyspace := range actual.ApplicationKeyspaces() {
		manager[roles.DataResource(keyspace, "")] = []string{"AUTHORIZE", "MODIFY", "SELECT"}
	}

	for name, c := range choices {
		switch {
		case c.PasswordHash == "":
		case c.Superuser:
			all[name] = allowed{login: true, superuser: true, hash: c.PasswordHash}
		default:
			all[name] = allowed{login: true, hash: c.PasswordHash, grants: lastingAccess(actual, name, c.Keyspaces)}
			maps.Copy(manager, ownership(name))
		}
	}

	for _, r := range recorded {
		if r.Live() {
			all[r.Name] = allowed{login: r.Login, hash: cmp.Or(r.PasswordHash(), all[r.Name].hash), memberOf: r.MemberOf, identities: r.Identities,
				grants: actual.Declared(r.Spec)}
		}
		if r.State != database.Ended {
			maps.Copy(manager, ownership(r.Name))
		}
	}

	for _, o := range own {
		all[o.Name] = allowed{login: true, superuser: o.Superuser, hash: o.PasswordHash, identities: o.Identities, grants: o.Permissions}
	}
	m := all[own[0].Name]
	m.grants = manager
	all[own[0].Name] = m
	return all
}

// A correction takes from one role what it may not have.
type correction struct {
	role string
	// disables takes the login and the status of a superuser. If hash is set, the role then gets its login again, as superuser says.
	disables, superuser bool
	hash                string
	// clearsPassword keeps a password that any client could set from working when the role gets a login.
	clearsPassword       bool
	memberOf, identities []string
	grants               grants
}

// corrections compares a ring with what is allowed. It leaves the role spared alone.
func corrections(actual *roles.Ring, all map[string]allowed, spared string) (out []correction) {
	// Grants and identities can outlive their role's row, and an open session would still use them.
	identities := actual.IdentitiesByRole()
	names := slices.Concat(slices.Collect(maps.Keys(actual.Roles)), slices.Collect(maps.Keys(actual.Permissions)),
		slices.Collect(maps.Keys(identities)))

	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		has, exists := actual.Roles[name]
		may := all[name]
		c := correction{role: name, memberOf: missing(has.MemberOf, may.memberOf), identities: missing(identities[name], may.identities)}
		if !may.superuser { // its grants add nothing, and come with whatever it creates
			c.grants = excess(actual.Permissions[name], may.grants)
		}

		switch {
		case name == spared:
			continue
		case !exists:
		case may.login && may.hash != "":
			if has.PasswordHash != may.hash || has.Superuser != may.superuser || !has.Login {
				c.hash, c.superuser = may.hash, may.superuser
			}
		default:
			c.disables, c.clearsPassword = has.Superuser || has.Login && !may.login, has.PasswordHash != ""
		}

		if c.changesLogin() || len(c.memberOf)+len(c.identities)+len(c.grants) > 0 {
			out = append(out, c)
		}
	}
	return out
}

func (c correction) changesLogin() bool { return c.disables || c.clearsPassword || c.hash != "" }

// write ends the login first. That leaves open sessions working, so the rights go too.
func (c correction) write(ctx context.Context, conn *ringdb.Conn, actual *roles.Ring) error {
	var steps []func() error
	if c.disables {
		steps = append(steps, func() error { return conn.DisableRole(ctx, c.role) })
	}
	if c.clearsPassword {
		steps = append(steps, func() error { return conn.DeletePassword(ctx, c.role) })
	}
	if c.hash != "" {
		steps = append(steps, func() error { return conn.InsertRole(ctx, c.role, c.hash, c.superuser) })
	}
	for _, parent := range c.memberOf {
		steps = append(steps, func() error { return conn.DeleteMembership(ctx, c.role, parent) })
	}
	for _, identity := range c.identities {
		steps = append(steps, func() error { return conn.DeleteIdentity(ctx, identity) })
	}
	for resource, permissions := range c.grants {
		steps = append(steps, func() error {
			return conn.DeleteGrant(ctx, c.role, resource, permissions, actual.Permissions[c.role][resource])
		})
	}

	for _, step := range steps {
		if err := step(); err != nil {
			return fmt.Errorf("take access from the role %.128q: %w", c.role, err)
		}
	}
	return nil
}
