// Package trustruleapi serves trust rules over REST, exchanges ID tokens for access tokens, and authenticates those.
package trustruleapi

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// discover is needed on the system for a rule that makes controllers connect to an address of its choice.
const discover = "trustRule:discover"

var permissions = rest.Permissions{
	"trustRule:list trustRule:get":                       rest.SecurityOfficer | rest.Auditor,
	"trustRule:create trustRule:update trustRule:delete": rest.AdministratorOnly,
	discover: rest.AdministratorOnly,
}

// Logins limits the life of a rule, and makes tokens that every controller can open until they expire.
// *login.Service implements it.
type Logins interface {
	CapExpiry(ctx context.Context, wanted time.Time) time.Time
	Seal(ctx context.Context, purpose string, v any, ttl time.Duration) (string, error)
	Open(ctx context.Context, purpose, token string, v any) error
}

type api struct {
	*rest.API
	env        feature.Env
	rules      *trustrule.Rules
	logins     Logins
	authorizer *access.Authorizer

	succeeded, failed atomic.Uint64
}

// Feature returns the routes, the authenticator and the metrics of trust rules. It must precede the feature of logins,
// whose authenticator refuses every bearer token that it does not know.
func Feature(env feature.Env, logins Logins) feature.Feature {
	s := &api{env: env, rules: trustrule.New(env.Store, env.Clock), logins: logins}
	return feature.Feature{
		Permissions:    permissions,
		Events:         trustrule.Events,
		Authenticators: []rest.Authenticator{s},
		Routes: func(a *rest.API) {
			s.API, s.authorizer = a, access.NewAuthorizer(env.Store, env.Clock, a.Catalogue())
			s.ruleRoutes()
			s.exchangeRoute()
		},
		Metrics: []feature.Metrics{s.metrics()},
	}
}
