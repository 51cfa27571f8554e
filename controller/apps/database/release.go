package database

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// checkGivesAccess refuses a released cluster. CSM still ends access there until the hand-over, but gives none.
func checkGivesAccess(a *state.Apply, cluster string) error {
	if !a.InForce(state.Release13) {
		return nil
	}
	return trust.CheckManaged(a.Context(), a.Querier(), cluster)
}

// An Heir is the session of a superuser that stays when CSM leaves a ring. The caller closes it.
type Heir struct {
	*ringdb.Conn
	// OwnRoles are CSM's roles that the ring has.
	OwnRoles []string
	// Roles are all that the ring has, sorted.
	Roles []string
}

// LogInAsHeir proves that the ring has a superuser that does not depend on CSM. The password is neither stored nor logged.
func (s *Service) LogInAsHeir(ctx context.Context, c Connection, superuser, password string) (*Heir, error) {
	if s.Rehearsal {
		return nil, restored.ErrRehearsal()
	}

	recorded, err := s.Role(ctx, c.Cluster, superuser)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return nil, err
	}
	if roles.IsOwnRole(c.Role, superuser) || recorded.Source == FromShell {
		return nil, fault.New(fault.Refused, "superuser-refused", "the login %q ends with the hand-over", superuser).
			Do("name a superuser that stays, such as the one in the passwords file")
	}

	instances, err := s.instances(ctx, c.Cluster)
	if err != nil {
		return nil, err
	}
	conn, actual, err := s.logInAsSuperuser(ctx, c, instances, Setup{Superuser: superuser, Password: password})
	if err != nil {
		return nil, err
	}
	return &Heir{Conn: conn, OwnRoles: c.ownRolesIn(actual), Roles: slices.Sorted(maps.Keys(actual.Roles))}, nil
}

// ownRolesIn leaves out a controllers' role that an operator has lent to CSM, because people may log in with it too.
func (c Connection) ownRolesIn(actual *roles.Ring) []string {
	return slices.DeleteFunc(c.OwnRoles(), func(name string) bool {
		role, exists := actual.Roles[name]
		hasOtherPassword := role.PasswordHash != "" && role.PasswordHash != c.passwordHash
		isLent := name == c.Role && (role.Superuser || hasOtherPassword)
		return !exists || isLent
	})
}

// OwnRoles returns the names of the roles with which CSM and its agents may log in.
func (c Connection) OwnRoles() []string {
	return []string{roles.SuperuserRole(c.Role), roles.AgentRole(c.Role), c.Role}
}

// DropOwnRoles drops CSM's roles. The roles that they have created stay.
func (h *Heir) DropOwnRoles(ctx context.Context) error {
	for _, name := range h.OwnRoles {
		if err := h.Exec(ctx, "DROP ROLE IF EXISTS "+roles.Quote(name)); err != nil {
			return fmt.Errorf("drop the role %s: %w", name, err)
		}
	}
	return nil
}
