// Package resttest serves the REST API of a controller over TLS, with the wiring of a real one. Tests of the handler and
// of its clients share it. It replaces only the folders, the clock and the quorum, which tests can make fail.
// Its password hashes and token keys are cheap. A login to a ring or a scan that would leave loopback fails the test.
package resttest

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// systemID is the ID that statetest gives its state. A controller reads only the backups that carry its own.
const systemID = "testcluster00000"

// TrustDomain is the trust domain of every World.
const TrustDomain = systemID + ".csm"

func init() { keyring.ScrubHeap = func() {} }

// World is one controller with its REST port, an authority "internal" with an issuer in region eu, and the administrator ada.
type World struct {
	server.Services
	Log    *statetest.Log
	Quorum *Quorum
	// Issue is Services.Issuance.
	Issue   *issuance.Issuance
	Handler http.Handler
	Server  *httptest.Server
	// Pin of the system CA.
	Pin string
	// Ada's client certificate, and the files that hold it.
	Ada             tls.Certificate
	AdaCert, AdaKey string

	t        testing.TB
	features []feature.Feature
	streams  int
	kekDir   string
	ownChain []*x509.Certificate
}

// Options select the World that Start builds. All are optional.
type Options struct {
	// Unfinalized leaves state.Release13 out of force, as in the middle of an upgrade.
	Unfinalized bool
	// Configure edits the configuration, the seal or Vault before the services are wired.
	Configure func(*server.Base)
	// Change edits the wired services and the handler's dependencies before the features are built.
	Change func(*rest.Deps, *server.Services)
}

// New starts a World with Options.Change, which may be nil.
func New(t testing.TB, change func(*rest.Deps, *server.Services)) *World {
	t.Helper()
	return Start(t, Options{Change: change})
}

// Start starts a World.
func Start(t testing.TB, o Options) *World {
	t.Helper()
	w := &World{t: t}
	if o.Configure != nil { // the seal and the configuration can decide what is created
		w.install(o)
	} else {
		w.copyInstallation(o)
	}
	w.Pin = identity.Pin(w.Base.Identity.Roots()[0])
	w.AdaCert, w.AdaKey = w.files("ada", w.Ada)

	d := w.RESTDeps()
	if o.Change != nil {
		o.Change(&d, &w.Services)
	}
	w.features = w.Features()
	w.Handler = w.Router.API(lazyAPI(w.Services, d, w.features))
	w.Server = httptest.NewUnstartedServer(w.Handler)
	config := rest.TLSConfig(w.Base.Identity.Certificate)
	w.Server.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return config, nil }}
	w.Server.EnableHTTP2 = true
	w.Server.StartTLS()
	t.Cleanup(func() {
		w.Server.Close()
		// Package testing keeps a parallel test until all have ended. Its routes would make each collection slower.
		w.Server, w.Handler, w.features, w.Services, w.Issue = nil, nil, nil, server.Services{}, nil
	})
	return w
}

// All Worlds share the schemas of requests and responses. The first World derives them, and the others only read them.
var (
	schemas       = huma.NewMapRegistry("#/components/schemas/", huma.DefaultSchemaNamer)
	deriveSchemas sync.Once
)

// lazyAPI registers the routes at the first request. That costs more than the rest of a World, and many tests send none.
func lazyAPI(s server.Services, d rest.Deps, features []feature.Feature) http.Handler {
	d.Schemas = schemas
	api := sync.OnceValue(func() (routes http.Handler) {
		deriveSchemas.Do(func() { routes = s.API(d, features) })
		if routes == nil {
			return s.API(d, features)
		}
		return routes
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { api().ServeHTTP(w, r) })
}

// renewOwn gives the controller a new certificate.
func (w *World) renewOwn() {
	w.t.Helper()
	own := w.Base.Identity
	csr, err := certificate.NewRequest(own.Key, certificate.Names{})
	w.must(err)
	id := identity.ControllerID(TrustDomain, "csm1")
	chainDER, rootsDER, err := w.Issue.IssueIdentity(context.Background(), id, csr, "test", rand.Text())
	w.must(err)
	w.ownChain, err = certificate.ParseAll(chainDER)
	w.must(err)
	roots, err := certificate.ParseAll(rootsDER)
	w.must(err)
	w.must(own.Follow(w.ownChain, roots, nil))
}

// WaitForJobs returns when no job is running. Queued jobs stay queued: a World has no worker.
func (w *World) WaitForJobs() {
	w.t.Helper()
	unfinished, err := w.Env.Jobs.Unfinished(w.t.Context())
	w.must(err)
	for _, job := range unfinished {
		if job.State == jobs.Running {
			_, err := w.Env.Jobs.Wait(w.t.Context(), job.Name)
			w.must(err)
		}
	}
}

// BackUp writes and verifies a backup. Until then a World warns that it has none, as each new system does.
func (w *World) BackUp() {
	w.t.Helper()
	_, err := w.Backups.Create(w.t.Context(), "test", "")
	w.must(err)
	w.WaitForJobs()
}

// RunLoop runs the named background loop once. A World runs no loop by itself.
func (w *World) RunLoop(name string) {
	w.t.Helper()
	w.must(w.loop(name).Run(w.t.Context()))
}

func (w *World) loop(name string) feature.Loop {
	w.t.Helper()
	for _, f := range w.features {
		for _, l := range f.Loops {
			if l.Name == name {
				return l
			}
		}
	}
	w.t.Fatalf("no feature has a loop %q", name)
	return feature.Loop{}
}

// Pass advances the clock and renews the controller's certificate, as a real controller would.
func (w *World) Pass(d time.Duration) {
	w.t.Helper()
	w.Log.Clock.Advance(d)
	w.renewOwn()
}

// Tamper changes the state without an entry in the log, for rows that no command writes.
func (w *World) Tamper(statement string, args ...any) {
	w.t.Helper()
	files, err := state.Select(w.t.Context(), w.Log.Store, state.Text, `SELECT file FROM pragma_database_list WHERE name = 'main'`)
	w.must(err)
	db, err := sql.Open("sqlite", files[0]+"?_pragma=busy_timeout(10000)")
	w.must(err)
	defer db.Close()

	_, err = db.Exec(statement, args...)
	w.must(err)
}

func (w *World) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// Identity issues a certificate of the system CA.
func (w *World) Identity(id identity.ID) tls.Certificate {
	w.t.Helper()
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	csr, err := certificate.NewRequest(key, certificate.Names{})
	w.must(err)
	chain, _, err := w.Issue.IssueIdentity(context.Background(), id, csr, "test", rand.Text())
	w.must(err)
	return tls.Certificate{Certificate: chain, PrivateKey: key}
}

// Admin creates an administrator and returns the client certificate.
func (w *World) Admin(name string) tls.Certificate {
	w.t.Helper()
	c := w.Identity(identity.AdminID(TrustDomain, name))
	sum := certificate.Fingerprint(c.Certificate[0])
	_, err := w.People.AddAdmin(context.Background(), name, sum[:], "test")
	w.must(err)
	return c
}

// Viewer creates a read-only user and returns the client certificate and the paths of its files.
func (w *World) Viewer(name string) (c tls.Certificate, cert, key string) {
	w.t.Helper()
	c = w.Identity(identity.AdminID(TrustDomain, name))
	leaf, err := certificate.Parse(c.Certificate[0])
	w.must(err)
	_, err = w.People.AddPerson(context.Background(), name, access.Viewer, leaf, "test")
	w.must(err)
	cert, key = w.files(name, c)
	return c, cert, key
}

func (w *World) files(name string, c tls.Certificate) (cert, key string) {
	w.t.Helper()
	dir := w.t.TempDir()
	cert, key = filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key")
	chain, err := certificate.ParseAll(c.Certificate)
	w.must(err)
	w.must(os.WriteFile(cert, certificate.EncodePEM(chain...), 0o600))
	pem, err := certificate.EncodeKeyPEM(c.PrivateKey.(crypto.Signer))
	w.must(err)
	w.must(os.WriteFile(key, pem, 0o600))
	return cert, key
}

// Client returns an HTTPS client that presents own, or no certificate if own is nil. It confirms the plan of a grave change.
func (w *World) Client(own *tls.Certificate) *http.Client {
	v := identity.Verifier{Roots: w.Base.Identity.Roots, TrustDomain: TrustDomain,
		Kinds: []identity.Kind{identity.Controller}, Now: w.Log.Clock.Now}
	var give func() (*tls.Certificate, error)
	if own != nil {
		give = func() (*tls.Certificate, error) { return own, nil }
	}
	tr := &http.Transport{TLSClientConfig: identity.ClientConfig(give, v), ForceAttemptHTTP2: true}
	w.t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: planConfirmer{tr}}
}

// CSR is a request with a fresh key, base64 of DER.
func (w *World) CSR(dns ...string) string {
	w.t.Helper()
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	n, err := certificate.ParseNames(dns, nil, nil)
	w.must(err)
	der, err := certificate.NewRequest(key, n)
	w.must(err)
	return base64.StdEncoding.EncodeToString(der)
}

// Cluster makes a cluster of the authority "internal".
func (w *World) Cluster(id string) string {
	w.t.Helper()
	c, err := w.Fleet.CreateCluster(context.Background(),
		registry.ClusterSpec{Name: "tenants/default/clusters/" + id, Authority: "tenants/default/authorities/internal"}, "test")
	w.must(err)
	return c.Name
}
