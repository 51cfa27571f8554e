// Package systemcaapi serves rotations of the system CA over REST.
package systemcaapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	SystemCA *systemca.Rotations
	UsedBy   cadeps.Finder
	// Automatic is the setting ca_renewal.
	Automatic bool
	// Controller is the name of this controller, and Unsealed reports whether it may use keys.
	Controller string
	Unsealed   func() bool
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes and the automatic rotation as a controller feature.
func Feature(d Deps) feature.Feature {
	scheduler := &systemca.Scheduler{Rotations: d.SystemCA, OnlyExpired: !d.Automatic}
	return feature.Feature{Permissions: permissions, Routes: d.routes, Conditions: d.conditions, Diagnose: d.SystemCA.Waits,
		Metrics: []feature.Metrics{d.metrics()},
		Loops: []feature.Loop{{Name: "rotate the system CA in time", AfterRestore: feature.Live, Leader: true, Every: 10 * time.Second,
			Run: scheduler.Run},
			{Name: "test the key of the system CA", AfterRestore: feature.Local, Every: 10 * time.Second, Run: d.testKey}}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.systemRotations()
	s.plans()
}

func (d Deps) testKey(ctx context.Context) error {
	if !d.Unsealed() { // a sealed controller has its own condition
		return nil
	}
	return d.SystemCA.TestKey(ctx)
}

func (d Deps) conditions(ctx context.Context) ([]health.Condition, error) {
	all, err := d.SystemCA.Conditions(ctx)
	return append(all, d.SystemCA.KeyConditions(d.Controller)...), err
}
