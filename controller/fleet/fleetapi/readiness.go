package fleetapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
)

// Readiness is the readiness report of a cluster, before or after CSM starts to manage it.
type Readiness struct {
	Name string `json:"name"`
	readiness.Report
}

func (s *api) readiness() {
	rest.Handle(s.API, huma.Operation{OperationID: "checkClusterReadiness", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}:checkReadiness", Tags: []string{"clusters"},
		Summary:     "Report what prevents CSM from managing each node, and existing problems",
		Description: "Uses what the agents found. A blocker is something that would break or that CSM cannot manage. Nothing is changed."},
		"cluster:checkReadiness",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Read
		}) (*rest.Body[Readiness], error) {
			r, err := s.Readiness.Cluster(ctx, in.Name(), s.Clock.Now().UTC())
			return &rest.Body[Readiness]{Body: Readiness{Name: in.Name(), Report: r}}, err
		})
}
