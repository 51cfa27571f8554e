package removal_test

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

func TestNoNodeHasEndedBeforeTheUpgradeIsFinalized(t *testing.T) {
	log := statetest.Released(t, registry.Module())

	ends, err := state.Read(t.Context(), log.Store, func(ctx context.Context, q state.Querier) ([]removal.End, error) {
		return removal.Ends(ctx, q, "tenants", log.Clock.Now())
	})
	if err != nil || len(ends) > 0 {
		t.Errorf("got the ends %v and %v, want neither", ends, err)
	}
}
