package fleetapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// listClusters returns one page of the clusters that the caller may see.
func (s *api) listClusters(ctx context.Context, tenant string, l rest.List) (*rest.PageOutput[Cluster], error) {
	return rest.PagedWithin(ctx, s.API, l, resource.Cluster(tenant, "-"), clusterOf,
		func(c registry.Cluster) string { return c.Name },
		func(part, after string, size int) ([]registry.Cluster, bool, error) {
			if resource.Last(part) == "-" {
				all, next, err := s.Fleet.ListClusters(ctx, resource.Segment(part, "tenants"), registry.Page{Size: size, Token: after})
				return all, next != "", err
			}
			c, err := s.Fleet.GetCluster(ctx, part)
			if part <= after || fault.Is(err, fault.NotFound) {
				return nil, false, nil
			}
			return []registry.Cluster{c}, false, err
		})
}

// listNodes returns one page of the nodes that the caller may see. The tenant and the cluster may be "-".
func (s *api) listNodes(ctx context.Context, cluster string, l rest.List) (*rest.PageOutput[Node], error) {
	return rest.PagedWithin(ctx, s.API, l, cluster, nodeOf, func(n registry.Node) string { return n.Name },
		func(part, after string, size int) ([]registry.Node, bool, error) {
			all, next, err := s.Fleet.ListNodes(ctx, part, registry.Page{Size: size, Token: after})
			return all, next != "", err
		})
}

// requestInReach reports whether the caller may see a join request. A request belongs to the cluster that it asks to join.
func (s *api) requestInReach(ctx context.Context, reach rest.Reach, name string) bool {
	r, err := s.Joining.GetJoinRequest(ctx, name)
	return err == nil && reach.Covers(r.Cluster)
}
