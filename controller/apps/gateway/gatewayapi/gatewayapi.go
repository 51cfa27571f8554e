// Package gatewayapi serves gateways over REST, and runs those that controller.yaml lists inside the controller.
package gatewayapi

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

var permissions = rest.Permissions{
	"gateway:list gateway:get":                                   rest.Readers | rest.Developer,
	"gateway:create gateway:update gateway:delete gateway:serve": rest.Operator,
}

// Deps are the other features that gateways use.
type Deps struct {
	Authorities *authority.Authorities
	Issuance    *issuance.Issuance
	Ledger      ledger.Ledger
	// Hosted are the gateways that run inside this controller.
	Hosted []gateway.Config
}

type service struct {
	feature.Env
	Deps
	names   gateway.NameChecker
	proxies []*proxy.Proxy
}

// Feature returns the routes of gateways, and the ports, loops and metrics of the hosted ones.
func Feature(env feature.Env, d Deps) feature.Feature {
	s := &service{Env: env, Deps: d, names: gateway.NameChecker{Ledger: d.Ledger}}
	f := feature.Feature{Permissions: permissions, Events: gateway.Events(), Routes: s.register,
		Conditions: s.hostedConditions, Diagnose: s.diagnose,
		Metrics: []feature.Metrics{{Descs: proxy.Descs(), Collect: s.collect}}}
	for i, c := range d.Hosted {
		p := proxy.New(proxy.Options{Name: c.FullName(), Source: hostedSource{s, c.FullName()}, MaxConnections: c.MaxConnections,
			Clock: env.Clock, Logger: env.Logger})
		key, stop := fmt.Sprintf("gateways[%d].", i), func(context.Context) { p.Close() }
		s.proxies = append(s.proxies, p)
		f.Loops = append(f.Loops, feature.Loop{Name: "follow the ring of gateway " + c.Name, AfterRestore: feature.Live, Run: p.Follow})
		f.Listeners = append(f.Listeners,
			feature.Listener{Key: key + "listen_metadata", Address: c.ListenMetadata, Serve: p.ServeMetadata, Stop: stop},
			feature.Listener{Key: key + "listen_cql", Address: c.ListenCQL, Serve: p.ServeCQL, Stop: stop})
	}
	return f
}

// hostedSource gives a hosted gateway what a standalone one gets over REST.
type hostedSource struct {
	service *service
	name    string
}

func (h hostedSource) Routes(ctx context.Context) (proxy.RoutingTable, error) {
	return h.service.routingTable(ctx, h.name)
}

func (h hostedSource) Certify(ctx context.Context, csr []byte) (proxy.MetadataCertificate, error) {
	domain, err := h.service.Authorities.TrustDomain(ctx)
	if err != nil {
		return proxy.MetadataCertificate{}, err
	}
	return h.service.certify(ctx, h.name, csr, identity.ControllerID(domain, h.service.Controller).String())
}

func (s *service) collect(_ context.Context, to chan<- prometheus.Metric) error {
	for _, p := range s.proxies {
		p.Collect(to)
	}
	return nil
}

// awaitsTakeOver reports whether a gateway exists before any node has a certificate of CSM, as in a new trial. No bundle can
// work on such a ring yet, so the gateway is not what is wrong.
func (s *service) awaitsTakeOver(ctx context.Context, name string) bool {
	early, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		g, err := gateway.Kind.Read(ctx, q, name)
		if err != nil {
			return false, err
		}
		ring, err := gateway.ReadRing(ctx, q, g.Cluster)
		return !slices.ContainsFunc(ring.Nodes, func(n gateway.Node) bool { return n.Authority != "" }), err
	})
	return early && err == nil
}

var gatewayNotReady = health.Define(health.Kind{Type: "gateway-not-ready", Scope: health.Tenant,
	Severity: health.Warning, Check: health.CheckControllers, NeedsCassandra: true,
	Doc: "A gateway cannot serve applications."})

func (s *service) hostedConditions(ctx context.Context) (found []health.Condition, err error) {
	for _, p := range s.proxies {
		err := p.Ready()
		switch {
		case errors.Is(err, proxy.ErrNoGateway): // no application depends on it, so its cluster needs no attention
			found = append(found, gatewayNotReady.On(p.Name, "controller %s hosts a gateway that does not exist", s.Controller).
				As(health.Info).Do("create it, or remove it from `gateways` in controller.yaml"))
		case err != nil && !s.awaitsTakeOver(ctx, p.Name):
			found = append(found, notReady(p.Name, "controller "+s.Controller+" cannot serve the gateway", err.Error()).
				Fix("see {} and the controller's log", "csm gateway get "+p.Name).Via(health.OpenCluster))
		}
	}
	return found, nil
}

// notReady lets a restart explain only the lack of a running node, and a migration only that of a route.
func notReady(name, what, problem string) health.Condition {
	c := gatewayNotReady.On(name, "%s: %s", what, problem)
	switch problem {
	case proxy.ErrNoNodeRuns.Error():
		c.During = health.Interruption
	case proxy.ErrNoRoute.Error():
		c.During = health.SettingsChange
	}
	return c
}

// diagnose reports the gateways whose clients would be refused by some node's certificate, or find no node.
func (s *service) diagnose(ctx context.Context) (found []health.Condition, err error) {
	all, err := gateway.Kind.All(ctx, s.Store)
	if err != nil {
		return nil, err
	}
	for _, g := range all {
		v, err := s.describe(ctx, g)
		if err != nil {
			return found, err
		}
		if v.State != stateReady && !s.awaitsTakeOver(ctx, g.Name) {
			c := notReady(g.Name, "the gateway is not ready", v.Problem).Do(v.Remedy)
			c.Command = v.Command
			found = append(found, c)
		}
	}
	return found, nil
}
