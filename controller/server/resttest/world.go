// Package resttest serves the real REST handler over TLS, on the real domain packages and a single-voter log. Tests of
// the handler and of its clients share it. Only the quorum is a fake, which tests can make fail.
package resttest

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/systemca"
	"github.com/cassandra-security-manager/csm/controller/fleet/systemca/systemcaapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmapi"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/grouping"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// TrustDomain is the trust domain of every World.
const TrustDomain = "0123456789abcdef.csm"

// World is one controller with its REST port, an authority "internal" with an issuer in region eu, and the administrator ada.
type World struct {
	t         testing.TB
	untilLoss atomic.Int64
	Log       *statetest.Log
	People    *access.People
	Grace     *grace.Grace
	Fleet     *fleet.Fleet
	Joining   *joining.Joining
	Rollouts  *rollout.Rollouts
	Rotations *rotation.Rotations
	SystemCA  *systemca.Rotations
	Issue     *issuance.Issuance
	Quorum    *Quorum
	Server    *httptest.Server
	// Pin of the system CA.
	Pin string
	// Ada's client certificate, and the files that hold it.
	Ada             tls.Certificate
	AdaCert, AdaKey string
	Handler         http.Handler
	Env             feature.Env
	features        []feature.Feature
	roots           []*x509.Certificate
	streams         int
	own             atomic.Pointer[tls.Certificate]
}

// New starts a World. If change is not nil, it can edit the handler's dependencies.
func New(t testing.TB, change func(*rest.Deps, *server.Services)) *World {
	t.Helper()
	ctx := context.Background()
	w := &World{t: t, Log: statetest.New(t, server.Modules()...)}
	log := rest.Log(losingLog{grouping.New(w.Log, w.Log.Store), &w.untilLoss})
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	w.must(err)
	ring := keyring.New(w.Log.Store, log, kek, "csm1")
	recovery, _, err := keyring.NewRecovery()
	w.must(err)
	w.must(ring.Initialise(ctx, "test", recovery))
	authorities := authority.New(w.Log.Store, log, ring, w.Log.Clock, rand.Reader,
		authority.Options{BaseURLs: []string{"http://csm1.example:9643"}})
	_, err = authorities.Genesis(ctx, "0123456789abcdef", "test")
	w.must(err)
	a, err := authorities.CreateRoot(ctx, "default", "internal", authority.CreateOptions{Actor: "test"})
	w.must(err)
	_, err = authorities.CreateIssuer(ctx, a.Name, "eu", "test")
	w.must(err)
	w.roots, err = authorities.SystemBundle(ctx)
	w.must(err)
	w.Pin = identity.Pin(w.roots[0])
	dataDir := t.TempDir()
	segments := archive.New(archive.Options{State: w.Log.Store, Log: log, Store: archive.FolderIn(dataDir), Keys: ring, Clock: w.Log.Clock})
	certificates := ledger.NewReplicated(w.Log.Store, w.Log.Clock).WithArchive(segments)
	rules := rules.New(w.Log.Store, log, w.Log.Clock, issuance.Bases)
	w.Issue = issuance.New(authorities, log, w.Log.Clock, rand.Reader, issuance.Options{Rules: rules,
		Facts: domain.RuleFacts(certificates, func() *fleet.Fleet { return w.Fleet })})
	w.People = access.New(w.Log.Store, log)
	w.Grace = grace.New(w.Log.Store, log, w.Log.Clock)
	w.Joining = joining.New(w.Log.Store, log, w.Log.Clock)
	w.Fleet = fleet.New(w.Log.Store, log, w.Log.Clock, func(ctx context.Context, name string) ([][]byte, error) {
		cs, err := authorities.Anchors(ctx, name)
		return certificate.Raw(cs), err
	})
	w.Rollouts = rollout.New(w.Log.Store, log, w.Log.Clock)
	w.Rotations = rotation.New(w.Log.Store, log, w.Log.Clock, rotation.Rollouts{})
	w.SystemCA = systemca.New(w.Log.Store, log, w.Log.Clock, authorities)
	w.Quorum = &Quorum{world: w, tokens: map[string]consensus.Token{}}
	d := rest.Deps{Name: "csm1", TrustDomain: TrustDomain, Roots: func() []*x509.Certificate { return w.roots },
		Guard:  systemcaapi.Guard{People: w.People, SystemCA: w.SystemCA, Clock: w.Log.Clock},
		Quorum: w.Quorum, State: w.Log.Store, Clock: w.Log.Clock}
	tokens, err := hsm.New(hsm.Config{}, slog.New(slog.DiscardHandler))
	w.must(err)
	services := server.Services{Keyring: ring, Tokens: tokens, Peers: hsmapi.NewPeers("csm1", "eu", w.Quorum),
		Uses:   hsmlog.NewRecorder("csm1", log, w.Log.Clock),
		Region: "eu", Store: w.Log.Store, Members: w.Quorum, Authorities: authorities, Ledger: certificates,
		Publisher: revocation.New(authorities, w.Log.Store, ring, w.Log.Clock, rand.Reader, revocation.Options{}),
		Archive:   segments, Issuance: w.Issue, Rules: rules, Handout: serverkeys.New(w.Log.Store, log, ring, w.Log.Clock),
		Fleet: w.Fleet, Joining: w.Joining, Rollouts: w.Rollouts, Rotations: w.Rotations, SystemCA: w.SystemCA,
		People: w.People, Grace: w.Grace, Unsealed: ring.Unsealed}
	services.Dialer, services.Config = w.Quorum, settings.DefaultConfig()
	services.Env = feature.Env{Controller: "csm1", Region: "eu", SystemID: "0123456789abcdef", DataDir: dataDir,
		Store: w.Log.Store, Log: log, Quorum: w.Quorum, Clock: w.Log.Clock, Logger: slog.New(slog.DiscardHandler)}
	services.Env.Events = w.Log.Recorder()
	services.Env.Jobs = jobs.New(jobs.Options{Controller: "csm1", Store: w.Log.Store, Log: log, Clock: w.Log.Clock,
		Logger: services.Env.Logger})
	services.VaultUse = &vaultapi.Local{Controller: "csm1", Keyring: ring, Authorities: authorities, Uses: services.Uses}
	if change != nil {
		change(&d, &services)
	}
	w.Env = services.Env
	w.Handler, w.features = server.API(d, services)
	w.Server = httptest.NewUnstartedServer(w.Handler)
	w.renewOwn()
	w.Server.TLS = rest.TLSConfig(func() (*tls.Certificate, error) { return w.own.Load(), nil })
	w.Server.TLS.Certificates = []tls.Certificate{*w.own.Load()} // else httptest makes one
	w.Server.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return rest.TLSConfig(func() (*tls.Certificate, error) { return w.own.Load(), nil }), nil
	}
	w.Server.EnableHTTP2 = true
	w.Server.StartTLS()
	t.Cleanup(w.Server.Close)
	w.Ada = w.Admin("ada")
	w.AdaCert, w.AdaKey = w.files("ada", w.Ada)
	return w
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

// RunLoop runs the named background loop once. A World runs no loop by itself.
func (w *World) RunLoop(name string) {
	w.t.Helper()
	for _, f := range w.features {
		for _, l := range f.Loops {
			if l.Name == name {
				w.must(l.Run(w.t.Context()))
				return
			}
		}
	}
	w.t.Fatalf("no feature has a loop %q", name)
}

// renewOwn gives the controller a new certificate.
func (w *World) renewOwn() {
	own := w.Identity(identity.ControllerID(TrustDomain, "csm1"))
	own.Certificate = append(own.Certificate, w.roots[0].Raw) // servers send the system CA last: a client may know its pin only
	w.own.Store(&own)
}

// Pass advances the clock and renews the controller's certificate, as a real controller would.
func (w *World) Pass(d time.Duration) {
	w.t.Helper()
	w.Log.Clock.Advance(d)
	w.renewOwn()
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

// Client returns an HTTPS client that presents own, or no certificate if own is nil.
func (w *World) Client(own *tls.Certificate) *http.Client {
	v := identity.Verifier{Roots: func() []*x509.Certificate { return w.roots }, TrustDomain: TrustDomain,
		Kinds: []identity.Kind{identity.Controller}, Now: w.Log.Clock.Now}
	var give func() (*tls.Certificate, error)
	if own != nil {
		give = func() (*tls.Certificate, error) { return own, nil }
	}
	tr := &http.Transport{TLSClientConfig: identity.ClientConfig(give, v), ForceAttemptHTTP2: true}
	w.t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr}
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
		fleet.ClusterSpec{Name: "tenants/default/clusters/" + id, Authority: "tenants/default/authorities/internal"}, "test")
	w.must(err)
	return c.Name
}

// Agent is the agent of a joined node. It reports only when the test tells it to.
type Agent struct {
	w           *World
	Node        string
	UID         string
	Incarnation uint64
	Agent       *agentv1.AgentFacts
	Instance    *agentv1.InstanceFacts
	Store       *agentv1.StoreFacts
}

// Join lets a node's agent join a cluster in mode manage and connect; nothing is installed.
func (w *World) Join(cluster, node string) *Agent {
	w.t.Helper()
	ctx := context.Background()
	token, _, err := w.Joining.CreateToken(ctx, cluster,
		joining.TokenSpec{Node: node, Names: nodenames.Names{DNS: []string{node + ".example"}, IPs: []string{"10.0.0.1"}}}, "test")
	w.must(err)
	facts := &agentv1.AgentFacts{Version: "v1", Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: 1, Machine: []byte(node)}
	inst := &agentv1.InstanceFacts{ClusterName: "ring", Datacenter: "dc1", Rack: "r1", ListenAddress: "10.0.0.1",
		StoragePort: 7000, NativePort: 9042, CassandraVersion: "5.0.8"}
	j, err := w.Joining.Join(ctx,
		joining.JoinSpec{Token: token, Key: certificate.Fingerprint([]byte(node)), Cluster: cluster, Peer: "10.0.0.1",
			Agent: facts, Instance: inst})
	w.must(err)
	a := &Agent{w: w, Node: j.Node, UID: j.UID, Incarnation: j.Incarnation, Agent: facts, Instance: inst,
		Store: &agentv1.StoreFacts{Store: "node", Format: agentv1.StoreFormat_STORE_FORMAT_PKCS12,
			State:        agentv1.InstallState_INSTALL_STATE_ABSENT,
			KeystorePath: "/etc/cassandra/tls/keystore.p12", TruststorePath: "/etc/cassandra/tls/truststore.p12",
			Ports: []*agentv1.Port{{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: "10.0.0.1", Port: 7000}}}}
	w.streams++
	w.must(w.Fleet.Connected(ctx, a.report(), "csm1", fmt.Sprint(w.streams)))
	return a
}

// Report sends the agent's facts again.
func (a *Agent) Report() {
	a.w.t.Helper()
	a.w.must(a.w.Fleet.Reported(context.Background(), a.report()))
}

// Quorum is a fake for consensus. It starts as one healthy controller.
type Quorum struct {
	world *World

	mu     sync.Mutex
	err    error
	behind error
	age    time.Duration
	extra  []consensus.MemberStatus
	differ bool
	health consensus.Health
	tokens map[string]consensus.Token
	up     consensus.Upgrade
	// Linearized counts the linearizable reads asked for.
	Linearized int
}

// Lose makes everything that needs a quorum fail.
func (q *Quorum) Lose() {
	q.set(func() {
		q.err = fault.New(fault.Unavailable, "no-quorum", "there is no quorum: 1 of 3 controllers answers").Do("start csm2 or csm3")
		q.age = time.Minute
	})
}

// Pending adds a controller that asks to join.
func (q *Quorum) Pending(name, fingerprint string) {
	q.set(func() {
		q.extra = append(q.extra,
			consensus.MemberStatus{Name: name, Region: "us", State: "pending", Address: name + ":9642", KeyFingerprint: fingerprint})
	})
}

// Differ makes the checksums of two controllers unequal.
func (q *Quorum) Differ() { q.set(func() { q.differ = true }) }

// SetHealth sets the health that the controller reports.
func (q *Quorum) SetHealth(h consensus.Health) { q.set(func() { q.health = h }) }

func (q *Quorum) set(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f()
}

// Install claims, issues, writes and reports the store's first certificate, as an agent does before Cassandra starts.
func (a *Agent) Install() {
	t, w, ctx := a.w.t, a.w, context.Background()
	t.Helper()
	n, err := w.Fleet.GetNode(ctx, a.Node)
	w.must(err)
	claim, _, err := w.Fleet.Claim(ctx, a.UID,
		&agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation, Store: "node", Generation: n.Stores[0].Generation,
			Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text()})
	w.must(err)
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	names, err := certificate.ParseNames(n.Names.DNS, n.Names.IPs, nil)
	w.must(err)
	csr, err := certificate.NewRequest(key, names)
	w.must(err)
	issued, err := w.Issue.Issue(ctx,
		issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default",
			Authority: "tenants/default/authorities/internal", Region: "eu",
			Template: "node", CSR: csr, Names: names, Node: a.Node, Incarnation: a.Incarnation, Store: "node", Claim: claim})
	w.must(err)
	leaf := certificate.Fingerprint(issued.Leaf())
	a.Store.LeafSha256, a.Store.KeystoreSha256, a.Store.TruststoreSha256 = leaf[:], leaf[:], leaf[:]
	a.Store.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	w.must(w.Fleet.Complete(ctx, a.UID, a.Incarnation,
		&agentv1.ReportMoveRequest{Claim: claim, Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, Store: a.Store, AfterSha256: leaf[:]}))
}

// Foreign makes the agent report a store that CSM did not write, and the inventory of its files.
func (a *Agent) Foreign(leaf []byte, anchors ...[]byte) {
	a.w.t.Helper()
	sum := certificate.Fingerprint(leaf)
	a.Store.State, a.Store.LeafSha256, a.Store.Anchors = agentv1.InstallState_INSTALL_STATE_FOREIGN, sum[:], nil
	seen := []ledger.Seen{{DER: leaf, Path: a.Store.KeystorePath, Entry: "node/0", Format: "PKCS12", HasPrivateKey: true, Mode: 0o600}}
	for n, d := range anchors {
		id := certificate.Fingerprint(d)
		a.Store.Anchors = append(a.Store.Anchors, id[:])
		seen = append(seen, ledger.Seen{DER: d, Path: a.Store.TruststorePath, Entry: fmt.Sprint(n), Format: "PKCS12", Mode: 0o600})
	}
	a.Report()
	_, err := ledger.ReportFound(context.Background(), a.w.Log.Store, a.w.Log, a.Node, "agent", seen)
	a.w.must(err)
}
