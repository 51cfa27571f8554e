package archiveapi

import (
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// LegalHold stops all deletion from a tenant's archive. A hold of the system covers all tenants.
type LegalHold struct {
	Name       string    `json:"name" example:"tenants/acme/legalHolds/case-2027-14"`
	ETag       string    `json:"etag" example:"\"1850\""`
	Revision   uint64    `json:"revision" example:"1850"`
	Actor      string    `json:"actor" example:"user:ada" doc:"who placed it"`
	Reason     string    `json:"reason" example:"preservation notice of 12 January"`
	CreateTime time.Time `json:"createTime"`
}

func holdOf(h archive.Hold) LegalHold {
	return LegalHold{Name: h.Name(), ETag: rest.Etag(h.Revision), Revision: h.Revision, Actor: h.Actor, Reason: h.Reason,
		CreateTime: h.CreateTime}
}

// NewLegalHold is a request to place a hold.
type NewLegalHold struct {
	ID     string `json:"id" maxLength:"63" example:"case-2027-14"`
	Reason string `json:"reason" maxLength:"1024" example:"preservation notice of 12 January"`
}

// HoldRelease is a request to release a hold.
type HoldRelease struct {
	Reason string `json:"reason" maxLength:"1024" example:"the case is closed"`
}

type (
	systemList struct{ rest.List }
	tenantList struct {
		rest.TenantPath
		rest.List
	}
	systemPlace struct {
		rest.Created
		Body NewLegalHold
	}
	tenantPlace struct {
		rest.TenantPath
		rest.Created
		Body NewLegalHold
	}
	systemHoldRead struct {
		Hold string `path:"hold" maxLength:"63" example:"case-2027-14"`
		rest.Read
	}
	tenantHoldRead struct {
		rest.TenantPath
		Hold string `path:"hold" maxLength:"63" example:"case-2027-14"`
		rest.Read
	}
	systemRelease struct {
		Hold string `path:"hold" maxLength:"63" example:"case-2027-14"`
		rest.Created
		Body HoldRelease
	}
	tenantRelease struct {
		rest.TenantPath
		Hold string `path:"hold" maxLength:"63" example:"case-2027-14"`
		rest.Created
		Body HoldRelease
	}
)

const (
	systemHolds = "/v1/system/legalHolds"
	tenantHolds = "/v1/tenants/{tenant}/legalHolds"
)

func (s api) holdRoutes() {
	s.Kind("legalHolds", func(ctx context.Context, name string) (any, error) {
		h, err := s.archive.Hold(ctx, resource.Segment(name, "tenants"), resource.Last(name))
		return holdOf(h), err
	})
	op := s.Watchable(operation("listSystemLegalHolds", http.MethodGet, systemHolds, "List the legal holds of the system"))
	rest.Handle(s.API, op, "legalHold:list", func(ctx context.Context, in *systemList) (*rest.PageOutput[LegalHold], error) {
		return s.listHolds(ctx, "", in.List)
	})
	op = s.Watchable(rest.Filtered(operation("listLegalHolds", http.MethodGet, tenantHolds, "List the legal holds of a tenant")))
	rest.Handle(s.API, op, "legalHold:list", func(ctx context.Context, in *tenantList) (*rest.PageOutput[LegalHold], error) {
		return s.listHolds(ctx, in.Tenant, in.List)
	})
	op = operation("getSystemLegalHold", http.MethodGet, systemHolds+"/{hold}", "Get a legal hold of the system")
	rest.Handle(s.API, op, "legalHold:list", func(ctx context.Context, in *systemHoldRead) (*rest.One[LegalHold], error) {
		return s.oneHold(ctx, "", in.Hold)
	})
	op = operation("getLegalHold", http.MethodGet, tenantHolds+"/{hold}", "Get a legal hold of a tenant")
	rest.Handle(s.API, op, "legalHold:list", func(ctx context.Context, in *tenantHoldRead) (*rest.One[LegalHold], error) {
		return s.oneHold(ctx, in.Tenant, in.Hold)
	})
	op = operation("placeSystemLegalHold", http.MethodPost, systemHolds, "Place a legal hold on the system and all tenants")
	op.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, op, "legalHold:place", func(ctx context.Context, in *systemPlace) (*rest.One[LegalHold], error) {
		return s.place(ctx, "", in.Body)
	})
	op = operation("placeLegalHold", http.MethodPost, tenantHolds, "Place a legal hold on a tenant")
	op.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, op, "legalHold:place", func(ctx context.Context, in *tenantPlace) (*rest.One[LegalHold], error) {
		if err := s.checkTenant(ctx, in.Tenant); err != nil {
			return nil, err
		}
		return s.place(ctx, in.Tenant, in.Body)
	})
	op = operation("releaseSystemLegalHold", http.MethodPost, systemHolds+"/{hold}:release", "Release a legal hold of the system")
	rest.Handle(s.API, op, "legalHold:release", func(ctx context.Context, in *systemRelease) (*struct{}, error) {
		return nil, s.release(ctx, "", in.Hold, in.Body.Reason)
	})
	op = operation("releaseLegalHold", http.MethodPost, tenantHolds+"/{hold}:release", "Release a legal hold of a tenant")
	rest.Handle(s.API, op, "legalHold:release", func(ctx context.Context, in *tenantRelease) (*struct{}, error) {
		return nil, s.release(ctx, in.Tenant, in.Hold, in.Body.Reason)
	})
	effects := []string{"unless another hold remains, records whose retention period has ended are deleted within the hour"}
	s.Dangerous(rest.Danger{Grave: true, Effects: effects}, "releaseSystemLegalHold")
	s.Dangerous(rest.Danger{Grave: true, Effects: effects, Action: plan.ChangePolicy}, "releaseLegalHold")
}

func (s api) listHolds(ctx context.Context, tenant string, l rest.List) (*rest.PageOutput[LegalHold], error) {
	if err := rest.PlainList(l, "legal holds"); err != nil {
		return nil, err
	}
	all, err := s.archive.Holds(ctx, tenant)
	return rest.Listed(ctx, s.API, l, all, err, holdOf, archive.Hold.Name)
}

func (s api) place(ctx context.Context, tenant string, body NewLegalHold) (*rest.One[LegalHold], error) {
	cmd := &clusterv1.PlaceLegalHold{Tenant: tenant, Id: body.ID}
	if _, err := s.env.Log.Propose(ctx,
		state.Proposal{Command: cmd, Actor: rest.Actor(ctx), Tenant: tenant, Reason: body.Reason}); err != nil {
		return nil, err
	}
	return s.oneHold(ctx, tenant, body.ID)
}

func (s api) oneHold(ctx context.Context, tenant, id string) (*rest.One[LegalHold], error) {
	h, err := s.archive.Hold(ctx, tenant, id)
	return &rest.One[LegalHold]{ETag: rest.Etag(h.Revision), Body: holdOf(h)}, err
}

func (s api) release(ctx context.Context, tenant, id, reason string) error {
	cmd := &clusterv1.ReleaseLegalHold{Tenant: tenant, Id: id}
	_, err := s.env.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: rest.Actor(ctx), Tenant: tenant, Reason: reason})
	return err
}
