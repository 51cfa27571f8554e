package registry

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Condition is a current fact about a cluster or node that an operator should know.
type Condition = health.Condition

// readConditions returns the conditions of a cluster or node that arise from freezes, removals and copied identities.
func readConditions(ctx context.Context, q state.Querier, name string, z *freeze.Freeze, now time.Time) ([]Condition, error) {
	var out []Condition
	if z != nil {
		e, err := freeze.ExpiringUnder(ctx, q, name, *z, now)
		if err != nil {
			return nil, err
		}
		if c := e.Condition(name, *z, now); c != nil {
			out = append(out, *c)
		}
	}
	gone, err := removal.List(ctx, q, name)
	for _, r := range gone {
		out = append(out, r.Condition())
	}
	if err != nil || fleetdb.ScopeKind(name) != "node" {
		return out, err
	}
	twice, err := copyCondition(ctx, q, name)
	if twice != nil {
		out = append(out, *twice)
	}
	return out, err
}
