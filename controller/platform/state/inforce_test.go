package state_test

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

func TestReadersAskWhatIsInForce(t *testing.T) {
	log := statetest.New(t, state.Module{Name: "m", Migrations: []state.Migration{{Number: 901, SQL: `CREATE TABLE m (a TEXT) STRICT`}}})
	err := log.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
		for number, want := range map[int]bool{901: true, 902: false} {
			if got, err := state.InForce(ctx, q, number); err != nil || got != want {
				t.Errorf("%d in force: %v, %v", number, got, err)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
