// Package agentapi serves the agent protocol (csm.agent.v1) over mutual TLS. It identifies a caller by its certificate,
// checks with fleet that the identity is still valid, and passes each request to fleet, issuance or the ledger. It
// keeps one stream per agent and pushes targets, proof tasks and results as soon as they change.
//
// Apply, not this package, decides about moves. This package refuses:
//   - calls without an identity, except Join;
//   - identities that are suspended, revoked, replaced or expired;
//   - agents that are too old or too new;
//   - clocks that are more than ten minutes off;
//   - messages that exceed their bounds, and calls that exceed the rate limit.
//
// It holds only soft state: the streams that are open here, and when each last received a message.
package agentapi

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/relay"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/bounds"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Limits of the agent port.
const (
	// MaxMessage limits a request and MaxInventory an inventory, in bytes.
	MaxMessage   = 1 << 20
	MaxInventory = 4 << 20
	// MaxSkew is how far an agent's clock may be off.
	MaxSkew = 10 * time.Minute
	// RenewalGrace is how long after its expiry an identity may still be renewed. Expiry is not revocation.
	RenewalGrace = 180 * 24 * time.Hour
	// ConnectionAge closes connections after an hour, give or take 10%, so that agents rebalance across controllers.
	ConnectionAge = time.Hour
)

// Issuer signs all certificates. *issuance.Issuance implements it.
type Issuer interface {
	Issue(ctx context.Context, r issuance.Request) (*issuance.Issued, error)
	// IssueIdentity signs a system identity for the key of csr. The same request ID gets the same answer.
	IssueIdentity(ctx context.Context, id identity.ID, csr []byte, actor, requestID string) (chain, bundle [][]byte, err error)
}

// Deps are the dependencies of a Server.
type Deps struct {
	Fleet   *registry.Fleet
	Joining *joining.Joining
	Store   *state.Store
	Log     state.Log
	Issuer  Issuer
	// Linearize waits until this controller has applied every acknowledged write. It may be nil with a single
	// controller.
	Linearize func(ctx context.Context) error
	// Tickets encrypts session tickets and decrypts those of every controller. Nil disables session resumption.
	Tickets func() *tls.Config
	// Ready reports whether this controller can serve agents. While it cannot, peers are refused before the handshake.
	// Nil means always ready.
	Ready func() bool
	// Met receives the result of each handshake: full, resumed, failed, crowded or no-leader. It may be nil.
	Met func(result string)
	// Grace reports whether identities that expired more than RenewalGrace ago may be renewed. Nil means no.
	Grace func() bool
	// SystemCA tells agents what to do during a rotation of the system CA, and records their progress. It is nil if the
	// system CA never rotates.
	SystemCA SystemCA
	// RetiredRoots returns the retired roots of the system CA. An agent with an identity from one of them gets only an
	// error that explains what to do. It may be nil.
	RetiredRoots func() []*x509.Certificate
	// Emergency reports whether a cluster's certificates are being replaced because their CA is no longer trustworthy.
	// Nil means never.
	Emergency func(ctx context.Context, cluster string) (bool, error)
	// Logins provides Cassandra logins for agents. It is nil if this controller has none.
	Logins Logins
	// RingLogin returns the agents' login to a connected ring. With a node's identity, it maps that instead. It may be nil.
	RingLogin func(ctx context.Context, cluster, identity string) (role string, password []byte, err error)
	// JMXLogins returns the logins of a cluster's tools. It is nil only if RingLogin is.
	JMXLogins func(ctx context.Context, cluster string) ([]*agentv1.JMXLogin, error)
	// MedusaFiles serves the Medusa of a node, given by its full name. It may be nil.
	MedusaFiles func(ctx context.Context, node, actor string, r *agentv1.GetMedusaFilesRequest) (*agentv1.GetMedusaFilesResponse, error)
	// AddNames may give a node, by its full name, more names for its next certificate. It may be nil.
	AddNames func(ctx context.Context, node string) error
	// Relays asks agents for connections to their CQL ports. If it is nil, none is asked.
	Relays *relay.Relays
	// Controller is this controller's name. TrustDomain is the SPIFFE trust domain of the system.
	Controller  string
	TrustDomain string
	Clock       clockwork.Clock
	// Jitter returns a number in [0, 1). Nil selects a random one for each call.
	Jitter func() float64
	Logger *slog.Logger
	// Events records denied calls. It may be nil.
	Events *events.Recorder
	// Activity takes what agents read in Cassandra's audit log. It may be nil.
	Activity Activity
	// Tracer is nil if tracing is off.
	Tracer *tracing.Tracer
}

// Server implements agentv1.AgentServiceServer.
type Server struct {
	agentv1.UnimplementedAgentServiceServer
	Deps

	limits limits
	turns  turns
	places places
	// podIssuers holds the keys that pod rules have fetched.
	podIssuers idtoken.Cache
	// rollbackLog keeps thousands of refused agents from filling the log.
	rollbackLog rate.Sometimes
	quorumCheck singleflight.Group

	connects, reports, lists, disconnects writeSlots

	// roots returns the roots of the system CA. TLSConfig sets it.
	roots func() []*x509.Certificate

	mu         sync.Mutex
	sessions   map[string]*session // by node
	closed     bool
	stop       chan struct{}
	background sync.WaitGroup
}

// New returns a Server.
func New(d Deps) *Server {
	if d.Clock == nil {
		d.Clock = clockwork.NewRealClock()
	}
	if d.Jitter == nil {
		d.Jitter = rand.Float64
	}
	if d.Logger == nil {
		d.Logger = slog.New(slog.DiscardHandler)
	}
	if d.Grace == nil {
		d.Grace = func() bool { return false }
	}
	if d.Ready == nil {
		d.Ready = func() bool { return true }
	}
	if d.Met == nil {
		d.Met = func(string) {}
	}
	if d.RetiredRoots == nil {
		d.RetiredRoots = func() []*x509.Certificate { return nil }
	}
	if d.Emergency == nil {
		d.Emergency = func(context.Context, string) (bool, error) { return false, nil }
	}
	if d.Relays == nil {
		d.Relays = &relay.Relays{}
	}
	if d.Linearize == nil {
		d.Linearize = func(context.Context) error { return nil }
	}
	return &Server{Deps: d, sessions: map[string]*session{}, stop: make(chan struct{}),
		rollbackLog: rate.Sometimes{Interval: time.Minute},
		connects:    make(writeSlots, streamWrites), disconnects: make(writeSlots, streamWrites),
		reports: make(writeSlots, streamWrites), lists: make(writeSlots, listWrites)}
}

// TLSConfig returns the port's TLS configuration. A joining agent has no certificate; every other peer needs an agent
// certificate of this system. The chain from own should end with the system CA, so that a joining agent can check its
// pin.
func (s *Server) TLSConfig(own func() (*tls.Certificate, error), roots func() []*x509.Certificate) *tls.Config {
	s.roots = roots
	v := identity.Verifier{
		Roots: func() []*x509.Certificate { return slices.Concat(roots(), s.RetiredRoots()) }, TrustDomain: s.TrustDomain,
		Kinds: []identity.Kind{identity.Agent}, Now: s.Clock.Now,
		IgnoreExpiry: func(leaf *x509.Certificate) bool {
			return !s.Clock.Now().After(leaf.NotAfter.Add(RenewalGrace)) || s.Grace()
		},
	}
	c := identity.ServerConfig(own, tls.RequestClientCert, v)
	if s.Tickets != nil {
		identity.Resume(c, v, s.Tickets)
	}
	return c
}

// GRPCServer returns the port's server with this service registered. Call Close before its GracefulStop, because
// streams are long-lived.
func (s *Server) GRPCServer(tlsConfig *tls.Config, more ...grpc.ServerOption) *grpc.Server {
	opts := []grpc.ServerOption{
		grpc.Creds(newHandshakeQueue(credentials.NewTLS(tlsConfig), s.Ready, s.stop, s.Met)),
		grpc.MaxRecvMsgSize(MaxInventory),
		grpc.MaxConcurrentStreams(32),
		grpc.ConnectionTimeout(startWait + helloWait + handshakeWait + handshakeTimeout),
		// gRPC's default of 32 kB each way would be most of an idle agent's memory.
		grpc.ReadBufferSize(4 << 10), grpc.WriteBufferSize(8 << 10),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionAge: ConnectionAge,
			MaxConnectionAgeGrace: 30 * time.Second, Time: 30 * time.Second, Timeout: 30 * time.Second}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 10 * time.Second, PermitWithoutStream: true}),
		grpc.ChainUnaryInterceptor(s.guardUnary, s.admitUnary, bounds.UnaryServer, s.traceUnary),
		grpc.ChainStreamInterceptor(s.guardStream, s.admitStream, bounds.StreamServer),
	}
	g := grpc.NewServer(append(opts, more...)...)
	agentv1.RegisterAgentServiceServer(g, s)
	s.inBackground("end stale streams", s.endStaleStreams)
	return g
}

// inBackground starts work that Close waits for.
func (s *Server) inBackground(work string, do func()) {
	s.background.Go(func() {
		_ = panics.Catch(s.Logger, work, func() error { // the panic is logged
			do()
			return nil
		})
	})
}

// Close ends all streams; agents connect to another controller.
func (s *Server) Close() {
	s.mu.Lock()
	if !s.closed {
		s.closed = true
		close(s.stop)
	}
	s.mu.Unlock()
	s.background.Wait()
}

// LastSeen returns when an agent last sent a message on its stream to this controller. It returns false if the agent
// has no stream here.
func (s *Server) LastSeen(node string) (time.Time, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c, ok := s.sessions[node]; ok {
		return time.UnixMilli(c.lastSeen.Load()), true
	}
	return time.Time{}, false
}

// Streams returns the number of open streams.
func (s *Server) Streams() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessions)
}

// isPresent implements storeupdate.Present. For its own streams, this controller is more up to date than the state.
func (s *Server) isPresent(node, controller string) bool {
	if controller == s.Controller || controller == "" {
		_, here := s.LastSeen(node)
		return here
	}
	return true
}

// readWithCatchUp calls read and, if that fails, catches up with the leader and calls it again. A lagging controller must not
// refuse what another one has just granted.
func readWithCatchUp[T any](ctx context.Context, s *Server, read func() (T, error)) (T, error) {
	v, err := read()
	if err == nil {
		return v, nil
	}
	if lerr := s.Linearize(ctx); lerr != nil {
		return v, lerr
	}
	return read()
}
