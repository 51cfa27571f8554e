package rotation

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Only readers use this file. It affects neither Apply nor the hash of a plan.

// The codes of a plan's reasons if another CA signs for the CQL ports.
const (
	cqlStoreShared = "cql-store-shared"
	cqlUnsigned    = "cql-unsigned"
)

// planSigners adds to a plan what follows from a CA outside CSM. It refuses a rotation to such a CA.
func planSigners(ctx context.Context, q state.Querier, p *RotationPlan, now time.Time) error {
	next, err := authority.InState(ctx, q, p.After)
	if err != nil {
		return err
	}
	if next.HasNoKey() {
		return authority.ErrNoKey(p.After)
	}

	a, err := orders.ReadAdoption(ctx, q, p.Cluster, now)
	if err != nil || a.Authority == "" {
		return err
	}

	ca := resource.Last(a.Authority)
	if len(a.Shared) > 0 {
		p.Blockers = append(p.Blockers, Reason{Code: cqlStoreShared,
			Cause: cause.Cause{Code: cause.StoreShared, Detail: a.SharedProblem(), Advice: orders.SplitRemedy}})
	}
	for _, node := range a.Unsigned {
		p.Holds = append(p.Holds, Reason{Code: cqlUnsigned, Node: shortName(node),
			Cause: cause.Cause{Code: cause.AwaitsSigner, Node: node, Name: ca}})
	}
	return nil
}
