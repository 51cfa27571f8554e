package server

import (
	"context"
	"net"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/apps/activity"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/metrics"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
	"github.com/cassandra-security-manager/csm/controller/server/upkeep"
)

// server is a running controller.
type server struct {
	Services
	node   *consensus.Node
	upkeep *upkeep.Upkeep
}

// serve opens every port, then runs the loops beside them until the context ends, and the drain after it, or one of them fails.
// When serving ends, they end without a drain.
func (s *server) serve(stop, serving context.Context, ready func()) error {
	if serving.Err() != nil {
		return nil
	}

	life, end := context.WithCancel(serving)
	defer end()
	group, ctx := errgroup.WithContext(life)
	// Shutdown waits for every request, and a watch never ends by itself: watches are told to end.
	watches, endWatches := context.WithCancel(context.WithoutCancel(ctx))
	defer endWatches()
	s.apiPort.Refresh(ctx)
	served := s.Features()
	routes := s.API(s.RESTDeps(), served)
	proxied := s.Config.TrustedProxies.Port
	api := ports.HTTPServer(proxied("listen.api").Handler(s.drain.Serve(ports.EndingWatches(watches, s.Router.API(routes)))), s.Logger)
	api.TLSConfig = s.apiPort.TLSConfig(rest.TLSConfig(s.SystemCA.WithLineage(s.Identity.Certificate)))
	pki := ports.HTTPServer(proxied("listen.pki").Handler(s.Router.PKI(s.Publisher.PKIHandler())), s.Logger)
	agents := s.agentAPI()
	agentServer := agents.GRPCServer(agents.TLSConfig(s.Identity.Certificate, s.Identity.Roots))
	open := []feature.Listener{
		{Key: "listen.api", Address: s.Config.Listen.API, Serve: func(l net.Listener) error { return api.ServeTLS(l, "", "") },
			Stop: func(ctx context.Context) { endWatches(); ports.StopHTTP(api)(ctx) }},
		{Key: "listen.pki", Address: s.Config.Listen.PKI, Serve: pki.Serve, Stop: ports.StopHTTP(pki)},
		{Key: "listen.agents", Address: s.Config.Listen.Agents, Serve: agentServer.Serve, Stop: func(ctx context.Context) {
			agents.Close()
			defer context.AfterFunc(ctx, agentServer.Stop)()
			agentServer.GracefulStop()
		}},
	}
	if s.Env.Rehearsal { // an agent that saw the copy would refuse the original, and a client would keep its outdated CRLs
		open = slices.DeleteFunc(open, func(l feature.Listener) bool { return l.Key != "listen.api" })
		context.AfterFunc(ctx, func() { agents.Close(); agentServer.Stop() })
	}
	peers := []func(grpc.ServiceRegistrar){s.Router.ServePeers, s.Relays.ServePeers}
	for _, f := range served {
		open = append(open, f.Listeners...)
		if f.Peers != nil {
			peers = append(peers, f.Peers)
		}
	}
	s.node.ServePeers(peers...)
	lost := s.Simulator.Listener // in a drill that loses this controller, its clients lose it too, but its metrics stay
	for i, l := range open {
		open[i].Serve = func(port net.Listener) error { return l.Serve(lost(proxied(l.Key).Listener(port))) }
	}
	if s.Config.Metrics != "" {
		scraped := ports.HTTPServer(s.drain.Serve(s.Metrics.Handler(routes, metrics.Sources{Node: s.node, Turns: s.Turns,
			Keyring: s.Keyring, Identity: s.Identity, Features: served, Logger: s.Logger})), s.Logger)
		open = append(open, feature.Listener{Key: "metrics", Address: s.Config.Metrics, Serve: scraped.Serve, Stop: ports.StopHTTP(scraped)})
	}
	admin, err := localadmin.Open(s.Identity.Dir, s.Installation.TrustDomain(), s.Domain, s.Keeper, s.Logger)
	if err != nil {
		return err
	}
	listeners := make([]net.Listener, len(open))
	for i, d := range open {
		if listeners[i], err = ports.Listen(d.Key, d.Address); err != nil {
			return err
		}
		defer listeners[i].Close()
	}
	for i, d := range open {
		group.Go(func() error { return ports.Ended(d.Serve(listeners[i])) })
		group.Go(func() error {
			<-ctx.Done()
			grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastAnswers)
			defer cancel()
			d.Stop(grace)
			return nil
		})
	}
	group.Go(func() error { return ports.Ended(agentServer.Serve(lost(s.pushPort))) })
	group.Go(func() error { return admin.Run(ctx) })
	for _, l := range s.loops(agents, served) {
		group.Go(func() error { return l.Repeat(ctx, s.Env) })
	}
	s.Logger.Info("controller runs", "region", s.Config.Region, "api", s.Config.Listen.API, "agents", s.Config.Listen.Agents,
		"cluster", s.Config.Listen.Cluster, "pki", s.Config.Listen.PKI)
	ready()
	defer context.AfterFunc(stop, func() { s.drained(); end() })()
	return group.Wait()
}

// loops returns all background work: the controller's own, and that of its features.
func (s *server) loops(agents *agentapi.Server, served []feature.Feature) []feature.Loop {
	all := s.upkeep.Loops(agents)
	if s.Vault != nil {
		all = append(all, feature.Loop{Name: "keep the session with Vault", Run: func(ctx context.Context) error {
			s.Vault.Run(ctx)
			return nil
		}})
	}

	for _, f := range served {
		all = append(all, f.Loops...)
	}
	return all
}

// lastAnswers is how long requests may take that are under way when the ports close.
const lastAnswers = 8 * time.Second

func (s *server) agentAPI() *agentapi.Server {
	reverseNames := hostnames.ReverseNames{Store: s.Store, Log: s.node, Resolver: net.DefaultResolver, Rules: s.hostNames().Rules,
		SharesHost: s.Env.IsTrial}

	d := agentapi.Deps{
		Tracer: s.Traces.Tracer(), Events: s.Env.Events, Activity: &activity.Intake{Env: s.Env},
		Fleet: s.Fleet, Joining: s.Joining, Store: s.Store, Log: s.node, Issuer: s.Router.Issuer(s.Issuance),
		Linearize: s.node.Linearize, Grace: s.Grace.Open,
		SystemCA: s.SystemCA, RetiredRoots: s.upkeep.RetiredRoots,
		Emergency:   s.Rotations.Emergency,
		RingLogin:   s.Database.AgentLogin,
		JMXLogins:   s.Database.JMXLogins,
		MedusaFiles: s.bundles().MedusaFiles,
		AddNames:    reverseNames.Add,
		Relays:      s.Relays,
		Tickets:     s.Tickets.Config,
		Met:         func(result string) { s.Metrics.Handshakes.WithLabelValues(result).Inc() },
		Ready:       func() bool { return s.upkeep.Ready() && s.Tickets.Asked() },
		Controller:  s.Installation.Name, TrustDomain: s.Installation.TrustDomain(), Clock: s.Clock, Logger: s.Logger,
	}
	if s.Vault != nil { // a nil client in the interface would not be nil
		d.Logins = s.Vault
	}
	return agentapi.New(d)
}

// drained starts the drain, hands over leadership, and waits until balancers should have stopped sending requests.
func (s *server) drained() {
	over := s.drain.Begin()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	if err := s.node.HandOver(ctx); err != nil {
		s.Logger.Warn("failed to hand over leadership before the stop", "error", err)
	}
	<-over
}
