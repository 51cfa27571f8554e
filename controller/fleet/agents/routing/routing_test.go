package routing_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/routing"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/keyringtest"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// controller is a router with a gRPC server. Its handler and issuer answer with its name.
type controller struct {
	routing.Issuer
	name   string
	all    map[string]*controller
	router *routing.Router
	api    http.Handler
	issuer routing.Issuer
	server *grpc.Server
	conn   *grpc.ClientConn
	// ready is what the others believe. A controller that dies does so in the middle of a request.
	ready, dies bool
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start returns the leader us1, and eu1 and eu2. The tenant bank is bound to eu.
func start(t *testing.T) (us1, eu1, eu2 *controller) {
	log := statetest.New(t, members.Module(), keyring.Module(), keyring.BindModule())
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	must(t, err)
	first := keyring.New(log.Store, log, kek, "us1")
	recovery, _, err := keyring.NewRecovery()
	must(t, err)
	must(t, first.Initialise(t.Context(), "test", recovery))
	keyringtest.Admit(t, log, "us1", "us", first.Public())
	keyringtest.Join(t, log, first, "eu1", "eu")
	must(t, keyringtest.Join(t, log, first, "eu2", "eu").Bind(t.Context(), "bank", []string{"eu"}, "test", "law"))
	all := map[string]*controller{}
	for _, name := range []string{"us1", "eu1", "eu2"} {
		c := &controller{name: name, all: all, ready: true, server: grpc.NewServer()}
		c.router = &routing.Router{Controller: name, Region: name[:2], Store: log.Store, Quorum: c, Unsealed: func() bool { return true }}
		c.api, c.issuer, all[name] = c.router.API(c), c.router.Issuer(c), c
		c.router.ServePeers(c.server)
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		go c.server.Serve(l)
		c.conn, err = grpc.NewClient(l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
		must(t, err)
		t.Cleanup(func() { c.server.Stop(); _ = c.conn.Close() })
	}
	return all["us1"], all["eu1"], all["eu2"]
}

func (c *controller) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if c.dies {
		go c.server.Stop()
		<-r.Context().Done()
		return
	}
	w.Header().Set("Served", fmt.Sprint(c.name, " ", r.Host, r.URL.RequestURI(), " ", r.RemoteAddr, " ", r.Header.Get("Authorization")))
	w.WriteHeader(http.StatusCreated)
	_, _ = io.Copy(w, r.Body)
}

func (c *controller) Issue(_ context.Context, r issuance.Request) (*issuance.Issued, error) {
	if r.Claim == "closed" {
		return nil, fault.New(fault.Refused, "claim-closed", "the claim is closed")
	}
	return &issuance.Issued{Name: fmt.Sprint(c.name, " ", r.Tenant, " ", r.Template, " ", r.Names.DNS)}, nil
}

func (c *controller) AgentEndpoints() (endpoints []consensus.AgentEndpoint) {
	for name, other := range c.all {
		endpoints = append(endpoints, consensus.AgentEndpoint{Name: name, Ready: other.ready})
	}
	return endpoints
}

func (c *controller) Answers(name string) bool { return c.all[name].ready }

func (c *controller) Age() time.Duration { return 0 }

func (c *controller) Dial(_ context.Context, name string) (grpc.ClientConnInterface, error) {
	return c.all[name].conn, nil
}

func (c *controller) WhileLeader(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	if c.name != "us1" {
		cancel()
	}
	return ctx, cancel
}

func (c *controller) send(method, path, body string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(method, path, strings.NewReader(body)), httptest.NewRecorder()
	r.TLS = &tls.ConnectionState{}
	r.Header.Set("Authorization", "Bearer key")
	c.api.ServeHTTP(w, r)
	return w
}

func wantServed(t *testing.T, w *httptest.ResponseRecorder, by, body string) {
	t.Helper()
	if served := w.Header().Get("Served"); w.Code != http.StatusCreated || !strings.HasPrefix(served, by) || w.Body.String() != body {
		t.Errorf("status %d, served %q, %d bytes; want %q and %d bytes", w.Code, served, w.Body.Len(), by, len(body))
	}
}

func TestOnlyTheRequestsOfABoundTenantAreForwarded(t *testing.T) {
	us1, _, eu2 := start(t)
	large := strings.Repeat("0123456789", 20_000)
	for path, by := range map[string]string{
		"/v1/tenants/bank/certificates?filter=a%3Db": "eu1",
		"/v1/tenants/bank:bind":                      "eu1",
		"/acme/bank/web/directory":                   "eu1",
		"/v1/tenants/bank:recoverKeys":               "us1",
		"/v1/tenants/banker/certificates":            "us1",
		"/v1/tenants/-/certificates":                 "us1",
		"/v1/system":                                 "us1",
	} {
		wantServed(t, us1.send(http.MethodPost, path, large), by+" example.com"+path+" 192.0.2.1:1234 Bearer key", large)
	}
	wantServed(t, eu2.send(http.MethodGet, "/v1/tenants/bank", ""), "eu2", "")
}

func TestARequestFindsAnotherHolderAndThenStaysHere(t *testing.T) {
	us1, eu1, eu2 := start(t)
	eu1.server.Stop()
	wantServed(t, us1.send(http.MethodPost, "/v1/tenants/bank:freeze", "body"), "eu2", "body")
	eu2.ready = false
	wantServed(t, us1.send(http.MethodPost, "/v1/tenants/bank:freeze", "body"), "us1", "body")
}

func TestAWriteWhoseAnswerIsLostIsNotSentAgain(t *testing.T) {
	us1, eu1, eu2 := start(t)
	eu1.dies = true
	if w := us1.send(http.MethodPost, "/v1/tenants/bank:freeze", ""); !strings.Contains(w.Body.String(), "forward-lost") {
		t.Errorf("status %d: %s", w.Code, w.Body)
	}
	eu2.dies = true
	wantServed(t, us1.send(http.MethodGet, "/v1/tenants/bank", ""), "us1", "")
}

func TestAHolderSignsForTheNodesOfABoundTenant(t *testing.T) {
	us1, eu1, eu2 := start(t)
	r := issuance.Request{Authority: "tenants/bank/authorities/main", Node: "tenants/bank/clusters/prod/nodes/n1", Claim: "closed"}
	r.Names.DNS = []string{"n1.example"}
	if _, err := us1.issuer.Issue(t.Context(), r); !fault.HasReason(err, "claim-closed") {
		t.Errorf("the holder's refusal became %v", err)
	}
	r.Claim = "open"
	eu1.server.Stop()
	issued, err := us1.issuer.Issue(t.Context(), r)
	if must(t, err); issued.Name != "eu2 bank node [n1.example]" {
		t.Errorf("issued %s", issued.Name)
	}
	eu2.server.Stop()
	if _, err := us1.issuer.Issue(t.Context(), r); !fault.HasReason(err, keyring.ReasonElsewhere) {
		t.Errorf("without holders: %v", err)
	}
}

func TestOneHolderDoesTheLeadersWorkForABoundTenant(t *testing.T) {
	us1, eu1, eu2 := start(t)
	want := func(c *controller, covered string) {
		t.Helper()
		ctx, cancel := c.router.WhileAssigned(t.Context())
		defer cancel()
		var got []string
		for _, name := range []string{"system/channels/mail", "tenants/shop", "tenants/bank"} {
			if ctx.Err() == nil && tenantscope.Covers(ctx, name) {
				got = append(got, name)
			}
		}
		if strings.Join(got, " ") != covered {
			t.Errorf("%s works for %v, want %s", c.name, got, covered)
		}
	}
	want(us1, "system/channels/mail tenants/shop")
	want(eu1, "tenants/bank")
	want(eu2, "")
	eu1.ready = false
	want(eu2, "tenants/bank")
	if us1.router.Serves("bank") || !us1.router.Serves("shop") || !eu2.router.Serves("bank") {
		t.Error("jobs would run in the wrong place")
	}
}
