// Package issuanceapi serves certificates over REST: issue, revoke, search.
package issuanceapi

import (
	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/challenge"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env         feature.Env
	UsedBy      cadeps.Finder
	Issuance    *issuance.Issuance
	Authorities *authority.Authorities
	Ledger      ledger.Ledger
	Handout     *serverkeys.Handout
	Keyring     challenge.Keyring
	Rules       *rules.Rulebooks
	// Vault stores issued certificates where applications read them. It is nil without one.
	Vault *vault.Client
}

type api struct {
	*rest.API
	Deps
	challenges   *challenge.Challenges
	applications *access.Applications
	approvals    *approval.Approvals
}

// Feature is what a controller runs of it.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Permissions: permissions, Routes: d.routes, Metrics: []feature.Metrics{d.metrics()},
		Loops: d.keyLoops(), Events: []events.Type{foundImported, ledger.SerialRevoked}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d, challenge.New(d.Keyring, a.Clock), access.NewApplications(d.Env.Store),
		approval.New(d.Env.Store, d.Env.Log, d.Env.Clock)}
	a.KindInReach("certificates", s.certificateInReach)
	a.KindInReach("certificateKeys", s.keyInReach)
	s.certificates()
	s.plans()
}
