package ringdb

import (
	"context"
	"slices"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
)

// RingOf reads one role, the controllers' role and those that it inherits, each by its key. Unlike Ring, it needs only the
// replicas of these roles. It leaves out identities, limits and resources.
func (c *Conn) RingOf(ctx context.Context, role string) (*roles.Ring, error) {
	s, err := c.Settings(ctx)
	if err != nil {
		return nil, err
	}
	r, names := c.newRing(s), []string{role, c.role}
	for i := 0; i < len(names); i++ {
		err := c.scanRoles(ctx, r, gocql.LocalQuorum, names[i])
		if LacksReplicas(err) {
			err = c.scanRoles(ctx, r, gocql.Quorum, names[i])
		}
		if err != nil {
			return nil, err
		}
		for _, parent := range r.Roles[names[i]].MemberOf {
			if i > 0 && !slices.Contains(names, parent) {
				names = append(names, parent)
			}
		}
	}
	return r, nil
}

// AuthReplication returns the replication options of system_auth.
func (c *Conn) AuthReplication(ctx context.Context) (options map[string]string, err error) {
	err = c.scan(ctx, gocql.One, `SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = 'system_auth'`, func() {}, &options)
	return options, err
}
