// Package systemcaapi serves rotations of the system CA over REST.
package systemcaapi

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	SystemCA *systemca.Rotations
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes as a controller feature.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Permissions: permissions, Routes: d.routes}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.systemRotations()
	s.plans()
}
