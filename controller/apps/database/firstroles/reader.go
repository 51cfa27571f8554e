package firstroles

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/migration"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// Reader returns the function by which a migration reads the present roles, with CSM's own login.
func Reader(db *database.Service) migration.RoleReader {
	return func(ctx context.Context, cluster string) (migration.RingRoles, error) {
		actual, err := db.ReadRing(ctx, cluster)
		if err != nil {
			return migration.RingRoles{}, fmt.Errorf("read the roles: %w", err)
		}
		steps, err := db.ReplicationPlan(ctx, cluster)
		if err != nil {
			return migration.RingRoles{}, fmt.Errorf("read the replication of system_auth: %w", err)
		}

		connection, err := db.Connection(ctx, cluster)
		if err != nil {
			return migration.RingRoles{}, fmt.Errorf("read the connection: %w", err)
		}

		// An earlier release gave CSM's role no right to replicate. That asks for a superuser only once a data centre is coming.
		needsGrant := connection.Status.Replication.Joining && !actual.MayReplicate()
		found := migration.RingRoles{Names: slices.Sorted(maps.Keys(actual.Roles)), Replicated: len(steps) == 0 && !needsGrant,
			DefaultRoleActive: actual.Roles[tlschange.DefaultRole].Login || actual.Roles[tlschange.DefaultRole].Superuser}
		for _, name := range found.Names {
			if name != tlschange.DefaultRole && actual.Roles[name].Login && actual.IsSuperuser(name) {
				found.Superusers = append(found.Superusers, name)
			}
		}
		return found, nil
	}
}
