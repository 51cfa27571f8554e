// Package accessapi serves the caller's identity over REST, and authenticates and authorises every other route.
package accessapi

import (
	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	People   *access.People
	Issuance *issuance.Issuance
}

type api struct {
	*rest.API
	Deps
}

// Feature returns this package's routes for a controller to serve.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Routes: d.routes}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.renewal()
}
