// Package expiryapi answers "what expires when" with the list of package expiry, and with counts of certificates by week.
//
// It owns no state. A node's replaced certificates stay valid but need no action, so nodes are counted by what their
// stores hold now, and not by the ledger.
package expiryapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/appcerts"
	"github.com/cassandra-security-manager/csm/controller/inventory/expiry"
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
	fleet   *registry.Fleet
	catalog *expiry.Catalog
}

// Feature returns the routes, conditions and metrics of expiries.
func Feature(f *registry.Fleet, c *expiry.Catalog) feature.Feature {
	routes := func(a *rest.API) {
		s := &api{API: a, fleet: f, catalog: c}
		s.items()
		rest.Handle(a, rest.Filtered(huma.Operation{OperationID: "listExpiries", Method: http.MethodGet,
			Path: "/v1/tenants/{tenant}/expiries", Tags: []string{"certificates"},
			Summary:     "Count the certificates that expire in each of the next 13 weeks",
			Description: "A caller with a role in some clusters gets the counts of their nodes only."}), permission, s.list)
	}
	return feature.Feature{Permissions: rest.Permissions{permission: rest.Readers}, Routes: routes, Diagnose: c.Conditions,
		Metrics: []feature.Metrics{metrics(c)},
		Loops: []feature.Loop{{Name: "index the certificates of applications", AfterRestore: feature.Local, Every: 5 * time.Second,
			Run: c.AppCerts.Update}}}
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
	if tenant == "-" {
		tenant = ""
	}

	err = s.catalog.AppCerts.Each(ctx, tenant, func(c *appcerts.Certificate) {
		if c.IsInternal || c.IsCA() {
			return
		}
		if left := c.ExpiresIn(now); left >= 0 && left < weeks*week {
			counts[left/week]++
		}
	})
	return counts, err
}
