// Package rotationapi serves rotations of clusters over REST.
package rotationapi

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Rotations *rotation.Rotations
	UsedBy    cadeps.Finder
	Readiness readiness.Sources
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes, the metrics and the leader's loops of rotations.
func Feature(d Deps) feature.Feature {
	evictor := &rotation.Evictor{Rotations: d.Rotations}
	return feature.Feature{Permissions: permissions, Routes: d.routes, Metrics: []feature.Metrics{d.metrics()},
		Events:     []events.Type{rotation.EvictionStarted, rotation.EvictionStopped},
		Conditions: evictor.Conditions, Diagnose: d.Rotations.Waits,
		Loops: []feature.Loop{
			{Name: "carry on rotations", AfterRestore: feature.Held, Leader: true, Every: time.Second, Sparing: true, Run: d.Rotations.Watch},
			{Name: "shut out former peers", AfterRestore: feature.Held, Leader: true, ByTenant: true, Sparing: true, Every: 10 * time.Second,
				Rest: time.Second, Wake: []string{removal.EndSignal, fleetdb.RunEndSignal}, Run: evictor.Run}}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.rotations()
	s.plans()
}
