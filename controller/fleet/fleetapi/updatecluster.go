package fleetapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// ClusterChange changes a cluster. A field that is left out keeps its value. A rotation changes the authority.
type ClusterChange struct {
	CassandraName *string `json:"cassandraName,omitempty" maxLength:"256" example:"Prod EU" doc:"cluster_name of cassandra.yaml"`
	Region        *string `json:"region,omitempty" maxLength:"63" example:"eu" doc:"prefer issuers of this region; empty for none"`
}

func (s *api) updateCluster(tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "updateCluster", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}:update", Tags: tags, Summary: "Change the Cassandra name or the region of a cluster"},
		"cluster:update",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
			Body ClusterChange
		}) (*rest.One[Cluster], error) {
			if err := s.Fleet.UpdateCluster(ctx, in.Name(), in.Body.CassandraName, in.Body.Region, rest.Actor(ctx)); err != nil {
				return nil, err
			}
			return s.oneCluster(ctx, in.Name())
		})
}
