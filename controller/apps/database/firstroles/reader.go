package firstroles

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Reader returns the function by which a migration reads the present roles, with CSM's own login.
func Reader(db *database.Service) securing.RoleReader {
	return func(ctx context.Context, cluster string) (securing.RingRoles, error) {
		actual, err := db.ReadRing(ctx, cluster)
		if err != nil {
			return securing.RingRoles{}, fmt.Errorf("read the roles: %w", err)
		}
		steps, err := db.ReplicationPlan(ctx, cluster)
		if err != nil {
			return securing.RingRoles{}, fmt.Errorf("read the replication of system_auth: %w", err)
		}

		connection, err := db.Connection(ctx, cluster)
		if err != nil {
			return securing.RingRoles{}, fmt.Errorf("read the connection: %w", err)
		}

		lacks, err := db.Lacks(ctx, cluster, actual)
		if err != nil {
			return securing.RingRoles{}, err
		}
		isOfCSM, err := rolesOfCSM(ctx, db, connection)
		if err != nil {
			return securing.RingRoles{}, err
		}

		// CSM's role may lack the right to replicate. That asks for a superuser only once a data centre is coming.
		needsGrant := connection.Status.Replication.Joining && !actual.MayReplicate()
		found := securing.RingRoles{Names: slices.Sorted(maps.Keys(actual.Roles)), Replicated: len(steps) == 0 && !needsGrant,
			DefaultRoleActive: actual.Roles[nodeconfig.DefaultRole].Login || actual.Roles[nodeconfig.DefaultRole].Superuser}
		found.Keyspaces = actual.ApplicationKeyspaces()
		found.HasOwnSuperuser, found.LacksOwnSuperuser, found.LacksChosenAccess = actual.HasSuperuser, lacks.Superuser, lacks.ChosenAccess

		for _, name := range found.Names {
			if r := actual.Roles[name]; r.PasswordHash != "" && !isOfCSM[name] && name != nodeconfig.DefaultRole {
				found.Logins = append(found.Logins, name)
			}
		}
		found.Superusers = slices.DeleteFunc(superusersOf(actual), func(name string) bool { return isOfCSM[name] || name == nodeconfig.DefaultRole })
		return found, nil
	}
}

// rolesOfCSM returns CSM's own roles, and those whose passwords it has made.
func rolesOfCSM(ctx context.Context, db *database.Service, c database.Connection) (map[string]bool, error) {
	recorded, err := db.Roles(ctx, c.Cluster)
	if err != nil {
		return nil, fmt.Errorf("read the declared roles: %w", err)
	}

	all := map[string]bool{c.Role: true, roles.AgentRole(c.Role): true, roles.SuperuserRole(c.Role): true}
	for _, r := range recorded {
		all[r.Name] = r.State != database.Ended && r.PasswordHash() != ""
	}
	return all, nil
}

// superusersOf returns the superusers that can log in, sorted.
func superusersOf(actual *roles.Ring) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(actual.Roles)), func(name string) bool {
		return !actual.Roles[name].Login || !actual.IsSuperuser(name)
	})
}
