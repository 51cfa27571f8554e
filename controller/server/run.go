// Package server puts a controller together: it is the only package that knows all others. It owns the data folder and the
// life of the process: what is opened in which order, what runs beside it, and how it stops.
//
// It refuses to start on a folder that is not complete or belongs to another controller. It keeps this invariant: nothing is
// served before the quorum's start-up rules have passed the log and the state, and whatever is fatal to a promise of
// the state ends the process.
package server

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/agentapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/push"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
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
	"github.com/cassandra-security-manager/csm/shared/owner"
)

// Server is a running controller.
type Server struct {
	cfg Config
	in  installation
	id  *identityHolder
	dom *domain
	// jobs runs long work.
	jobs *jobs.Jobs
	// copies makes and verifies backups.
	copies *backup.Backups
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
	// ring is the keyring once there is one. Consensus asks about it earlier.
	ring atomic.Pointer[keyring.Keyring]
	// keeper maintains the key that opens the keyring.
	keeper *localkek.Keeper
	drain  *drain
	// traces is nil if tracing is off.
	traces *otlp.Exporter
	// drill is the part of this controller in drills: all that may fail here on purpose asks its simulator.
	drill *drill.Member
	// takesAgents and issues are what this controller can do for its region.
	takesAgents, issues atomic.Bool
	log                 *slog.Logger
}

// Run runs a controller until the context ends. ready is called once, when every port is open.
func Run(ctx context.Context, cfg Config, log *slog.Logger, ready func()) error {
	d := dataDir(cfg.DataDir)
	if err := owner.Check(cfg.DataDir); err != nil {
		return err
	}
	in, err := d.installationOf(cfg.Name)
	if err != nil {
		return err
	}
	if err := d.tidy(); err != nil {
		return err
	}
	releaseReserve(cfg.DataDir, log)
	id, err := openIdentity(d)
	if err != nil {
		return err
	}
	s := &Server{cfg: cfg, in: in, id: id, drain: newDrain(clockwork.NewRealClock()), log: log.With("controller", in.Name)}
	if s.vault, err = useVault(cfg, s.log); err != nil {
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
	kek, err := awaitKEK(ctx, d, cfg, s.vault, s.log)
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
	ccfg, err := consensusConfig(s.cfg, s.in, s.id, kek, s.fatal, s.log)
	if err != nil {
		return err
	}
	if _, err := consensus.Prepare(ctx, ccfg); err != nil {
		return err
	}
	store, err := openStore(ctx, s.cfg, s.in, s.fatal, s.log)
	if err != nil {
		return err
	}
	defer store.Close()
	if ccfg.Listener, err = listen("listen.cluster", s.cfg.Listen.Cluster); err != nil {
		return err
	}
	if s.tokens, err = hsm.New(s.cfg.HSM, s.log); err != nil {
		return err
	}
	s.tokens.RememberPINs(s.cfg.DataDir)
	s.tokens.KnowKeys(func(ctx context.Context) ([]keyring.HeldKey, error) { return keyring.HeldKeys(ctx, store, keyring.HSM) })
	s.drill = &drill.Member{Name: s.in.Name, Store: store, Simulator: &simulate.Simulator{}}
	s.tokens.Drill(s.drill.Simulator.TokenLost)
	ccfg.Drill, ccfg.Clock = s.drill.Simulator, s.drill.Simulator.Clock()
	ccfg.Able, ccfg.Tracer = s.able, s.traces.Tracer()
	ccfg.SignMember = func(ctx context.Context, name string, csr []byte) (chain, bundle [][]byte, err error) {
		return s.signController(ctx, name, csr)
	}
	node, err := consensus.Open(ctx, ccfg, store)
	if err != nil {
		return err
	}
	defer node.Close()
	s.dom = assemble(s.cfg, s.in, kek, store, node)
	s.dom.authorities.SaveLists(dataDir(s.cfg.DataDir).path(crlDir), s.log)
	s.dom.issuance.Report(s.log)
	s.events = events.NewRecorder(state.AppendEvents(store, node), clockwork.NewRealClock(), s.log)
	s.uses = hsmlog.NewRecorder(s.in.Name, node, clockwork.NewRealClock())
	s.tokens.Observe(s.uses.Note)
	s.dom.keyring.LogUses(s.uses)
	s.dom.keyring.Use(keyring.HSM, s.tokens)
	if s.vault != nil {
		s.dom.keyring.Use(keyring.Vault, s.uses.VaultKeys(newVaultKeys(s.vault, s.dom.keyring)))
	}
	s.vaultUse = s.localVault(kek)
	s.peers = hsmapi.NewPeers(s.in.Name, s.cfg.Region, node)
	s.tokens.Reach(s.peers)
	// With open keys from the first request on; unsealLoop tells what is wrong, and tries again.
	if err := s.dom.keyring.Unseal(ctx); err != nil {
		s.log.Debug("the keyring is not open yet", "error", err)
	}
	s.ring.Store(s.dom.keyring)
	s.keeper = &localkek.Keeper{Controller: s.in.Name, KEK: kek, Ring: s.dom.keyring, Quorum: node, Store: store,
		Clock: clockwork.NewRealClock(), Logger: s.log, Outside: s.cfg.Seal.outside()}
	s.jobs = jobs.New(jobs.Options{Controller: s.in.Name, Store: store, Log: s.dom.log, Clock: clockwork.NewRealClock(), Logger: s.log})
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
	s.dom.node.ServePeers(peerServices(served)...)
	api := s.httpServer(s.drain.serve(endingWatches(watches, routes)))
	api.TLSConfig = services.APIPort.TLSConfig(rest.TLSConfig(s.id.certificate))
	pki := s.httpServer(s.dom.authorities.PKIHandler())
	agents := s.agentAPI()
	agentServer := agents.GRPCServer(agents.TLSConfig(s.id.certificate, s.id.roots))
	lost := s.drill.Simulator.Door // in a drill that loses this controller, its clients lose it too
	doors := []listener{
		{"listen.api", s.cfg.Listen.API, func(l net.Listener) error { return api.ServeTLS(lost(l), "", "") },
			func(ctx context.Context) { endWatches(); stopHTTP(api)(ctx) }},
		{"listen.pki", s.cfg.Listen.PKI, func(l net.Listener) error { return pki.Serve(lost(l)) }, stopHTTP(pki)},
		{"listen.agents", s.cfg.Listen.Agents, func(l net.Listener) error { return agentServer.Serve(lost(l)) }, func(ctx context.Context) {
			agents.Close()
			defer context.AfterFunc(ctx, agentServer.Stop)()
			agentServer.GracefulStop()
		}},
	}
	if s.cfg.Metrics != "" {
		metrics := s.httpServer(s.drain.serve(s.metricsHandler(routes, served)))
		doors = append(doors, listener{"metrics", s.cfg.Metrics, metrics.Serve, stopHTTP(metrics)})
	}
	for _, f := range served {
		for _, l := range f.Listeners {
			doors = append(doors, listener{l.Key, l.Address, func(port net.Listener) error { return l.Serve(lost(port)) }, l.Stop})
		}
	}
	admin, err := s.adminSocket()
	if err != nil {
		return err
	}
	listeners := make([]net.Listener, len(doors))
	for i, d := range doors {
		if listeners[i], err = listen(d.key, d.addr); err != nil {
			return err
		}
		defer listeners[i].Close()
	}
	for i, d := range doors {
		group.Go(func() error { return ended(d.serve(listeners[i])) })
		group.Go(func() error {
			<-ctx.Done()
			grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastAnswers)
			defer cancel()
			d.stop(grace)
			return nil
		})
	}
	group.Go(func() error { return ended(agentServer.Serve(lost(services.PushPort))) })
	group.Go(func() error { return admin.run(ctx) })
	group.Go(func() error { return s.unsealLoop(ctx) })
	if s.vault != nil {
		group.Go(func() error { s.vault.Run(ctx); return nil })
	}
	group.Go(func() error { return s.identityLoop(ctx) })
	group.Go(func() error { return s.verifyLoop(ctx) })
	group.Go(func() error { return s.agentsLoop(ctx, agents) })
	group.Go(func() error { return s.regionsLoop(ctx, agents) })
	group.Go(func() error { return s.memoryLoop(ctx) })
	group.Go(func() error { return s.reserveLoop(ctx) })
	group.Go(func() error { return s.ticketLoop(ctx) })
	group.Go(func() error { return s.systemCALoop(ctx, agents) })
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

// ended turns the ends that a stop causes into success.
func ended(err error) error {
	if errors.Is(err, http.ErrServerClosed) || errors.Is(err, grpc.ErrServerStopped) || errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func stopHTTP(h *http.Server) func(context.Context) {
	return func(ctx context.Context) {
		if h.Shutdown(ctx) != nil {
			_ = h.Close()
		}
	}
}

// endingWatches ends watches with a context. Every other request ends by itself.
func endingWatches(end context.Context, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if rest.IsWatch(r) {
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(end, cancel)()
			r = r.WithContext(ctx)
		}
		next.ServeHTTP(w, r)
	})
}

// httpServer has every time limit that Go leaves open. Watches stream for longer than any write limit: the handler bounds
// the other requests.
func (s *Server) httpServer(h http.Handler) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: 30 * time.Second, IdleTimeout: 2 * time.Minute,
		MaxHeaderBytes: 32 << 10, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug)}
}

// unsealed reports whether this controller may use keys.
func (s *Server) unsealed() bool {
	ring := s.ring.Load()
	return ring != nil && ring.Unsealed()
}

func (s *Server) restDeps() rest.Deps {
	return rest.Deps{
		Tracer: s.traces.Tracer(),
		Name:   s.in.Name, TrustDomain: s.in.trustDomain(), Roots: s.id.roots,
		Guard:  accessapi.Guard{People: s.dom.people, SystemCA: s.dom.systemCA, Clock: clockwork.NewRealClock()},
		Quorum: s.dom.node, State: s.dom.store, Limits: apiLimits, Clock: clockwork.NewRealClock(),
		JudgeClock: s.dom.judgeClock, Logger: s.log,
	}
}

func (s *Server) env() feature.Env {
	return feature.Env{Controller: s.in.Name, Region: s.cfg.Region, SystemID: s.in.SystemID, DataDir: s.cfg.DataDir,
		Store: s.dom.store, Log: s.dom.log, Quorum: s.dom.node, Jobs: s.jobs, Events: s.events,
		Clock: clockwork.NewRealClock(), Logger: s.log}
}

func (s *Server) services() Services {
	return Services{Env: s.env(), Config: s.cfg, Drill: s.drill, Drills: s.drills(), Vault: s.vault, Region: s.cfg.Region,
		Store: s.dom.store, Members: quorum{s.dom.node, s}, Authorities: s.dom.authorities, Ledger: s.dom.ledger,
		Issuance: s.dom.issuance, Rules: s.dom.rules, Handout: s.dom.handout,
		Fleet: s.dom.fleet, Joining: s.dom.joining, Rollouts: s.dom.rollouts, Rotations: s.dom.rotations,
		SystemCA: s.dom.systemCA, People: s.dom.people, Grace: s.dom.grace, Backups: s.copies,
		Archive: s.dom.archive,
		Keyring: s.dom.keyring, Keeper: s.keeper, Dialer: s.dom.node, Tokens: s.tokens, Peers: s.peers, Uses: s.uses, VaultUse: s.vaultUse,
		Unsealed: s.dom.keyring.Unsealed, Stopping: s.drain.stopping, AfterApprove: s.approved, Logger: s.log}
}

func (s *Server) agentAPI() *agentapi.Server {
	d := agentapi.Deps{
		Tracer: s.traces.Tracer(), Events: s.events,
		Fleet: s.dom.fleet, Joining: s.dom.joining, Store: s.dom.store, Log: s.dom.node, Issuer: s.dom.issuance,
		Linearize: s.dom.node.Linearize, Grace: s.dom.grace.Open,
		SystemCA: s.dom.systemCA, RetiredRoots: s.retiredRoots,
		Emergency:  s.dom.rotations.Emergency,
		Tickets:    s.dom.tickets.Config,
		Met:        func(result string) { s.dom.metrics.handshakes.WithLabelValues(result).Inc() },
		Ready:      func() bool { return s.ready() && s.dom.tickets.Asked() },
		Controller: s.in.Name, TrustDomain: s.in.trustDomain(), Clock: clockwork.NewRealClock(), Logger: s.log,
	}
	if s.vault != nil { // a nil client in the interface would not be nil
		d.Logins = s.vault
	}
	return agentapi.New(d)
}
