// Package inventoryapi serves the inventory and its expiry calendar over REST.
package inventoryapi

import (
	"cmp"
	"context"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	listPermission = "inventory:list"
	getPermission  = "inventory:get"
	monthLayout    = "2006-01"
)

type api struct {
	*rest.API
	store  state.Viewer
	bodies ledger.BodySource
}

// Feature returns the routes of the inventory.
func Feature(env feature.Env, bodies ledger.BodySource) feature.Feature {
	return feature.Feature{
		Permissions: rest.Permissions{listPermission: rest.Readers, getPermission: rest.Readers},
		Routes:      func(a *rest.API) { api{a, env.Store, bodies}.routes() },
	}
}

type (
	listRequest struct {
		rest.TenantPath
		rest.List
	}
	getRequest struct {
		rest.TenantPath
		rest.Read
		SHA256 string `path:"sha256" maxLength:"64" example:"9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab9f2c01ab"`
	}
	calendarRequest struct {
		rest.TenantPath
		rest.Read
		Month string `query:"month" maxLength:"16" example:"2027-01" doc:"in UTC; default: the current month"`
	}
)

func (s api) routes() {
	get := func(id, path, summary string) huma.Operation {
		return rest.Filtered(huma.Operation{OperationID: id, Method: http.MethodGet, Path: "/v1/tenants/{tenant}/" + path,
			Summary: summary, Tags: []string{"inventory"}})
	}
	op := get("listInventory", "inventory", "List the certificates that were issued, found in files or seen on the network")
	op.Description = "The first to expire comes first. A page can be short before the end. Filter by: " + filterFields + "."
	rest.Handle(s.API, op, listPermission, s.list)
	rest.Handle(s.API, get("getInventoryItem", "inventory/{sha256}", "Get a certificate with all its uses"), getPermission, s.get)
	rest.Handle(s.API, get("getExpiryCalendar", "expiryCalendar", "Count a month's expiries by day"), listPermission, s.calendar)
}

// query selects what the caller may list.
func (s api) query(ctx context.Context, tenant string) (inventory.Query, error) {
	reach, err := rest.ReachOf(ctx, listPermission)
	if tenant == "-" {
		tenant = ""
	}
	return inventory.Query{Tenant: tenant, Bodies: s.bodies, Now: s.Clock.Now(),
		Keep: func(i *inventory.Item) bool { return narrow(reach, i) }}, err
}

func (s api) list(ctx context.Context, in *listRequest) (*rest.PageOutput[InventoryItem], error) {
	q, err := s.query(ctx, in.Tenant)
	if err := cmp.Or(err, applyFilter(&q, in.Tenant, in.Filter)); err != nil {
		return nil, err
	}
	if in.OrderBy != "" && in.OrderBy != "notAfter" {
		return nil, fault.New(fault.Invalid, "bad-order", "the inventory is ordered by notAfter").Do("leave orderBy out")
	}
	ctx = partial.AllowAcross(ctx, in.Tenant)
	each := func(i inventory.Item) InventoryItem { return itemOf(i, usesInList) }
	return rest.Paged(ctx, s.API, in.List, each, func(token string) ([]inventory.Item, string, error) {
		return inventory.Page(ledger.OptionalBodies(ctx), s.store, q, in.Size(), token)
	})
}

func (s api) get(ctx context.Context, in *getRequest) (*rest.Body[InventoryItem], error) {
	reach, err := rest.ReachOf(ctx, getPermission)
	if err != nil {
		return nil, err
	}
	sum, err := hex.DecodeString(in.SHA256)
	if err != nil || len(sum) != 32 {
		return nil, fault.New(fault.Invalid, "bad-fingerprint", "%q is not a SHA-256 fingerprint", in.SHA256).Do("give 64 hex digits")
	}
	item, err := inventory.Get(ledger.OptionalBodies(ctx), s.store, s.bodies, in.Tenant, sum)
	// A caller with a narrow role gets the same answer whether the certificate exists or not.
	if name := rest.Target(ctx); !reach.Covers(name) && (fault.Is(err, fault.NotFound) || err == nil && !narrow(reach, &item)) {
		err = rest.Refusal(ctx, getPermission, name)
	}
	if err != nil {
		return nil, err
	}
	v := itemOf(item, len(item.Uses))
	if item.Outline == nil {
		v.PEM = string(certificate.EncodePEM(item.Certificate))
	}
	return &rest.Body[InventoryItem]{Body: v}, nil
}

func (s api) calendar(ctx context.Context, in *calendarRequest) (*rest.Body[ExpiryCalendar], error) {
	q, err := s.query(ctx, in.Tenant)
	if err != nil {
		return nil, err
	}
	out := ExpiryCalendar{Month: cmp.Or(in.Month, q.Now.UTC().Format(monthLayout)), Days: []ExpiryDay{}}
	if q.From, err = time.Parse(monthLayout, out.Month); err != nil {
		return nil, fault.New(fault.Invalid, "bad-month", "%q is not a month", out.Month).Do("write it like 2027-01")
	}
	reach, err := rest.ReachOf(ctx, listPermission)
	if err != nil {
		return nil, err
	}
	seesAll := reach.Everything() || q.Tenant != "" && reach.Covers(resource.Tenant(q.Tenant))

	ctx = partial.AllowAcross(ctx, in.Tenant)
	for end := q.From.AddDate(0, 1, 0); q.From.Before(end); q.From = q.Before {
		q.Before = q.From.AddDate(0, 0, 1)
		c, err := s.count(ctx, q, seesAll)
		if err != nil {
			return nil, err
		}
		if c != (inventory.Counts{}) {
			out.Days = append(out.Days, ExpiryDay{Date: q.From.Format(time.DateOnly), Managed: c.Managed, Issued: c.Issued, Unmanaged: c.Unmanaged})
		}
	}

	out.Unreachable = partial.Omitted(ctx)
	return &rest.Body[ExpiryCalendar]{Body: out}, nil
}

// count builds the items only for a caller with a narrow role, whose right to each depends on its names and uses.
func (s api) count(ctx context.Context, q inventory.Query, seesAll bool) (c inventory.Counts, err error) {
	if seesAll {
		return inventory.Count(ctx, s.store, q)
	}

	err = inventory.Each(ledger.OptionalBodies(ctx), s.store, q, func(i inventory.Item) error {
		c.Add(i)
		return nil
	})
	return c, err
}
