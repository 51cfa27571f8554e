package fleetapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// forgetRoutes registers the routes that delete removed nodes and clusters from every list. Certificates, moves and audit
// entries stay.
func (s *api) forgetRoutes() {
	const base = "/v1/tenants/{tenant}/clusters/{cluster}"
	rest.Handle(s.API, huma.Operation{OperationID: "forgetNode", Method: http.MethodPost, Path: base + "/nodes/{node}:forget",
		Tags: []string{"nodes"}, DefaultStatus: http.StatusNoContent,
		Summary: "Remove a node from all lists after it was removed from the cluster"}, "node:forget",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body rest.ReasonBody
		}) (*struct{}, error) {
			return nil, s.Fleet.Forget(ctx, in.name(), in.Body.Reason, rest.Actor(ctx))
		})
	rest.Handle(s.API, huma.Operation{OperationID: "forgetCluster", Method: http.MethodPost, Path: base + ":forget",
		Tags: []string{"clusters"}, DefaultStatus: http.StatusNoContent,
		Summary: "Remove a cluster without nodes from all lists"}, "cluster:forget",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
			Body rest.ReasonBody
		}) (*struct{}, error) {
			return nil, s.Fleet.Forget(ctx, in.Name(), in.Body.Reason, rest.Actor(ctx))
		})
}
