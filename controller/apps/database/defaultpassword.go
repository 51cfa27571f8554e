package database

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var defaultPasswordSet = health.Define(health.Kind{Type: "default-password-set", Scope: health.Cluster, Severity: health.Error,
	Advice: true, Check: health.CheckCassandra, Doc: "The role cassandra has its default password, in a cluster that CSM has not secured."})

// hasUnwatchedDefaultPassword leaves out the clusters whose agents try the password, and those that a migration is changing.
func (s *Service) hasUnwatchedDefaultPassword(ctx context.Context, cluster string, actual *roles.Ring) (bool, error) {
	r := actual.Roles[nodeconfig.DefaultRole]
	if has := systemauth.HasDefaultPassword(systemauth.Role{Login: r.Login, PasswordHash: r.PasswordHash}); has == nil || !*has {
		return false, nil
	}

	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		declared, err := protection.Read(ctx, q, cluster)
		if err != nil || declared.Requires(nodeconfig.NoDefaultPassword) {
			return false, err
		}

		migrating, err := state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM ring_migrations WHERE cluster = ? AND end_ms = 0`,
			cluster).Scan(new(int)))
		return !migrating, err
	})
}

// defaultPasswordConditions is apart from Conditions, which decides the exit code of `csm db check`.
func (c Connection) defaultPasswordConditions() []health.Condition {
	if !c.Status.DefaultPassword {
		return nil
	}
	return []health.Condition{defaultPasswordSet.On(Name(c.Cluster), "the role cassandra still has its default password").
		Fix("change it with ALTER ROLE, or retire the role with {}", "csm cluster secure "+resource.Last(c.Cluster)).Via(health.SecureCluster)}
}
