package rollout

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// postponeSiblings lets a failed node begin again as a whole, if another CA signs for its CQL port. Its agent takes over no other
// store before the CQL store, and an open request would keep the node from getting its next turn.
func postponeSiblings(a *state.Apply, r *row, stores []storeRow) error {
	choice, err := orders.ReadChoice(a.Context(), a.Querier(), r.spec.Cluster)
	if err != nil || choice.Authority == "" {
		return err
	}

	hasFailed := map[string]bool{}
	for _, x := range stores {
		if x.state == storeFailed || x.state == storeBroken {
			hasFailed[x.node] = true
		}
	}

	for _, x := range stores {
		if x.state != storeOpen || !hasFailed[x.node] {
			continue
		}

		withdrawn, err := storeupdate.Withdraw(a, x.node, x.store, x.generation, x.before, x.named)
		if err == nil && withdrawn {
			err = setStore(a, r.name, x, storePending, "")
		}
		if err != nil {
			return err
		}
	}
	return nil
}
