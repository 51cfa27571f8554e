// Package rest is the REST door of a controller: decode, authenticate, authorise, call a domain package, encode.
//
// It owns no state and decides nothing about certificates, clusters or controllers. It refuses whoever shows no client
// certificate of an administrator (but for liveness, readiness and version), requests that are too large or too many,
// and parameters it does not know: a misspelt filter must not answer with everything. It keeps these promises: an error is a
// problem document (RFC 9457) that says what to do next; the resources of README.md look the same in every list, answer and
// event; the OpenAPI document is made from the code that serves.
package rest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"math"
	"net/http"
	"runtime"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"github.com/go-chi/chi/v5"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// AgeUnknown is the age of a state that no leader has confirmed since the start.
const AgeUnknown = time.Duration(math.MaxInt64)

// Quorum says how fresh the state of this controller is.
type Quorum interface {
	Linearize(ctx context.Context) error
	CatchUp(ctx context.Context) error
	Age() time.Duration
}

// State is what watches, repeats and the audit list need; *state.Store is one.
type State interface {
	Applied() uint64
	WaitApplied(ctx context.Context, index uint64) error
	Watch(names ...string) *state.Watch
	Changes(ctx context.Context, prefix string, since uint64, limit int) (changes []state.Change, oldest uint64, err error)
	KeptAt(ctx context.Context, id, kind string, request []byte) (time.Time, error)
	Audit(ctx context.Context, f state.AuditFilter, p state.AuditPage) (entries []state.AuditEntry, next string, err error)
}

// Guardian knows who may ask for what.
type Guardian interface {
	// Authenticate finds the person behind a client certificate whose chain was verified.
	Authenticate(ctx context.Context, leaf *x509.Certificate, id identity.ID) (Caller, error)
	// Allowed refuses a permission that the person's role does not hold on a resource or collection.
	Allowed(ctx context.Context, actor, permission, name string) error
	// RenewalDue says whether the person should exchange the client certificate for a newer one.
	RenewalDue(ctx context.Context, who Caller) bool
}

// Deps are what the kit needs. All are required.
type Deps struct {
	// Name of this controller, TrustDomain of the system.
	Name, TrustDomain string
	// Roots is the system bundle: who may be a client.
	Roots  func() []*x509.Certificate
	Guard  Guardian
	Quorum Quorum
	State  State
	Clock  clockwork.Clock
	// JudgeClock says that the clock is known to be wrong. It may be nil.
	JudgeClock func() error
	Logger     *slog.Logger
	Limits     Limits
}

// Limits bound what a caller may ask. Zero values are the defaults of DefaultLimits.
type Limits struct {
	// Body bounds a request's body, in bytes.
	Body int64
	// Timeout of one request, watches excepted.
	Timeout time.Duration
	// PerSecond requests and a Burst of them for each caller; above it 429.
	PerSecond float64
	Burst     int
	// Watches open at once, for each caller.
	Watches int
	// Bookmark is how often a silent watch says that it lives.
	Bookmark time.Duration
}

// DefaultLimits are generous for people and tools, and tight for a loop gone wild.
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
	// kinds read the resources of collections that can be watched.
	kinds map[string]func(ctx context.Context, name string) (any, error)
	// Exists refuses names below a tenant or cluster that is not there; nil refuses none.
	Exists func(ctx context.Context, tenant string, clusters []string) error
}

// Routes are those of one feature.
type Routes func(*API)

// New makes the handler of the API port. Serve it with TLSConfig.
func New(d Deps, features ...Routes) http.Handler {
	h, _ := build(d, features)
	return h
}

// OpenAPI is the OpenAPI 3.1 document of the routes, as YAML. None of them is called.
func OpenAPI(features ...Routes) ([]byte, error) {
	_, api := build(Deps{Clock: clockwork.NewRealClock(), Logger: slog.New(slog.DiscardHandler)}, features)
	return api.OpenAPI().YAML()
}

func build(d Deps, features []Routes) (http.Handler, huma.API) {
	if d.Clock == nil {
		d.Clock = clockwork.NewRealClock()
	}
	if d.Logger == nil {
		d.Logger = slog.New(slog.DiscardHandler)
	}
	d.Limits = d.Limits.fill()
	s := &API{Deps: d, kinds: map[string]func(context.Context, string) (any, error){}, callers: newCallers(d.Limits, d.Clock), room: room{free: roomPerCore * runtime.GOMAXPROCS(0)}}
	s.verifier = &identity.Remembering{Verifier: identity.Verifier{Roots: d.Roots, TrustDomain: d.TrustDomain, Kinds: []identity.Kind{identity.Admin}, Now: d.Clock.Now}}
	s.renewing = s.verifierOfRenewals()
	r := chi.NewRouter()
	r.Use(s.begin, s.recoverPanic, s.bound, s.enter)
	r.NotFound(s.notFound)
	r.MethodNotAllowed(s.methodNotAllowed)
	s.api = humachi.New(r, apiConfig())
	s.api.UseMiddleware(s.admit)
	for _, add := range features {
		add(s)
	}
	r.Get("/docs", s.docs)
	return r, s.api
}

func apiConfig() huma.Config {
	c := huma.DefaultConfig("Cassandra Security Manager", "v1")
	c.Info.Description = "Resources are named after Google's AIP-122: the name of a resource is its path under /v1/. " +
		"Errors are problem documents (RFC 9457) with a stable reason and a remedy. " +
		"Reads answer from the controller asked (header CSM-Age says how old that is) or, with consistency=linearizable, as of now. " +
		"A client certificate is needed but where it says otherwise; x-csm-permission is what its holder's role must allow."
	c.OpenAPIPath = "/v1/openapi"
	c.DocsPath = ""
	c.SchemasPath = ""
	c.CreateHooks = nil // no $schema links in the answers: a resource is the same wherever it is read
	c.RejectUnknownQueryParameters = true
	c.Components.SecuritySchemes = map[string]*huma.SecurityScheme{"administrator": {Type: "mutualTLS", Description: "client certificate made by `csm-controller admin add NAME`"}}
	return c
}

// TLSConfig is the TLS of the API port: 1.3, hybrid key exchange first. A client certificate is asked for, and looked at by
// the handler, so that who has the wrong one gets an answer that says what to do instead of an alert. Browsers and tools
// that have no hybrid key exchange yet are let in with a classical one; csm always uses a hybrid one.
func TLSConfig(own func() (*tls.Certificate, error)) *tls.Config {
	c := identity.Base()
	c.CurvePreferences = append(append([]tls.CurveID{}, identity.Hybrid...), tls.X25519, tls.CurveP384, tls.CurveP256)
	c.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return own() }
	c.ClientAuth = tls.RequestClientCert
	c.NextProtos = []string{"h2", "http/1.1"}
	return c
}
