package database

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// An application needs its bundle before the last pass of securing. Until then a node may refuse CREATE ROLE, and records no
// creator of a role. So CSM writes the rows that those statements would.

func (s *Service) upcoming(ctx context.Context, cluster string) (securing.Upcoming, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (securing.Upcoming, error) {
		return securing.ReadUpcoming(ctx, q, cluster)
	})
}

func (c Capabilities) after(next securing.Upcoming) Capabilities {
	if next.Logins && c.Login == LoginNone {
		c.Login, c.CannotEnd = LoginPassword, "the cluster will check no permissions, so an open session keeps its access"
	}
	if next.Logins && next.Permissions {
		c.CannotEnd = ""
		c.Warnings = append(c.Warnings, "until the cluster is secured, revoking a bundle ends no access")
	}
	return c
}

// writeEarlyLogins writes the new bundles among all through the node that actual is from. It returns the ring as it is afterwards.
func (s *Service) writeEarlyLogins(ctx context.Context, r *ring, node ringdb.Node, actual *roles.Ring, all []Role) (*roles.Ring, error) {
	missing := slices.DeleteFunc(slices.Clone(all), func(role Role) bool {
		_, exists := actual.Roles[role.Name]
		return exists || !role.isNewBundle()
	})
	if actual.Authorizer || len(missing) == 0 {
		return actual, nil
	}
	if next, err := s.upcoming(ctx, r.Cluster); err != nil || !next.Logins {
		return actual, err
	}

	for _, role := range missing {
		err := s.whileUnchanged(ctx, r.Cluster, role, func() error {
			return r.On(ctx, node, func(c *ringdb.Conn) error { return writeEarlyLogin(ctx, c, actual.Manager, role.desired) })
		})
		if err != nil {
			return nil, fmt.Errorf("write the role %s: %w", role.Name, err)
		}
	}

	actual, _, err := r.read(ctx, []ringdb.Node{node}, all)
	return actual, err
}

func (r Role) isNewBundle() bool { return r.Source == FromBundle && r.State == Pending }

// writeEarlyLogin leaves the role itself to the statements if the node takes them.
func writeEarlyLogin(ctx context.Context, c *ringdb.Conn, manager string, want roles.Role) error {
	if err := c.InsertGrant(ctx, manager, "roles/"+want.Name, []string{"ALTER", "AUTHORIZE", "DROP"}); err != nil {
		return err
	}

	settings, err := c.Settings(ctx)
	if err != nil || settings.Authenticator != allowAllAuthenticator {
		return err
	}
	return c.InsertMember(ctx, want)
}
