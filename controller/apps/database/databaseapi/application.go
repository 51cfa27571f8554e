package databaseapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// ApplicationAccess is what the bundles of an application may use.
type ApplicationAccess struct {
	Clusters []database.ClusterAccess `json:"clusters" doc:"those in which CSM owns the role with the application's name"`
}

// Keyspaces lists the keyspaces of a ring.
type Keyspaces struct {
	Names []string `json:"names" doc:"without Cassandra's own"`
}

type accessRequest struct {
	rest.TenantPath
	Application string `path:"application" maxLength:"63" example:"orders"`
	rest.Read
}

func (s api) applicationRoutes() {
	op := huma.Operation{OperationID: "getApplicationAccess", Method: http.MethodGet, Tags: []string{"database roles"},
		Path: "/v1/tenants/{tenant}/applications/{application}/access", Summary: "Get the grants of an application's database roles"}
	rest.Handle(s.API, op, "application:get", func(ctx context.Context, in *accessRequest) (*rest.Body[ApplicationAccess], error) {
		clusters, err := s.db.AccessOf(ctx, in.Tenant, in.Application)
		return &rest.Body[ApplicationAccess]{Body: ApplicationAccess{clusters}}, err
	})

	op = operation("getKeyspaces", http.MethodGet, "/keyspaces", "Read from a ring the keyspaces that roles can be granted")
	rest.Handle(s.API, op, "database:get", func(ctx context.Context, in *getRequest) (*rest.Body[Keyspaces], error) {
		rest.RequestOf(ctx).Leave() // the ring may be slow to answer
		names, err := s.db.Keyspaces(ctx, in.Name())
		return &rest.Body[Keyspaces]{Body: Keyspaces{names}}, err
	})
}
