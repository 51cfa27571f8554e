// Package rest is a controller's REST layer. It decodes, authenticates and authorises a request, calls a domain
// package, and encodes the response.
//
// It owns no state and makes no decisions about certificates, clusters or controllers. It denies by default: every
// route names a declared permission, or says that it is Public. It also refuses oversized requests, excessive request
// rates and unknown parameters, so that a misspelt filter cannot return everything.
//
// Every error is a problem document (RFC 9457) that says what to do next. A resource looks the same in every list,
// response and event. The OpenAPI document is generated from the handlers.
package rest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/http"
	"runtime"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"github.com/go-chi/chi/v5"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest/apidoc"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Quorum says how fresh the state of this controller is.
type Quorum interface {
	Linearize(ctx context.Context) error
	CatchUp(ctx context.Context) error
	Age() time.Duration
}

// State is what watches and idempotent retries need. *state.Store implements it.
type State interface {
	Applied() uint64
	WaitApplied(ctx context.Context, index uint64) error
	Watch(names ...string) *state.Watch
	Changes(ctx context.Context, prefix string, since uint64, limit int) (changes []state.Change, oldest uint64, err error)
	KeptAt(ctx context.Context, id, kind string, request []byte) (time.Time, error)
}

// Guardian knows the holders of client certificates.
type Guardian interface {
	// Authenticate identifies the user of a client certificate whose chain is already verified.
	Authenticate(ctx context.Context, leaf *x509.Certificate, id identity.ID) (*Principal, error)
	// RenewalDue reports whether the caller should renew its client certificate.
	RenewalDue(ctx context.Context, who *Principal) bool
}

// Deps holds the dependencies of the API. They are required unless noted otherwise.
type Deps struct {
	// Name is this controller's name. TrustDomain is the system's trust domain.
	Name, TrustDomain string
	// Roots returns the system bundle, which client certificates must chain to.
	Roots  func() []*x509.Certificate
	Guard  Guardian
	Quorum Quorum
	State  State
	Clock  clockwork.Clock
	// Events records denied and refused requests. It may be nil.
	Events *events.Recorder
	// JudgeClock returns an error if the local clock is known to be wrong. It may be nil.
	JudgeClock func() error
	Logger     *slog.Logger
	Limits     Limits
	// Tracer is nil if tracing is off.
	Tracer *tracing.Tracer
	// Schemas may be the registry of an earlier handler with the same routes. This handler then derives no schema, and only
	// reads the registry. If it is nil, the handler has its own.
	Schemas huma.Registry
}

// Limits restricts requests. Zero fields take their values from DefaultLimits.
type Limits struct {
	// Body bounds a request's body, in bytes.
	Body int64
	// Timeout limits each request, except watches and those of package slow.
	Timeout time.Duration
	// PerSecond and Burst limit each caller's request rate. Excess requests get status 429.
	PerSecond float64
	Burst     int
	// Watches is how many watches each caller may have open.
	Watches int
	// Bookmark is how often an idle watch sends a keep-alive event.
	Bookmark time.Duration
	// ReadAge is the age of the state beyond which reads get status 503. Zero allows any age.
	ReadAge time.Duration
}

// DefaultLimits returns limits that are generous for people and tools but stop a runaway loop.
func DefaultLimits() Limits {
	return Limits{Body: 256 << 10, Timeout: 30 * time.Second, PerSecond: 100, Burst: 300, Watches: 32, Bookmark: 15 * time.Second}
}

func (l Limits) fill() Limits {
	d := DefaultLimits()
	if l.Body == 0 {
		l.Body = d.Body
	}
	if l.Timeout == 0 {
		l.Timeout = d.Timeout
	}
	if l.PerSecond == 0 {
		l.PerSecond = d.PerSecond
	}
	if l.Burst == 0 {
		l.Burst = d.Burst
	}
	if l.Watches == 0 {
		l.Watches = d.Watches
	}
	if l.Bookmark == 0 {
		l.Bookmark = d.Bookmark
	}
	return l
}

// API is what features add their routes to.
type API struct {
	Deps
	api      huma.API
	verifier *identity.Remembering
	renewing *identity.Remembering
	callers  *callers
	room     room
	public   http.ServeMux
	// kinds holds, for each watchable collection, a function that reads one resource.
	kinds   map[string]func(ctx context.Context, name string) (any, error)
	inReach map[string]func(ctx context.Context, reach Reach, name string) bool
	// versions holds, by the path of its GET operation, how to read the ETag of a resource.
	versions map[string]versionReader
	// catalogue holds the declared permissions. required maps a permission to an operation that needs it, and listedWith
	// a collectionPattern to the permission of its list.
	catalogue            Permissions
	required, listedWith map[string]string
	authenticators       []Authenticator
	// Authorizer is set by the access feature. Without one, every operation that needs a permission fails.
	Authorizer Authorizer
	// eventTypes holds the declared types of audit events.
	eventTypes []events.Type
	// Exists returns an error if the tenant or one of the clusters does not exist. If nil, nothing is checked.
	Exists func(ctx context.Context, tenant string, clusters []string) error

	// RequirePlan refuses grave operations without the hash of their plan.
	RequirePlan  bool
	dangers      map[string]Danger
	interceptors []Interceptor
}

// Routes registers the routes of one feature.
type Routes func(*API)

// HandlePublic serves a path outside /v1/ without authentication. The pattern is that of http.ServeMux.
func (s *API) HandlePublic(pattern string, h http.Handler) { s.public.Handle(pattern, h) }

// New makes the handler of the API port. Serve it with TLSConfig.
func New(d Deps, features ...Routes) http.Handler {
	h, _ := build(d, features)
	return h
}

// OpenAPI returns the OpenAPI 3.1 document of the routes as YAML. It calls no handler.
func OpenAPI(features ...Routes) ([]byte, error) {
	_, api := build(Deps{Clock: clockwork.NewRealClock(), Logger: slog.New(slog.DiscardHandler)}, features)
	doc, err := apidoc.Complete(api.OpenAPI())
	return doc.YAML, err
}

func build(d Deps, features []Routes) (http.Handler, huma.API) {
	if d.Clock == nil {
		d.Clock = clockwork.NewRealClock()
	}
	if d.Logger == nil {
		d.Logger = slog.New(slog.DiscardHandler)
	}
	d.Limits = d.Limits.fill()
	s := &API{Deps: d, kinds: map[string]func(context.Context, string) (any, error){}, callers: newCallers(d.Limits, d.Clock),
		room: room{free: roomPerCore * runtime.GOMAXPROCS(0)}}
	s.verifier = &identity.Remembering{Verifier: identity.Verifier{Roots: d.Roots, TrustDomain: d.TrustDomain,
		Kinds: []identity.Kind{identity.Admin}, Now: d.Clock.Now}}
	s.catalogue, s.required, s.listedWith = Permissions{}, map[string]string{}, map[string]string{}
	s.inReach = map[string]func(context.Context, Reach, string) bool{}
	s.versions = map[string]versionReader{}
	s.renewing = s.verifierOfRenewals()
	r := chi.NewRouter()
	r.Use(openExchange, acceptFullNames)
	r.Use(s.begin, s.recoverPanic, refuseOldCSM, s.bound, s.enter)
	r.NotFound(s.notFound)
	r.MethodNotAllowed(s.methodNotAllowed)
	s.api = humachi.New(r, apiConfig())
	if d.Schemas != nil { // set after humachi.New, which writes to the registry of its configuration
		s.api.OpenAPI().Components.Schemas = d.Schemas
	}
	s.api.UseMiddleware(s.admit)
	for _, add := range features {
		add(s)
	}
	s.serveSocket(r)
	s.checkDeclared()
	s.documentETags()
	s.serveDocument(r)
	return r, s.api
}

func apiConfig() huma.Config {
	c := huma.DefaultConfig("Cassandra Security Manager", "v1")
	c.Info.Description = "Resources are named after Google's AIP-122: the name of a resource is its path under /v1/. " +
		"Errors are problem documents (RFC 9457) with a stable reason and a remedy. " +
		"Reads answer from the controller asked (header CSM-Age says how old that is) or, with consistency=linearizable, as of now. " +
		"Send an API key, an access token or a client certificate; x-csm-permission is what the caller's role must allow. " +
		"Later releases add fields and enum values to responses, so a client must accept unknown ones."
	c.OpenAPIPath = "/v1/openapi"
	c.DocsPath = ""
	c.SchemasPath = ""
	c.CreateHooks = nil // no $schema links in responses, so a resource looks the same everywhere
	c.RejectUnknownQueryParameters = true
	c.Components.SecuritySchemes = map[string]*huma.SecurityScheme{
		"bearer":        {Type: "http", Scheme: "bearer", Description: "an API key, or the access token of a session"},
		"administrator": {Type: "mutualTLS", Description: "client certificate made by `csm-controller admin add NAME`"},
	}
	return c
}

// TLSConfig returns the TLS 1.3 configuration of the API port. The handshake requests a client certificate, but the
// handler verifies it. A client with a wrong certificate thus gets a helpful error instead of a TLS alert. Hybrid key
// exchange is preferred and csm always uses it. Browsers and tools without it may use a classical one.
func TLSConfig(own func() (*tls.Certificate, error)) *tls.Config {
	c := identity.Base()
	c.CurvePreferences = append(append([]tls.CurveID{}, identity.Hybrid...), tls.X25519, tls.CurveP384, tls.CurveP256)
	c.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return own() }
	c.ClientAuth = tls.RequestClientCert
	c.NextProtos = []string{"h2", "http/1.1"}
	return c
}
