// Package authorityapi serves certificate authorities and their issuers over REST.
package authorityapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env feature.Env
	// Members lists the controllers.
	Members interface {
		Members(ctx context.Context) ([]consensus.Member, error)
	}
	Authorities *authority.Authorities
	Publisher   *revocation.Publisher
	// Parent is Vault; nil without one.
	Parent Parent
	// Uses records what Parent signs.
	Uses   *hsmlog.Recorder
	UsedBy cadeps.Finder
}

type api struct {
	*rest.API
	Deps
}

// Feature is what a controller runs of it.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Conditions: d.conditions, Diagnose: d.diagnose,
		Events:      []events.Type{authority.Updated, authority.CrossServed, ledger.CARevoked, ledger.KeyBlocked},
		Permissions: permissions, Routes: d.routes, Metrics: []feature.Metrics{d.metrics()},
		Loops: []feature.Loop{
			{Name: "replace issuing CAs in time", AfterRestore: feature.Live, Leader: true, ByTenant: true, Every: 10 * time.Minute,
				Run: d.Authorities.Upkeep},
			{Name: "refresh revocation lists", AfterRestore: feature.Local, Every: 5 * time.Minute, Run: d.Publisher.RefreshLists},
			{Name: "renew issuing CAs under Vault in time", AfterRestore: feature.Live, Leader: true, ByTenant: true, Every: time.Hour,
				Run: d.renewDueInVault},
		}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.authorities()
	s.plans()
}
