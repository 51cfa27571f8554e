package fleetapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Tenant is an owner of clusters.
type Tenant struct {
	fleet.Tenant
	ETag  string `json:"etag"`
	State string `json:"state" enum:"active,frozen"`
}

func tenantOf(t fleet.Tenant) Tenant {
	return Tenant{Tenant: t, ETag: frozenETag(0, t.Frozen), State: frozenState(t.Frozen)}
}

func (s *api) tenants() {
	s.Exists = s.allExist
	s.Kind("tenants", func(ctx context.Context, name string) (any, error) {
		t, err := s.Fleet.GetTenant(ctx, name)
		return tenantOf(t), err
	})
	rest.Handle(s.API, huma.Operation{OperationID: "getTenant", Method: http.MethodGet, Path: "/v1/tenants/{tenant}", Tags: []string{"tenants"}, Summary: "Get a tenant"}, "tenant:get",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Read
		}) (*rest.One[Tenant], error) {
			return s.oneTenant(ctx, resource.Tenant(in.Tenant))
		})
	s.tenantVerb("freezeTenant", "freeze", "Stop all changes on the nodes of a tenant", func(ctx context.Context, name string, w rest.Why) error {
		return s.Fleet.Freeze(ctx, name, w.Reason, w.Until, rest.Actor(ctx))
	})
	s.tenantVerb("unfreezeTenant", "unfreeze", "Lift the freeze of a tenant; other freezes above and below it stay", func(ctx context.Context, name string, w rest.Why) error {
		return s.Fleet.Unfreeze(ctx, name, w.Reason, rest.Actor(ctx))
	})
}

func (s *api) tenantVerb(id, verb, summary string, do func(ctx context.Context, name string, w rest.Why) error) {
	rest.Handle(s.API, huma.Operation{OperationID: id, Method: http.MethodPost, Path: "/v1/tenants/{tenant}:" + verb, Tags: []string{"tenants"}, Summary: summary}, "tenant:"+verb,
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body rest.Why
		}) (*rest.One[Tenant], error) {
			name := resource.Tenant(in.Tenant)
			if err := rest.Effect(do(ctx, name, in.Body)); err != nil {
				return nil, err
			}
			return s.oneTenant(ctx, name)
		})
}

func (s *api) oneTenant(ctx context.Context, name string) (*rest.One[Tenant], error) {
	t, err := s.Fleet.GetTenant(ctx, name)
	out := tenantOf(t)
	return &rest.One[Tenant]{ETag: out.ETag, Body: out}, err
}
