package database

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// loginPrecision keeps all nodes from recording the logins of one role. With the four minutes of an agent, it makes usePrecision.
const loginPrecision = time.Minute

// RecordLogins takes the logins in a node's audit log, which also has the sessions that are too short for a survey.
func RecordLogins(ctx context.Context, env feature.Env, cluster string, logins []*agentv1.SecurityEvent) error {
	if !env.Store.InForce(state.Release13) {
		return nil
	}

	command := &clusterv1.ReportDatabase{Cluster: cluster}
	for _, l := range logins {
		at := l.FirstTime.AsTime()
		isNews, err := state.Read(ctx, env.Store, func(ctx context.Context, q state.Querier) (bool, error) {
			return state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM databases WHERE cluster = ?1 AND NOT EXISTS (SELECT 1 FROM database_uses
				WHERE cluster = ?1 AND role = ?2 AND last_ms > ?3)`, cluster, l.Role, at.Add(-loginPrecision).UnixMilli()).Scan(new(int)))
		})
		if err != nil {
			return fmt.Errorf("read the last use of %.128q: %w", l.Role, err)
		}
		if isNews && roles.NameProblem(l.Role) == "" {
			command.Logins = append(command.Logins, &clusterv1.DatabaseLoginTime{Role: l.Role, TimeMs: at.UnixMilli()})
		}
	}
	if len(command.Logins) == 0 {
		return nil
	}

	_, err := env.Log.Propose(ctx, state.Proposal{ID: rand.Text(), Actor: systemActor, Tenant: resource.Segment(cluster, "tenants"), Command: command})
	return err
}
