// Package server wires a controller: it lists the features, and opens, runs and stops them in order. It is the only
// package that knows all others.
//
// Nothing is served before the log and the state have passed the quorum's startup checks. A fault that puts the state in
// doubt ends the process.
package server

import (
	"context"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/sync/errgroup"

	"github.com/cassandra-security-manager/csm/controller/fleet/agentapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/routing"
	"github.com/cassandra-security-manager/csm/controller/fleet/systemca/systemcaapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultkeys"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing/otlp"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/metrics"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/upkeep"
	"github.com/cassandra-security-manager/csm/shared/owner"
)

// Server is a running controller.
type Server struct {
	cfg settings.Config
	in  datadir.Installation
	id  *datadir.Identity
	dom *domain.Domain
	// router takes the work of bound tenants to their regions.
	router *routing.Router
	// jobs runs long work.
	jobs *jobs.Jobs
	// copies makes and verifies backups.
	copies *backup.Backups
	// archiveBucket is nil unless archive.to is set.
	archiveBucket *archivebucket.Store
	// tokens are the HSMs of this controller, and peers the way to those of others.
	tokens *hsm.Tokens
	peers  *hsmapi.Peers
	// uses records what the tokens and Vault do.
	uses *hsmlog.Recorder
	// events records the audit events that no command describes.
	events *events.Recorder
	// vault is nil without one.
	vault    *vault.Client
	vaultUse *vaultapi.Local
	// keeper maintains the key that opens the keyring.
	keeper *localkek.Keeper
	drain  *ports.Drain
	// traces is nil if tracing is off.
	traces *otlp.Exporter
	// drill is the part of this controller in drills: all that may fail here on purpose asks its simulator.
	drill  *drill.Member
	upkeep *upkeep.Upkeep
	log    *slog.Logger
}

// Run runs a controller until the context ends. ready is called once, when every port is open.
func Run(ctx context.Context, cfg settings.Config, log *slog.Logger, ready func()) error {
	d := datadir.Dir(cfg.DataDir)
	if err := owner.Check(cfg.DataDir); err != nil {
		return err
	}
	in, err := d.InstallationOf(cfg.Name)
	if err != nil {
		return err
	}
	if err := d.Tidy(); err != nil {
		return err
	}
	upkeep.ReleaseReserve(cfg.DataDir, log)
	id, err := datadir.OpenIdentity(d)
	if err != nil {
		return err
	}
	s := &Server{cfg: cfg, in: in, id: id, drain: ports.NewDrain(clockwork.NewRealClock()), log: log.With("controller", in.Name)}
	if s.vault, err = settings.UseVault(cfg, s.log); err != nil {
		return err
	}
	if s.traces, err = otlp.Open(ctx, cfg.Tracing, in.Name, cfg.Region, s.log); err != nil {
		return err
	}
	defer s.traces.Close()
	if s.traces != nil {
		s.log = tracing.Logger(s.log)
	}
	stopLists := s.serveSavedLists()
	kek, err := settings.AwaitKEK(ctx, d, cfg, s.vault, s.log)
	stopLists()
	if err != nil {
		return err
	}
	return s.run(ctx, kek, ready)
}

// fatal ends the process after a fault that puts its state in doubt. The supervisor restarts it, and the startup checks
// decide what can be repaired.
func (s *Server) fatal(err error) {
	s.log.Error("cannot continue safely; stopping", "error", err)
	os.Exit(1)
}

func (s *Server) run(ctx context.Context, kek *keyring.KEK, ready func()) error {
	ccfg, err := domain.ConsensusConfig(s.cfg, s.in, s.id, kek, s.fatal, s.log)
	if err != nil {
		return err
	}
	if _, err := consensus.Prepare(ctx, ccfg); err != nil {
		return err
	}
	store, err := domain.OpenStore(ctx, s.cfg, s.in, Modules(), s.fatal, s.log)
	if err != nil {
		return err
	}
	defer store.Close()
	if ccfg.Listener, err = ports.Listen("listen.cluster", s.cfg.Listen.Cluster); err != nil {
		return err
	}
	if s.tokens, err = hsm.New(s.cfg.HSM, s.log); err != nil {
		return err
	}
	s.tokens.RememberPINs(s.cfg.DataDir)
	s.tokens.SetKeyLister(func(ctx context.Context) ([]keyring.HeldKey, error) { return keyring.HeldKeys(ctx, store, keyring.HSM) })
	s.drill = &drill.Member{Name: s.in.Name, Store: store, Simulator: &simulate.Simulator{}}
	s.tokens.Drill(s.drill.Simulator.TokenLost)
	ccfg.Drill, ccfg.Clock = s.drill.Simulator, s.drill.Simulator.Clock()
	s.upkeep = &upkeep.Upkeep{Config: s.cfg, Installation: s.in, Identity: s.id, Logger: s.log}
	ccfg.Able, ccfg.SignMember, ccfg.Tracer = s.upkeep.Able, s.upkeep.SignController, s.traces.Tracer()
	node, err := consensus.Open(ctx, ccfg, store)
	if err != nil {
		return err
	}
	defer node.Close()
	s.dom = domain.Assemble(s.cfg, s.in, kek, store, node)
	if err := s.useArchiveBucket(); err != nil {
		return err
	}
	s.upkeep.Domain = s.dom
	s.dom.Publisher.SaveLists(datadir.Dir(s.cfg.DataDir).Path(datadir.CRLs), s.log)
	s.dom.Issuance.Report(s.log)
	s.events = events.NewRecorder(s.dom.Sealing.Events(state.AppendEvents(store, node)), clockwork.NewRealClock(), s.log)
	s.uses = hsmlog.NewRecorder(s.in.Name, node, clockwork.NewRealClock())
	s.tokens.Observe(s.uses.Note)
	s.dom.Keyring.SetUseLog(s.uses)
	s.dom.Keyring.Use(keyring.HSM, s.tokens)
	if s.vault != nil {
		s.dom.Keyring.Use(keyring.Vault, s.uses.VaultKeys(vaultkeys.New(s.vault, s.dom.Keyring)))
	}
	s.vaultUse = s.localVault(kek)
	s.peers = hsmapi.NewPeers(s.in.Name, s.cfg.Region, node)
	s.tokens.SetPeers(s.peers)
	// With open keys from the first request on; unsealLoop tells what is wrong, and tries again.
	if err := s.dom.Keyring.Unseal(ctx); err != nil {
		s.log.Debug("the keyring is not open yet", "error", err)
	}
	s.keeper = &localkek.Keeper{Controller: s.in.Name, KEK: kek, Ring: s.dom.Keyring, Quorum: node, Store: store,
		Clock: clockwork.NewRealClock(), Logger: s.log, Outside: s.cfg.Seal.Outside()}
	s.router = &routing.Router{Controller: s.in.Name, Region: s.cfg.Region, Store: store, Quorum: node, Unsealed: s.dom.Keyring.Unsealed}
	s.jobs = jobs.New(jobs.Options{Controller: s.in.Name, Store: store, Log: s.dom.Log, Clock: clockwork.NewRealClock(), Logger: s.log,
		Serves: s.router.Serves})
	if s.copies, err = s.backups(kek); err != nil {
		return err
	}
	return s.serve(ctx, ready)
}

// serve opens every port, then runs the loops beside them until the context ends, and the drain after it, or one of them fails.
func (s *Server) serve(stop context.Context, ready func()) error {
	life, end := context.WithCancel(context.WithoutCancel(stop))
	defer end()
	group, ctx := errgroup.WithContext(life)
	type listener struct {
		key, addr string
		serve     func(net.Listener) error
		stop      func(context.Context)
	}
	// Shutdown waits for every request, and a watch never ends by itself: watches are told to end.
	watches, endWatches := context.WithCancel(context.WithoutCancel(ctx))
	defer endWatches()
	services := s.services()
	services.APIPort, services.Traces = s.apiPort(), s.traces
	services.PushPort, services.AgentAddresses = push.NewPort(), s.agentAddresses
	services.APIPort.Refresh(ctx)
	routes, served := API(s.restDeps(), services)
	api := ports.HTTPServer(s.drain.Serve(ports.EndingWatches(watches, s.router.API(routes))), s.log)
	api.TLSConfig = services.APIPort.TLSConfig(rest.TLSConfig(s.id.Certificate))
	pki := ports.HTTPServer(s.router.PKI(s.dom.Publisher.PKIHandler()), s.log)
	agents := s.agentAPI()
	s.dom.Node.ServePeers(append(peerServices(served), s.router.ServePeers)...)
	agentServer := agents.GRPCServer(agents.TLSConfig(s.id.Certificate, s.id.Roots))
	lost := s.drill.Simulator.Door // in a drill that loses this controller, its clients lose it too
	open := []listener{
		{"listen.api", s.cfg.Listen.API, func(l net.Listener) error { return api.ServeTLS(lost(l), "", "") },
			func(ctx context.Context) { endWatches(); ports.StopHTTP(api)(ctx) }},
		{"listen.pki", s.cfg.Listen.PKI, func(l net.Listener) error { return pki.Serve(lost(l)) }, ports.StopHTTP(pki)},
		{"listen.agents", s.cfg.Listen.Agents, func(l net.Listener) error { return agentServer.Serve(lost(l)) }, func(ctx context.Context) {
			agents.Close()
			defer context.AfterFunc(ctx, agentServer.Stop)()
			agentServer.GracefulStop()
		}},
	}
	if s.cfg.Metrics != "" {
		scraped := ports.HTTPServer(s.drain.Serve(s.dom.Metrics.Handler(routes, metrics.Sources{Node: s.dom.Node, Turns: s.dom.Turns,
			Keyring: s.dom.Keyring, Identity: s.id, Features: served, Logger: s.log})), s.log)
		open = append(open, listener{"metrics", s.cfg.Metrics, scraped.Serve, ports.StopHTTP(scraped)})
	}
	for _, f := range served {
		for _, l := range f.Listeners {
			open = append(open, listener{l.Key, l.Address, func(port net.Listener) error { return l.Serve(lost(port)) }, l.Stop})
		}
	}
	admin, err := localadmin.Open(s.id.Dir, s.in.TrustDomain(), s.dom, s.keeper, s.log)
	if err != nil {
		return err
	}
	listeners := make([]net.Listener, len(open))
	for i, d := range open {
		if listeners[i], err = ports.Listen(d.key, d.addr); err != nil {
			return err
		}
		defer listeners[i].Close()
	}
	for i, d := range open {
		group.Go(func() error { return ports.Ended(d.serve(listeners[i])) })
		group.Go(func() error {
			<-ctx.Done()
			grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastAnswers)
			defer cancel()
			d.stop(grace)
			return nil
		})
	}
	group.Go(func() error { return ports.Ended(agentServer.Serve(lost(services.PushPort))) })
	group.Go(func() error { return admin.Run(ctx) })
	group.Go(func() error { return s.upkeep.Run(ctx, agents) })
	if s.vault != nil {
		group.Go(func() error { s.vault.Run(ctx); return nil })
	}
	for _, f := range served {
		for _, l := range f.Loops {
			group.Go(func() error { return l.Repeat(ctx, services.Env) })
		}
	}
	s.log.Info("controller runs", "region", s.cfg.Region, "api", s.cfg.Listen.API, "agents", s.cfg.Listen.Agents,
		"cluster", s.cfg.Listen.Cluster, "pki", s.cfg.Listen.PKI)
	if ready != nil {
		ready()
	}
	defer context.AfterFunc(stop, func() { s.drained(); end() })()
	return group.Wait()
}

// lastAnswers is how long requests may take that are under way when the ports close.
const lastAnswers = 8 * time.Second

func (s *Server) restDeps() rest.Deps {
	return rest.Deps{
		Tracer: s.traces.Tracer(),
		Name:   s.in.Name, TrustDomain: s.in.TrustDomain(), Roots: s.id.Roots,
		Guard:  systemcaapi.Guard{People: s.dom.People, SystemCA: s.dom.SystemCA, Clock: clockwork.NewRealClock()},
		Quorum: s.dom.Node, State: s.dom.Store, Limits: domain.APILimits, Clock: clockwork.NewRealClock(),
		JudgeClock: s.dom.JudgeClock, Logger: s.log,
	}
}

func (s *Server) env() feature.Env {
	return feature.Env{Controller: s.in.Name, Region: s.cfg.Region, SystemID: s.in.SystemID, DataDir: s.cfg.DataDir,
		Store: s.dom.Store, Log: s.dom.Log, Quorum: s.dom.Node, WhileOnDuty: s.router.WhileOnDuty, Jobs: s.jobs, Events: s.events,
		Clock: clockwork.NewRealClock(), Logger: s.log}
}

func (s *Server) services() Services {
	members := domain.Quorum{Node: s.dom.Node, Controller: s.in.Name, Keyring: s.dom.Keyring, Logger: s.log}
	return Services{Env: s.env(), Config: s.cfg, Drill: s.drill, Drills: s.drills(), Vault: s.vault, Region: s.cfg.Region,
		Store: s.dom.Store, Members: members, Authorities: s.dom.Authorities, Publisher: s.dom.Publisher, Ledger: s.dom.Ledger,
		Issuance: s.dom.Issuance, Rules: s.dom.Rules, Handout: s.dom.Handout,
		Fleet: s.dom.Fleet, Joining: s.dom.Joining, Rollouts: s.dom.Rollouts, Rotations: s.dom.Rotations,
		SystemCA: s.dom.SystemCA, People: s.dom.People, Grace: s.dom.Grace, Backups: s.copies,
		Archive: s.dom.Archive, ArchiveBucket: s.archiveBucket, Keyspace: s.dom.Keyspace, Router: s.router,
		Keyring: s.dom.Keyring, Keeper: s.keeper, Dialer: s.dom.Node, Tokens: s.tokens, Peers: s.peers, Uses: s.uses, VaultUse: s.vaultUse,
		Unsealed: s.dom.Keyring.Unsealed, Stopping: s.drain.Stopping, AfterApprove: members.Approved, Logger: s.log}
}

func (s *Server) agentAPI() *agentapi.Server {
	d := agentapi.Deps{
		Tracer: s.traces.Tracer(), Events: s.events,
		Fleet: s.dom.Fleet, Joining: s.dom.Joining, Store: s.dom.Store, Log: s.dom.Node, Issuer: s.router.Issuer(s.dom.Issuance),
		Linearize: s.dom.Node.Linearize, Grace: s.dom.Grace.Open,
		SystemCA: s.dom.SystemCA, RetiredRoots: s.upkeep.RetiredRoots,
		Emergency:  s.dom.Rotations.Emergency,
		Tickets:    s.dom.Tickets.Config,
		Met:        func(result string) { s.dom.Metrics.Handshakes.WithLabelValues(result).Inc() },
		Ready:      func() bool { return s.upkeep.Ready() && s.dom.Tickets.Asked() },
		Controller: s.in.Name, TrustDomain: s.in.TrustDomain(), Clock: clockwork.NewRealClock(), Logger: s.log,
	}
	if s.vault != nil { // a nil client in the interface would not be nil
		d.Logins = s.vault
	}
	return agentapi.New(d)
}

// drained starts the drain, hands over leadership, and waits until balancers should have stopped sending requests.
func (s *Server) drained() {
	over := s.drain.Begin()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	if err := s.dom.Node.HandOver(ctx); err != nil {
		s.log.Warn("failed to hand over leadership before the stop", "error", err)
	}
	<-over
}
