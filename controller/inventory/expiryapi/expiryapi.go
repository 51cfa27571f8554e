// Package expiryapi answers "what expires when" with the list of package expiry, and with counts of certificates by week.
//
// It owns no state. A node's replaced certificates stay valid but need no action, so nodes are counted by what their
// stores hold now, and not by the ledger.
package expiryapi

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/inventory/expiry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	week = 7 * 24 * time.Hour
	// weeks covers the default lifetime of a node's certificate.
	weeks = 13
	// permission allows the counts.
	permission = "expiry:list"
	// A count that takes longer than slowCount is reused for reuseFactor times its duration. Open dashboards then
	// cannot keep a controller with a large ledger busy.
	slowCount   = 100 * time.Millisecond
	reuseFactor = 50
)

// ExpiryWeek counts the certificates that expire within seven days of StartTime.
type ExpiryWeek struct {
	StartTime    time.Time `json:"startTime"`
	Nodes        int64     `json:"nodes" example:"12" doc:"certificates that are in the stores of nodes"`
	Applications int64     `json:"applications" example:"3" doc:"other certificates that are not revoked, without CAs and CSM's own"`
}

// Expiries is the forecast.
type Expiries struct {
	Weeks []ExpiryWeek `json:"weeks" doc:"13 weeks, starting now"`
}

type api struct {
	*rest.API
	fleet   *fleet.Fleet
	ledger  ledger.Ledger
	catalog *expiry.Catalog
	// slow holds a slowResult for each tenant whose count was slow.
	slow sync.Map
}

type slowResult struct {
	counts [weeks]int64
	until  time.Time
}

// Feature returns the routes, conditions and metrics of expiries.
func Feature(f *fleet.Fleet, l ledger.Ledger, c *expiry.Catalog) feature.Feature {
	routes := func(a *rest.API) {
		s := &api{API: a, fleet: f, ledger: l, catalog: c}
		s.items()
		rest.Handle(a, rest.Filtered(huma.Operation{OperationID: "listExpiries", Method: http.MethodGet,
			Path: "/v1/tenants/{tenant}/expiries", Tags: []string{"certificates"},
			Summary: "Count the certificates that expire in each of the next 13 weeks",
			Description: "A caller with a role in some clusters gets the counts of their nodes only. " +
				"In a large ledger the counts of applications can be a few minutes old."}), permission, s.list)
	}
	return feature.Feature{Permissions: rest.Permissions{permission: rest.Readers}, Routes: routes, Diagnose: c.Conditions,
		Metrics: []feature.Metrics{metrics(c)}}
}

func (s *api) list(ctx context.Context, in *struct {
	rest.TenantPath
	rest.Read
}) (*rest.Body[Expiries], error) {
	reach, err := rest.ReachOf(ctx, permission)
	if err != nil {
		return nil, err
	}
	now := s.Clock.Now().UTC().Truncate(time.Millisecond)
	var applications [weeks]int64
	if reach.Covers(resource.Tenant(in.Tenant)) {
		if applications, err = s.countApplications(ctx, in.Tenant, now); err != nil {
			return nil, err
		}
	}
	stores, err := s.fleet.StoreExpiries(ctx, now, now.Add(weeks*week))
	if err != nil {
		return nil, err
	}
	out := make([]ExpiryWeek, weeks)
	for i := range out {
		out[i] = ExpiryWeek{StartTime: now.Add(time.Duration(i) * week), Applications: applications[i]}
	}
	for _, e := range stores {
		if reach.Covers(e.Cluster) && (in.Tenant == "-" || in.Tenant == resource.Segment(e.Cluster, "tenants")) {
			out[e.NotAfter.Sub(now)/week].Nodes++
		}
	}
	return &rest.Body[Expiries]{Body: Expiries{Weeks: out}}, nil
}

func (s *api) countApplications(ctx context.Context, tenant string, now time.Time) (counts [weeks]int64, err error) {
	if kept, ok := s.slow.Load(tenant); ok && now.Before(kept.(slowResult).until) {
		return kept.(slowResult).counts, nil
	}
	f := ledger.Filter{State: ledger.Active, Leaves: true, OfApplications: true, NoInternal: true}
	if tenant != "-" {
		f.Tenant = tenant
	}
	for i := range counts {
		start := now.Add(time.Duration(i) * week)
		f.ExpiresAfter, f.ExpiresBefore = start.Add(-time.Millisecond), start.Add(week)
		if counts[i], err = s.ledger.Count(ctx, f); err != nil {
			return counts, err
		}
	}
	if took := s.Clock.Since(now); took > slowCount {
		s.slow.Store(tenant, slowResult{counts, now.Add(reuseFactor * took)})
	}
	return counts, nil
}
