package tenantapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Tenant owns CAs, keys, templates, policies and clusters.
type Tenant struct {
	Name        string         `json:"name" example:"tenants/acme"`
	ETag        string         `json:"etag"`
	Revision    uint64         `json:"revision"`
	CreateTime  time.Time      `json:"createTime,omitzero"`
	DisplayName string         `json:"displayName,omitempty" example:"ACME payments"`
	State       string         `json:"state" enum:"active,frozen,suspended" doc:"a suspension hides a freeze; see frozen"`
	Clusters    int            `json:"clusters" doc:"the same as usage.clusters; 0 if usage is missing"`
	Regions     []string       `json:"regions,omitempty" doc:"regions that the tenant is bound to"`
	Frozen      *freeze.Freeze `json:"frozen,omitempty"`
	Suspended   *Suspension    `json:"suspended,omitempty"`
	Quota       tenant.Quota   `json:"quota" doc:"a missing field means no limit"`
	Usage       *tenant.Usage  `json:"usage,omitempty" doc:"missing for a caller with a role in only a part of the tenant"`
}

// Suspension says why a tenant is suspended.
type Suspension struct {
	Actor  string    `json:"actor"`
	Reason string    `json:"reason" example:"invoice unpaid"`
	Since  time.Time `json:"since"`
}

var tags = []string{"tenants"}

const one = "/v1/tenants/{tenant}"

func (s *api) reads() {
	s.Kind("tenants", func(ctx context.Context, name string) (any, error) { return s.get(ctx, resource.Last(name)) })
	rest.Handle(s.API, rest.Filtered(s.Watchable(huma.Operation{OperationID: "listTenants", Method: http.MethodGet,
		Path: "/v1/tenants", Tags: tags, Summary: "List the tenants in which the caller has a role"})), "tenant:list", s.list)
	rest.Handle(s.API, huma.Operation{OperationID: "getTenant", Method: http.MethodGet, Path: one, Tags: tags,
		Summary: "Get a tenant with its quota and usage"}, "tenant:get",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Read
		}) (*rest.One[Tenant], error) {
			return s.one(ctx, in.Tenant)
		})
}

func (s *api) list(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Tenant], error) {
	if err := rest.PlainList(in.List, "tenants"); err != nil {
		return nil, err
	}
	reach, err := rest.ReachOf(ctx, "tenant:list")
	if err != nil {
		return nil, err
	}
	return rest.Paged(ctx, s.API, in.List, func(t Tenant) Tenant { return t }, func(token string) ([]Tenant, string, error) {
		all, err := s.tenants.List(ctx)
		if err != nil {
			return nil, "", err
		}
		all = slices.DeleteFunc(all, func(t tenant.Tenant) bool { return t.State == tenant.Deleted || !reach.Touches(t.Name()) })
		page, next := rest.SlicePage(all, tenant.Tenant.Name, in.Size(), token)
		out := make([]Tenant, len(page))
		for i, t := range page {
			if !reach.Covers(t.Name()) { // a role in one cluster does not reveal the rest of the tenant
				out[i] = Tenant{Name: t.Name(), DisplayName: t.DisplayName, State: string(t.State)}
			} else if out[i], err = s.describe(ctx, t); err != nil {
				return nil, "", err
			}
		}
		return out, next, nil
	})
}

func (s *api) one(ctx context.Context, id string) (*rest.One[Tenant], error) {
	t, err := s.get(ctx, id)
	return &rest.One[Tenant]{ETag: t.ETag, Body: t}, err
}

func (s *api) get(ctx context.Context, id string) (Tenant, error) {
	t, err := s.live(ctx, id)
	if err != nil {
		return Tenant{}, err
	}
	return s.describe(ctx, t)
}

func (s *api) describe(ctx context.Context, t tenant.Tenant) (out Tenant, err error) {
	out = Tenant{Name: t.Name(), Revision: t.Revision, CreateTime: t.CreateTime, DisplayName: t.DisplayName,
		State: string(t.State), Quota: t.Quota}
	usage, err := s.tenants.Usage(ctx, t.ID)
	if err != nil {
		return out, err
	}
	out.Regions, err = state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return keyring.RegionsOf(ctx, q, t.ID)
	})
	if err != nil {
		return out, err
	}
	if out.Frozen, err = s.Fleet.FreezeOn(ctx, t.Name()); err != nil {
		return out, err
	}
	out.Usage, out.Clusters, out.ETag = &usage, int(usage.Clusters), fleetapi.FrozenETag(t.Revision, out.Frozen)
	if t.State == tenant.Suspended {
		out.Suspended = &Suspension{Actor: t.Actor, Reason: t.Reason, Since: t.Since}
	} else if out.Frozen != nil {
		out.State = "frozen"
	}
	return out, nil
}
