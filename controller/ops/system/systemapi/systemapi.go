// Package systemapi serves the control plane over REST: status, diagnosis, controllers, regions and upgrades.
package systemapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env     feature.Env
	Region  string
	Members Members
	Schema  Schema
	Fleet   *fleet.Fleet
	Grace   *grace.Grace
	// Health holds the conditions of all features.
	Health *health.Sources
	// Pin returns the pin of the system CA's signing root, or "" if it is unknown.
	Pin func(ctx context.Context) string
	// LastBackup returns when a backup was last verified. Optional.
	LastBackup func(ctx context.Context) (time.Time, error)
	// Unsealed reports whether this controller can use its keys. If it is nil, readiness does not depend on keys.
	Unsealed func() bool
	// Stopping reports whether this controller is shutting down, which makes it unready. Optional.
	Stopping func() bool
	// AfterApprove wraps the data key to a controller that was just approved. Optional.
	AfterApprove func(ctx context.Context, m consensus.Member, actor string) error
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes and metrics of the control plane.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Permissions: permissions, Routes: d.routes, Metrics: []feature.Metrics{d.metrics()}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.healthRoutes()
	s.diagnosisRoute()
	s.controllerRoutes()
	s.regionRoutes()
	s.systemRoutes()
	s.upgradeRoutes()
	s.plans()
}
