// Package issuanceapi serves certificates over REST: issue, revoke, search.
package issuanceapi

import (
	"context"
	"log/slog"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/challenge"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Deps are the packages behind the routes.
type Deps struct {
	Store       *state.Store
	Logger      *slog.Logger
	Region      string
	Issuance    *issuance.Issuance
	Authorities *authority.Authorities
	Ledger      ledger.Ledger
	Handout     *serverkeys.Handout
	Keyring     challenge.Keyring
	Rules       *rules.Rulebooks
	Approvals   *approval.Approvals
	// Delivery is Vault; nil without one.
	Delivery Delivery
}

// Delivery stores issued certificates where applications read them. Package vault is the real one.
type Delivery interface {
	CanDeliver(tenant, name string) error
	Deliver(ctx context.Context, tenant, name string, fields map[string]string) (where string, err error)
}

type api struct {
	*rest.API
	Deps
	challenges   *challenge.Challenges
	applications *access.Applications
}

// Feature is what a controller runs of it.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Permissions: permissions, Routes: d.routes, Metrics: []feature.Metrics{d.metrics()},
		Loops: d.keyLoops()}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d, challenge.New(d.Keyring, a.Clock), access.NewApplications(d.Store)}
	a.KindInReach("certificates", s.certificateInReach)
	a.KindInReach("certificateKeys", s.keyInReach)
	s.certificates()
	s.plans()
}
