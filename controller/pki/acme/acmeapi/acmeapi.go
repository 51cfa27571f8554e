// Package acmeapi serves the administration of ACME over REST, and adds the ACME endpoint to the API port.
package acmeapi

import (
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/endpoint"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// allowNetwork is needed on the system to choose where controllers connect.
const allowNetwork = "acmeNetwork:allow"

var permissions = rest.Permissions{
	"acmeDirectory:list acmeDirectory:get":                           rest.Readers | rest.Developer,
	"acmeDirectory:create acmeDirectory:update acmeDirectory:delete": rest.SecurityOfficer,
	"acmeKey:list acmeAccount:list":                                  rest.SecurityOfficer | rest.Operator | rest.Auditor,
	"acmeKey:create acmeKey:delete acmeAccount:delete":               rest.SecurityOfficer | rest.Operator,
	allowNetwork: rest.AdministratorOnly,
}

type api struct {
	*rest.API
	endpoint.Deps
	read      acme.Reader
	rules     *rules.Rulebooks
	tenants   *tenant.Tenants
	approvals *approval.Approvals
	capKey    CapKey
}

// CapKey shortens the lifetime of a new binding key to what the caller may give it.
type CapKey func(ctx context.Context, wanted time.Duration) (time.Duration, error)

// Feature returns the ACME server with its routes, its loop and its metrics. It sets d.Admit.
func Feature(d endpoint.Deps, rulebooks *rules.Rulebooks, capKey CapKey) feature.Feature {
	env := d.Env
	s := &api{read: acme.Reader{Store: env.Store, ClusterAuthority: d.ClusterAuthority}, rules: rulebooks, capKey: capKey,
		tenants:   tenant.New(env.Store, env.Log, env.Clock),
		approvals: approval.New(env.Store, env.Log, env.Clock)}
	d.Admit = s.admit
	server := endpoint.New(d)
	return feature.Feature{
		Permissions: permissions,
		Events:      acme.Events,
		Routes: func(a *rest.API) {
			s.API, s.Deps = a, d
			s.directoryRoutes()
			s.keyRoutes()
			s.accountRoutes()
			server.Register(a)
		},
		Peers: func(r grpc.ServiceRegistrar) { clusterv1.RegisterAcmeServiceServer(r, server.Nonces) },
		Loops: []feature.Loop{{Name: "prune ACME orders", Prunes: true, AfterRestore: feature.Local, Leader: true, Every: 5 * time.Minute,
			Run: func(ctx context.Context) error {
				return acme.Prune(ctx, env.Store, env.Log, env.Clock.Now())
			}}},
		Metrics: []feature.Metrics{metrics(&server.Counters)},
	}
}

// admit applies what the API's interceptors apply to REST requests. A client cannot wait for a second person, so a
// template that needs one is refused.
func (s *api) admit(ctx context.Context, id, template string) error {
	t, _, err := s.tenants.Find(ctx, id)
	if err != nil {
		return err
	}
	if err := t.Refusal(); err != nil {
		return err
	}
	required, err := s.approvals.Rules(ctx, id)
	if err == nil && required.Require(&plan.Plan{Action: plan.Issue, Template: template}) {
		return fault.New(fault.Refused, "approval-needed", "certificates of the template %s need a second person's approval, "+
			"which ACME cannot wait for", template).Do("give the directory a template that needs none")
	}
	return err
}

func (s *api) propose(ctx context.Context, tenant string, command proto.Message) error {
	_, err := s.Env.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: tenant, Command: command})
	return err
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{"acme"}}
}
