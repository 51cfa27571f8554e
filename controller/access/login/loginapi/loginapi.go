// Package loginapi serves logins, accounts, users, sessions and API keys over REST. It also authenticates requests by
// their bearer token or cookie.
package loginapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Only administrators can create credentials for another user, because they could then act as that user.
var permissions = rest.Permissions{
	"user:list user:get session:list apiKey:list signingKey:list":             rest.SecurityOfficer | rest.Auditor,
	"user:disable user:unlock session:revoke apiKey:delete signingKey:rotate": rest.SecurityOfficer,
	"user:create user:enable user:delete user:setPassword user:resetMfa":      rest.AdministratorOnly,
	"user:update user:createLoginLink apiKey:create":                          rest.AdministratorOnly,
}

type api struct {
	*rest.API
	Deps
	logins     *login.Service
	authorizer *access.Authorizer
}

// Deps are what the routes need besides the logins.
type Deps struct {
	Env feature.Env
	// Holdings stop with a user, and Credentials do not.
	Holdings    person.Holdings
	Credentials person.Kinds
	// SecretsSeen returns the passwords, bundles and keys that one of these subjects has got, and that still work. It may be nil.
	SecretsSeen func(ctx context.Context, accounts []string) ([]person.SeenSecret, error)
}

// Feature returns the routes, the authenticator, the loops and the metrics of logins.
func Feature(logins *login.Service, d Deps) feature.Feature {
	s := &api{Deps: d, logins: logins}
	return feature.Feature{
		Routes: func(a *rest.API) {
			s.API, s.authorizer = a, access.NewAuthorizer(d.Env.Store, d.Env.Clock, a.Catalogue())
			s.auth()
			s.account()
			s.factors()
			s.users()
			s.sessions()
			s.apiKeys()
		},
		Permissions:    permissions,
		Events:         slices.Concat(login.Events, person.Events),
		Authenticators: []rest.Authenticator{authenticator{logins}},
		Peers:          func(r grpc.ServiceRegistrar) { clusterv1.RegisterLoginServiceServer(r, logins) },
		Loops: []feature.Loop{
			{Name: "prune sessions and unused users", Prunes: true, AfterRestore: feature.Local, Leader: true, Every: time.Minute, Run: logins.Prune},
			{Name: "look for leavers", AfterRestore: feature.Live, Leader: true, Every: login.SweepEvery, Run: logins.Sweep},
			{Name: "rotate the key that signs tokens", AfterRestore: feature.Local, Leader: true, Every: 5 * time.Second,
				Sparing: true, Run: logins.RotateKeyIfDue},
			{Name: "seal unsealed password hashes", AfterRestore: feature.Local, Leader: true, Every: 20 * time.Second,
				Run: logins.SealHashes},
			{Name: "record the use of API keys", AfterRestore: feature.Local, Every: time.Minute, Run: logins.FlushKeyUses},
		},
		Diagnose: s.leaverConditions,
		Metrics:  []feature.Metrics{metrics(logins)},
	}
}

// operations returns a constructor of operations with one tag. A POST answers 200, or 204 without a body.
func operations(tag string) func(method, path, id, summary string) huma.Operation {
	return func(method, path, id, summary string) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{tag}}
	}
}

func created(op huma.Operation) huma.Operation {
	op.DefaultStatus = http.StatusCreated
	return op
}

// page answers a list request from a query that is ordered by ID.
func page[S, T any](ctx context.Context, s *api, l rest.List, what string, view func(S) T, id func(S) string,
	query func(after string, limit int) ([]S, error)) (*rest.PageOutput[T], error) {
	if err := rest.PlainList(l, what); err != nil {
		return nil, err
	}
	return rest.Paged(ctx, s.API, l, view, func(after string) ([]S, string, error) {
		items, err := query(after, l.Size()+1)
		if len(items) <= l.Size() {
			return items, "", err
		}
		return items[:l.Size()], id(items[l.Size()-1]), err
	})
}
