package registry

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/restoredrift"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// StalledStores returns the stores of a cluster that get no next certificate because of the CA of their CQL port. It maps each
// full name to a sentence with the cause and the remedy.
func StalledStores(ctx context.Context, q state.Querier, cluster string) (map[string]string, error) {
	stalled := map[string]string{}

	blocked, err := orders.ReadBlocked(ctx, q, cluster)
	if err != nil {
		return nil, fmt.Errorf("find the nodes of %s that cannot order: %w", cluster, err)
	}
	for _, b := range blocked {
		problem, remedy := b.Explain()
		stalled[resource.Store(b.Node, b.Store)] = problem + "; " + remedy
	}

	changed, restore, err := restoredrift.ChangedStores(ctx, q, cluster)
	if err != nil {
		return nil, fmt.Errorf("compare %s with the restored backup: %w", cluster, err)
	}
	for _, s := range changed {
		isForgotten, err := s.HasForgottenCA(ctx, q, restore.Index)
		if err != nil {
			return nil, fmt.Errorf("compare the CA of %s: %w", s.Node, err)
		}
		if isForgotten {
			stalled[resource.Store(s.Node, s.Store)] = "the cluster named its CA only after the restored backup; " + restoredrift.ForgottenCARemedy(cluster)
		}
	}
	return stalled, nil
}

// markStalled adds StalledStores to the stores of a node.
func (r *nodeLoader) markStalled(ctx context.Context, n *Node) (err error) {
	if r.stalled[n.Cluster] == nil {
		if r.stalled[n.Cluster], err = StalledStores(ctx, r.q, n.Cluster); err != nil {
			return err
		}
	}

	for i, s := range n.Stores {
		n.Stores[i].stalled = r.stalled[n.Cluster][s.Name]
	}
	return nil
}
