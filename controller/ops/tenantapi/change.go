package tenantapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// NewTenant is the request to create a tenant.
type NewTenant struct {
	ID          string       `json:"id" maxLength:"63" example:"acme" doc:"last segment of the tenant's name"`
	DisplayName string       `json:"displayName,omitempty" maxLength:"200" example:"ACME payments"`
	Quota       tenant.Quota `json:"quota,omitzero" required:"false"`
	Regions     []string     `json:"regions,omitempty" maxItems:"16" doc:"bind the tenant to these regions; default: none"`
}

// TenantChange changes a tenant. A field that is left out keeps its value.
type TenantChange struct {
	DisplayName *string `json:"displayName,omitempty" maxLength:"200" example:"ACME payments"`
}

// TenantReason is the body of a request that changes a tenant's state.
type TenantReason struct {
	Reason string `json:"reason" minLength:"1" maxLength:"1024" example:"contract ended" doc:"the tenant's users see it"`
}

type stateChange struct {
	rest.TenantPath
	rest.Created
	Body TenantReason
}

func post(id, verb, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: http.MethodPost, Path: one + ":" + verb, Tags: tags, Summary: summary}
}

func (s *api) changes() {
	rest.Handle(s.API, huma.Operation{OperationID: "createTenant", Method: http.MethodPost, Path: "/v1/tenants", Tags: tags,
		DefaultStatus: http.StatusCreated, Summary: "Create a tenant"}, "tenant:create", s.create)
	rest.Handle(s.API, post("updateTenant", "update", "Change the display name of a tenant"), "tenant:update", s.update)
	rest.Handle(s.API, post("setTenantQuota", "setQuota", "Replace the quota and rate limit of a tenant"), "tenant:setQuota", s.setQuota)
	s.stateVerb("suspend", tenant.Suspended, "Suspend a tenant: refuse its changes and application certificates; its nodes still renew")
	s.stateVerb("resume", tenant.Active, "End the suspension of a tenant")
	del := post("deleteTenant", "delete", "Delete a suspended tenant without clusters, and destroy its keys; this cannot be undone")
	rest.Handle(s.API, del, "tenant:delete", s.delete)

	s.freezeVerb("freeze", "Stop all changes on the nodes of a tenant", func(ctx context.Context, name string, w rest.Why) error {
		return s.Fleet.Freeze(ctx, name, w.Reason, w.Until, rest.Actor(ctx))
	})
	s.freezeVerb("unfreeze", "Lift the freeze of a tenant; other freezes above and below it stay",
		func(ctx context.Context, name string, w rest.Why) error {
			return s.Fleet.Unfreeze(ctx, name, w.Reason, rest.Actor(ctx))
		})
}

func (s *api) create(ctx context.Context, in *struct {
	rest.Created
	Body NewTenant
}) (*rest.One[Tenant], error) {
	b := in.Body
	err := s.tenants.Create(ctx, b.ID, b.DisplayName, b.Quota, rest.Actor(ctx), b.Regions...)
	if errors.Is(err, state.ErrTried) {
		planned := Tenant{Name: resource.Tenant(b.ID), DisplayName: b.DisplayName, State: string(tenant.Active), Quota: b.Quota,
			Regions: b.Regions}
		return &rest.One[Tenant]{Body: planned}, nil
	}
	if err != nil {
		return nil, err
	}
	return s.one(ctx, b.ID)
}

func (s *api) update(ctx context.Context, in *struct {
	rest.TenantPath
	rest.Created
	Body TenantChange
}) (*rest.One[Tenant], error) {
	if err := s.tenants.Update(ctx, in.Tenant, in.Body.DisplayName, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.one(ctx, in.Tenant)
}

func (s *api) setQuota(ctx context.Context, in *struct {
	rest.TenantPath
	rest.Created
	Body tenant.Quota
}) (*rest.One[Tenant], error) {
	if err := rest.Authorize(ctx, "tenant:setQuota", rest.SystemScope); err != nil {
		return nil, err
	}
	if err := rest.Effect(s.tenants.SetQuota(ctx, in.Tenant, in.Body, rest.Actor(ctx))); err != nil {
		return nil, err
	}
	return s.one(ctx, in.Tenant)
}

func (s *api) stateVerb(verb string, to tenant.State, summary string) {
	rest.Handle(s.API, post(verb+"Tenant", verb, summary), "tenant:"+verb,
		func(ctx context.Context, in *stateChange) (*rest.One[Tenant], error) {
			if err := rest.Effect(s.setState(ctx, in, verb, to)); err != nil {
				return nil, err
			}
			return s.one(ctx, in.Tenant)
		})
}

// setState needs the permission on the system, so that a tenant's own administrator cannot end a suspension.
func (s *api) setState(ctx context.Context, in *stateChange, verb string, to tenant.State) error {
	if err := rest.Authorize(ctx, "tenant:"+verb, rest.SystemScope); err != nil {
		return err
	}
	return s.tenants.SetState(ctx, in.Tenant, to, in.Body.Reason, rest.Actor(ctx))
}

func (s *api) delete(ctx context.Context, in *stateChange) (*struct{}, error) {
	if err := s.setState(ctx, in, "delete", tenant.Deleted); err != nil {
		return nil, err
	}
	if err := s.shred(ctx, in.Tenant, rest.Actor(ctx), in.Body.Reason); err != nil {
		return nil, fault.Wrap(err, fault.Unknown, "not-shredded", "tenant %s is deleted, but its keys are not destroyed yet", in.Tenant).
			Do("the leader retries every five minutes; `csm key list` shows the result")
	}
	return nil, nil
}

// shred destroys the tenant's data encryption keys, if it still has any.
func (s *api) shred(ctx context.Context, id, actor, reason string) error {
	if found, err := s.Keyring.Shreddable(ctx, id); err != nil || !found {
		return err
	}
	return s.Keyring.Shred(ctx, id, actor, reason)
}

// shredDeleted finishes deletions that were interrupted between their two steps.
func (s *api) shredDeleted(ctx context.Context) error {
	all, err := s.tenants.List(ctx)
	for _, t := range all {
		if t.State == tenant.Deleted {
			err = errors.Join(err, s.shred(ctx, t.ID, "system", t.Reason))
		}
	}
	return err
}

func (s *api) freezeVerb(verb, summary string, do func(ctx context.Context, name string, w rest.Why) error) {
	rest.Handle(s.API, post(verb+"Tenant", verb, summary), "tenant:"+verb,
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body rest.Why
		}) (*rest.One[Tenant], error) {
			if err := rest.Effect(do(ctx, resource.Tenant(in.Tenant), in.Body)); err != nil {
				return nil, err
			}
			return s.one(ctx, in.Tenant)
		})
}
