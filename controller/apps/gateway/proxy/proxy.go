// Package proxy is a running gateway: the metadata service of a Secure Connect Bundle, and a router of TLS connections.
//
// It never decrypts CQL. It connects only to addresses of the routing table that its Source gave it: what a
// client sends selects a route, and never becomes an address.
package proxy

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"
)

// DefaultMaxConnections is the limit of open CQL connections unless Options sets one.
const DefaultMaxConnections = 10_000

// Source is the controllers, as one gateway sees them.
type Source interface {
	// Routes returns NotFound if the gateway does not exist.
	Routes(ctx context.Context) (RoutingTable, error)
	// Certify signs the certificate of the metadata service. csr is DER.
	Certify(ctx context.Context, csr []byte) (MetadataCertificate, error)
}

// RoutingTable is all that a gateway process knows.
type RoutingTable struct {
	Host         string      `json:"host" example:"cql.example.com"`
	MetadataPort int         `json:"metadataPort" example:"29080"`
	CQLPort      int         `json:"cqlPort" example:"29042"`
	Datacenter   string      `json:"datacenter" example:"dc1" doc:"the data centre that drivers treat as local"`
	Authority    string      `json:"authority" example:"tenants/default/authorities/root" doc:"signs the metadata service's certificate"`
	Anchors      [][]byte    `json:"anchors" doc:"DER; the metadata service answers clients with a certificate under one of these"`
	Issuers      [][]byte    `json:"issuers,omitempty" doc:"DER; CAs below the anchors, which complete the chain of a client"`
	Routes       []NodeRoute `json:"routes"`
}

// NodeRoute leads to the CQL port of one node.
type NodeRoute struct {
	HostID    string `json:"hostId" example:"0b9a1c1e-5d0c-4f0e-9a55-3c1f2f6f7a10"`
	Address   string `json:"address" example:"10.0.0.1:9042"`
	Local     bool   `json:"local" doc:"the node is in the gateway's data centre"`
	Running   bool   `json:"running"`
	LacksName bool   `json:"lacksName,omitempty" doc:"its certificate lacks the gateway's host, so drivers refuse it"`
}

// MetadataCertificate is a certificate of the metadata service.
type MetadataCertificate struct {
	Chain     [][]byte  `json:"chain" doc:"DER, leaf first"`
	Authority string    `json:"authority" example:"tenants/default/authorities/root"`
	RenewTime time.Time `json:"renewTime"`
}

// Options configure a Proxy.
type Options struct {
	// Name is the gateway's full name, for metrics and logs.
	Name           string
	Source         Source
	MaxConnections int
	Clock          clockwork.Clock
	Logger         *slog.Logger
	// StateFile keeps the routes, the certificate and its key for Restore. If it is empty, nothing is stored.
	StateFile string
}

// Proxy serves one gateway. Run Follow, ServeCQL and ServeMetadata side by side.
type Proxy struct {
	Options
	routes      atomic.Pointer[routes]
	certificate atomic.Pointer[tls.Certificate]
	// refreshNow and routesRead wake the two loops of Follow.
	refreshNow, routesRead chan struct{}
	cql, metadata          *connections
	counters               counters
	saver                  saver
}

// New returns a Proxy that refuses all clients until Follow has read the routes.
func New(o Options) *Proxy {
	o.Logger = o.Logger.With("gateway", o.Name)
	p := &Proxy{Options: o, refreshNow: make(chan struct{}, 1), routesRead: make(chan struct{}, 1),
		cql: newConnections(cmp.Or(o.MaxConnections, DefaultMaxConnections)), metadata: newConnections(maxMetadataConnections)}
	p.saver.failures = failureLog{log: o.Logger, failed: "failed to save the state; a restart will need a controller",
		recovered: "saved the state again"}
	p.routes.Store(&routes{replaced: make(chan struct{})})
	return p
}

// Follow keeps the routes and the certificate current until ctx ends. While the Source fails, the last ones stay in use.
func (p *Proxy) Follow(ctx context.Context) error {
	var both sync.WaitGroup
	both.Go(func() { p.followRoutes(ctx) })
	both.Go(func() { p.renewCertificate(ctx) })
	both.Wait()
	return nil
}

// ErrNoGateway means that the proxy has no routes at all.
var ErrNoGateway = errors.New("the gateway does not exist, or no controller has answered yet")

// ErrNoRoute means that no node can take clients through the gateway, for example because none has TLS for them yet.
var ErrNoRoute = errors.New("no node of the local data centre has a route")

// ErrNoNodeRuns means that the gateway is sound, and lacks only a running Cassandra.
var ErrNoNodeRuns = errors.New("no node of the local data centre runs")

// Ready returns what keeps the gateway from serving a new driver, or nil.
func (p *Proxy) Ready() error {
	r, c := p.routes.Load(), p.certificate.Load()
	switch {
	case r.Host == "":
		return ErrNoGateway
	case len(r.contactPoints) == 0:
		return ErrNoRoute
	case !r.contactPoints[0].Running:
		return ErrNoNodeRuns
	case r.contactPoints[0].LacksName:
		return errors.New("the nodes' certificates lack the name " + r.Host + " until a rollout; `csm gateway get` names the command")
	case c == nil || p.Clock.Now().After(c.Leaf.NotAfter):
		return errors.New("the metadata service has no valid certificate")
	}
	return nil
}

// Close closes both listeners and all connections. It does not wait for clients, because drivers never close an idle pool.
func (p *Proxy) Close() {
	p.cql.close()
	p.metadata.close()
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
