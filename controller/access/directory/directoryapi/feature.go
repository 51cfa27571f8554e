// Package directoryapi connects the configured directories and identity providers to the login service, serves the
// OIDC flows, and lets administrators test the settings.
package directoryapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/controller/access/ldap"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/oidc"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

var permissions = rest.Permissions{
	"identityProvider:list": rest.SecurityOfficer | rest.Operator | rest.Auditor,
	"identityProvider:test": rest.SecurityOfficer,
}

// probeEvery is how often a controller contacts each server, so that an outage shows before the next login.
const probeEvery = time.Minute

type api struct {
	env     feature.Env
	logins  *login.Service
	sources []directory.Source
}

// Feature returns the routes, probes and metrics of the sources in a checked configuration.
func Feature(env feature.Env, logins *login.Service, directories []ldap.Config, providers []oidc.Config) feature.Feature {
	a := &api{env: env, logins: logins}
	for _, c := range directories {
		a.sources = append(a.sources, ldap.New(c, env.Clock, env.Logger))
	}
	for _, c := range providers {
		a.sources = append(a.sources, oidc.New(c, logins, env.Clock, env.Logger))
	}
	f := feature.Feature{Routes: a.routes, Permissions: permissions, Metrics: []feature.Metrics{a.metrics()},
		Conditions: a.conditions}
	if len(a.sources) > 0 {
		logins.AddSources(a.loginSources)
		f.Loops = []feature.Loop{{Name: "probe the login sources", AfterRestore: feature.Live, Run: a.probe}}
	}
	return f
}

func (a *api) routes(s *rest.API) {
	a.providerRoutes(s)
	a.oidcRoutes(s)
}

func (a *api) loginSources(context.Context) (all []login.Source, _ error) {
	for _, s := range a.sources {
		all = append(all, s)
	}
	return all, nil
}

// probe tests all sources at once, and then at each interval, until ctx ends.
func (a *api) probe(ctx context.Context) error {
	for {
		var wg panics.WaitGroup
		for _, s := range a.sources {
			wg.Go(func() { s.Test(ctx) })
		}
		wg.Wait()
		select {
		case <-ctx.Done():
			return nil
		case <-a.env.Clock.After(probeEvery):
		}
	}
}
