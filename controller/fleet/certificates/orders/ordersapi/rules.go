package ordersapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/rehearsal"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// checkRules rehearses the certificate of CSM that the node needs beside the other CA's. That one has the same names, and
// without it the node could not install the answer.
func (s service) checkRules(ctx context.Context, name string) error {
	const store = "client"

	node, err := s.fleet.GetNode(ctx, name)
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	cluster, err := s.fleet.GetCluster(ctx, resource.Parent(name))
	if err != nil {
		return fmt.Errorf("read the cluster of %s: %w", name, err)
	}
	names, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (nodenames.Names, error) {
		return node.Names.WithShared(ctx, q, cluster.Name, store)
	})
	if err != nil {
		return fmt.Errorf("read the names of %s: %w", name, err)
	}

	renewal := rehearsal.Renewal{Node: name, UID: node.UID, Incarnation: node.Incarnation, Authority: cluster.Authority,
		Region: cluster.Region, Store: store, Names: names}
	request, err := renewal.Request(ctx, s.Authorities)
	if err != nil {
		return err
	}
	return s.issuance.CheckRules(ctx, request)
}
