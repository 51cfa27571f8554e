// Package systemapi serves the control plane over REST: status, controllers, health, audit.
package systemapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Region   string
	Members  Members
	Schema   Schema
	Fleet    *fleet.Fleet
	Grace    *grace.Grace
	SystemCA *systemca.Rotations
	// Authorities tell whether revocation lists are late; optional.
	Authorities *authority.Authorities
	// Backups of this controller; optional.
	Backups *backup.Backups
	// Drills say what they found; optional.
	Drills *drill.Drills
	// Keyring tells which controllers are sealed; optional.
	Keyring *keyring.Keyring
	// Unsealed says whether this controller can use its keys; optional, then it is not part of readiness.
	Unsealed func() bool
	// Stopping says whether this controller is about to end: it is not ready then. Optional.
	Stopping func() bool
	// AfterApprove runs after a controller was approved: it wraps the data key to it. Optional.
	AfterApprove func(ctx context.Context, m consensus.Member, actor string) error
}

type api struct {
	*rest.API
	Deps
}

// Feature is what a controller runs of it.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Routes: d.routes, Metrics: []feature.Metrics{d.metrics()}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.health()
	s.controllers()
	s.regionRoutes()
	s.system()
	s.upgrade()
}
