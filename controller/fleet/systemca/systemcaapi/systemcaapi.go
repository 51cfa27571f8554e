// Package systemcaapi serves rotations of the system CA over REST.
package systemcaapi

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/systemca"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/uses"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	SystemCA *systemca.Rotations
	UsedBy   uses.Finder
	// Automatic is the setting ca_renewal.
	Automatic bool
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes and the automatic rotation as a controller feature.
func Feature(d Deps) feature.Feature {
	scheduler := &systemca.Scheduler{Rotations: d.SystemCA, OnlyExpired: !d.Automatic}
	return feature.Feature{Permissions: permissions, Routes: d.routes, Conditions: d.SystemCA.Conditions, Diagnose: d.SystemCA.Waits,
		Loops: []feature.Loop{{Name: "rotate the system CA in time", AfterRestore: feature.Live, Leader: true, Every: 10 * time.Second,
			Run: scheduler.Run}}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.systemRotations()
	s.plans()
}
