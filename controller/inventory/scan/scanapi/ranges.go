package scanapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ScanRange is a range of addresses that a tenant may scan.
type ScanRange struct {
	Name       string    `json:"name" example:"tenants/default/scanRanges/10.2.0.0_16"`
	Range      string    `json:"range" example:"10.2.0.0/16"`
	MaxRate    int       `json:"maxRate" example:"100" doc:"connections per second, for all of the tenant's scans on one controller"`
	Actor      string    `json:"actor" example:"user:ada" doc:"who allowed it"`
	UpdateTime time.Time `json:"updateTime"`
}

// ScanRangeKey names an allowed range.
type ScanRangeKey struct {
	Tenant string `json:"tenant" maxLength:"63" example:"default"`
	Range  string `json:"range" maxLength:"64" example:"10.2.0.0/16"`
}

// NewScanRange is a request to allow a range.
type NewScanRange struct {
	ScanRangeKey
	MaxRate uint32 `json:"maxRate,omitempty" maximum:"1000000" example:"100" doc:"connections per second; default 100"`
}

type (
	allowRequest struct {
		rest.Created
		Body NewScanRange
	}
	disallowRequest struct {
		rest.Created
		Body ScanRangeKey
	}
)

const defaultMaxRate = 100

// The changes are under system/, so that a tenant's own administrator cannot make them.
func (s api) rangeRoutes() {
	op := rest.Filtered(get("listScanRanges", "/v1/tenants/{tenant}/scanRanges", "List the ranges that a tenant may scan"))
	rest.Handle(s.API, op, "scanRange:list", func(ctx context.Context, in *tenantList) (*rest.PageOutput[ScanRange], error) {
		if err := rest.PlainList(in.List, "ranges"); err != nil {
			return nil, err
		}
		all, err := scan.ReadRanges(ctx, s.scanner.Store, in.Tenant)
		return rest.Listed(ctx, s.API, in.List, all, err, func(r scan.Range) ScanRange {
			return ScanRange{r.Name(), r.Prefix.String(), r.MaxRate, r.Actor, r.UpdateTime}
		}, scan.Range.Name)
	})
	op = operation("allowScanRange", http.MethodPost, "/v1/system/scanRanges:allow", "Allow a tenant to scan a range")
	rest.Handle(s.API, op, "scanRange:allow", func(ctx context.Context, in *allowRequest) (*struct{}, error) {
		prefix, err := egress.ParseNetwork(in.Body.Range)
		if err := cmp.Or(err, resource.CheckID("tenant", in.Body.Tenant)); err != nil {
			return nil, err
		}
		if err := s.Lookup(ctx, resource.Tenant(in.Body.Tenant)); err != nil {
			return nil, err
		}
		_, err = s.scanner.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: in.Body.Tenant,
			Command: &clusterv1.AllowScanRange{Tenant: in.Body.Tenant, Prefix: prefix.String(),
				MaxRate: cmp.Or(in.Body.MaxRate, defaultMaxRate)}})
		return nil, err
	})
	op = operation("disallowScanRange", http.MethodPost, "/v1/system/scanRanges:disallow", "Remove an allowed range")
	rest.Handle(s.API, op, "scanRange:disallow", func(ctx context.Context, in *disallowRequest) (*struct{}, error) {
		prefix, err := egress.ParseNetwork(in.Body.Range)
		if err != nil {
			return nil, err
		}
		_, err = s.scanner.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: in.Body.Tenant,
			Command: &clusterv1.DisallowScanRange{Tenant: in.Body.Tenant, Prefix: prefix.String()}})
		return nil, err
	})
}
