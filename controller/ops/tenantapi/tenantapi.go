// Package tenantapi serves tenants over REST, and applies a tenant's state and rate limit to all other routes.
package tenantapi

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages that hold a tenant's resources.
type Deps struct {
	Config      tenant.Config
	UsedBy      cadeps.Finder
	Fleet       *registry.Fleet
	Authorities *authority.Authorities
	Ledger      ledger.Ledger
	Keyring     *keyring.Keyring
}

type api struct {
	*rest.API
	Deps
	env     feature.Env
	tenants *tenant.Tenants
	limiter limiter
}

// Creating, suspending, resuming, deleting and setting a quota need their permission on the whole system.
var permissions = rest.Permissions{
	"tenant:get tenant:list":        rest.Readers | rest.Developer,
	"tenant:freeze tenant:unfreeze": rest.SecurityOfficer | rest.Operator,
	"tenant:suspend tenant:resume":  rest.SecurityOfficer,
	"tenant:export":                 rest.Auditor,
	"tenant:create tenant:setQuota": rest.AdministratorOnly,
	"tenant:update":                 rest.AdministratorOnly,
	"tenant:delete tenant:shred":    rest.AdministratorOnly,
}

// Feature returns the routes, conditions, metrics and loops of tenants. It must come after the fleet and the keyring.
func Feature(env feature.Env, d Deps) feature.Feature {
	s := &api{Deps: d, env: env, tenants: tenant.New(env.Store, env.Log, env.Clock)}
	return feature.Feature{
		Permissions: permissions,
		Events:      append([]events.Type{eventExport}, tenant.Events...),
		Routes: func(a *rest.API) {
			s.API = a
			s.admission()
			s.reads()
			s.changes()
			s.exports()
			s.plans()
		},
		Conditions: s.conditions,
		Metrics:    []feature.Metrics{s.metrics()},
		Loops: []feature.Loop{{Name: "shred the keys of deleted tenants", AfterRestore: feature.Held, Leader: true,
			Every: 5 * time.Minute, Run: s.shredDeleted}},
	}
}
