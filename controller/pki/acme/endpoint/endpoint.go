// Package endpoint speaks ACME (RFC 8555), with IP addresses (RFC 8738) and renewal information (RFC 9773).
//
// It keeps nothing between requests but nonces and rate limits, so a client can continue an order at any controller.
// Every signed request first catches up with the leader.
package endpoint

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/residency/sealing"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/acme/nonce"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxValidations is how many challenges one controller validates at a time.
const maxValidations = 512

// Deps are the packages behind the endpoint.
type Deps struct {
	Env         feature.Env
	Issuance    *issuance.Issuance
	Authorities *authority.Authorities
	Ledger      ledger.Ledger
	Keyring     *keyring.Keyring
	// Admit refuses new work of a tenant with a template, for example while the tenant is suspended.
	Admit func(ctx context.Context, tenant, template string) error
	// ClusterAuthority returns the authority that a cluster uses now.
	ClusterAuthority func(ctx context.Context, q state.Querier, cluster string) (string, error)
}

// Counters count what one controller has done since it started.
type Counters struct {
	Issued, Refused                    atomic.Uint64
	ValidChallenges, InvalidChallenges atomic.Uint64
}

// Endpoint serves all directories.
type Endpoint struct {
	Deps
	Counters
	// Nonces must be registered as a service for other controllers.
	Nonces *nonce.Nonces

	read        acme.Reader
	limiter     *limiter
	validations chan struct{}
}

// New returns an Endpoint.
func New(d Deps) *Endpoint {
	read := acme.Reader{Store: d.Env.Store, ClusterAuthority: d.ClusterAuthority,
		Open: sealing.Reader{Store: d.Env.Store, Keyring: d.Keyring}.OpenText}
	return &Endpoint{Deps: d, Nonces: nonce.New(d.Env.Controller, d.Env.Quorum), read: read,
		validations: make(chan struct{}, maxValidations)}
}

// request is one call of a client.
type request struct {
	*http.Request
	directory acme.Directory
	// base is the URL of the directory without "/directory", as the client has spelled its host.
	base string
	// The rest is set for a signed request. account is the zero value if the request carries its own key.
	payload []byte
	key     accountKey
	account acme.Account
}

// response is a successful answer. body is encoded as JSON, unless it is nil or a pemChain.
type response struct {
	status       int
	location, up string
	retryAfter   string
	body         any
}

type pemChain []byte

type handler func(context.Context, *request) (response, error)

// Register adds the paths below /acme/. The API's rate limit applies to each account, and to each address without one.
func (e *Endpoint) Register(a *rest.API) {
	e.limiter = &limiter{perSecond: a.Limits.PerSecond, burst: a.Limits.Burst, clock: a.Clock}
	for _, route := range []struct {
		method, path string
		handle       handler
	}{
		{"GET", "directory", e.unsigned(e.getDirectory)},
		{"GET", "new-nonce", newNonce},
		{"GET", "renewal-info/{id}", e.unsigned(e.getRenewalInfo)},
		{"POST", "directory", e.signed(byAccount, e.getDirectory)},
		{"POST", "new-nonce", e.signed(byAccount, newNonce)},
		{"POST", "new-account", e.signed(byKey, e.audited(e.newAccount))},
		{"POST", "account/{id}", e.signed(byAccount, e.updateAccount)},
		{"POST", "account/{id}/orders", e.signed(byAccount, e.listOrders)},
		{"POST", "key-change", e.signed(byAccount, e.changeKey)},
		{"POST", "new-order", e.signed(byAccount, e.audited(e.newOrder))},
		{"POST", "order/{id}", e.signed(byAccount, e.getOrder)},
		{"POST", "authz/{id}/{position}", e.signed(byAccount, e.updateAuthorization)},
		{"POST", "challenge/{id}/{position}/{type}", e.signed(byAccount, e.answerChallenge)},
		{"POST", "finalize/{id}", e.signed(byAccount, e.audited(e.finalize))},
		{"POST", "certificate/{id}", e.signed(byAccount, e.getCertificate)},
		{"POST", "revoke-cert", e.signed(byAccount|byKey, e.audited(e.revoke))},
	} {
		a.HandlePublic(route.method+" /acme/{tenant}/{directory}/"+route.path, e.serve(route.handle))
	}
	a.HandlePublic("/acme/", e.serve(unknownPath))
}

func (e *Endpoint) serve(handle handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q := &request{Request: r}
		answer, err := handle(r.Context(), q)
		header := w.Header()
		header.Set("Replay-Nonce", e.Nonces.Issue())
		if q.base != "" {
			header.Add("Link", "<"+q.base+`/directory>;rel="index"`)
		}
		if err != nil {
			e.writeProblem(w, r, err)
			return
		}
		answer.write(w)
	})
}

func (a response) write(w http.ResponseWriter) {
	header := w.Header()
	if a.location != "" {
		header.Set("Location", a.location)
	}
	if a.up != "" {
		header.Add("Link", "<"+a.up+`>;rel="up"`)
	}
	if a.retryAfter != "" {
		header.Set("Retry-After", a.retryAfter)
	}
	status := max(a.status, http.StatusOK)
	switch body := a.body.(type) {
	case nil:
		w.WriteHeader(status)
	case pemChain:
		header.Set("Content-Type", "application/pem-certificate-chain")
		_, _ = w.Write(body)
	default:
		header.Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body)
	}
}

// unsigned serves from this controller's state, and catches up only if that lacks what the client asks for.
func (e *Endpoint) unsigned(handle handler) handler {
	local := func(ctx context.Context, q *request) (response, error) {
		if err := e.loadDirectory(ctx, q); err != nil {
			return response{}, err
		}
		return handle(ctx, q)
	}
	return func(ctx context.Context, q *request) (response, error) {
		if err := e.limiter.take(addressOf(q)); err != nil {
			return response{}, err
		}
		answer, err := local(ctx, q)
		if fault.Is(err, fault.NotFound) && e.Env.Quorum.Linearize(ctx) == nil {
			return local(ctx, q)
		}
		return answer, err
	}
}

func (e *Endpoint) loadDirectory(ctx context.Context, q *request) (err error) {
	name := acme.Directories.Name(resource.Tenant(q.PathValue("tenant")), q.PathValue("directory"))
	if q.directory, err = acme.Directories.Get(ctx, e.read.Store, name); err == nil {
		q.base = "https://" + q.Host + q.directory.Path()
	}
	return err
}

// audited records the refusals of a request that asks for something new.
func (e *Endpoint) audited(handle handler) handler {
	return func(ctx context.Context, q *request) (response, error) {
		answer, err := handle(ctx, q)
		if err == nil {
			return answer, nil
		}
		p := problemOf(err)
		if p.kind == "accountDoesNotExist" { // clients ask before they register
			return answer, err
		}
		code := fault.Refused
		if p.status >= http.StatusInternalServerError {
			code = fault.Unavailable
		}
		event := acme.Request.On(q.directory.Name).With("path", q.URL.Path).Failed(fault.New(code, p.kind, "%s", p.detail))
		if q.account.ID != "" {
			event.Actor, event.Related = q.account.Actor(), []string{q.account.Name()}
		}
		e.Refused.Add(1)
		e.Env.Events.Record(ctx, event)
		return answer, err
	}
}

func (e *Endpoint) propose(ctx context.Context, q *request, command proto.Message) error {
	_, err := e.Env.Log.Propose(ctx, state.Proposal{Actor: q.account.Actor(), Tenant: q.directory.Tenant, Command: command})
	return err
}

// application returns the application of an account or binding key that was created at a time, or nil if name is empty.
func (e *Endpoint) application(ctx context.Context, name string, created time.Time) (*access.Application, error) {
	if name == "" {
		return nil, nil
	}
	app, err := state.Read(ctx, e.Env.Store, func(ctx context.Context, db state.Querier) (access.Application, error) {
		return access.ReadApplicationAsOf(ctx, db, name, created)
	})
	if fault.Is(err, fault.NotFound) {
		return nil, unauthorized("the application was deleted; register a new account with a new binding key")
	}
	return &app, err
}

func (e *Endpoint) getDirectory(_ context.Context, q *request) (response, error) {
	return response{body: map[string]any{
		"newNonce": q.base + "/new-nonce", "newAccount": q.base + "/new-account", "newOrder": q.base + "/new-order",
		"revokeCert": q.base + "/revoke-cert", "keyChange": q.base + "/key-change", "renewalInfo": q.base + "/renewal-info",
		"meta": map[string]any{"externalAccountRequired": !q.directory.Open},
	}}, nil
}

func newNonce(_ context.Context, q *request) (response, error) {
	if q.Method == http.MethodHead {
		return response{}, nil
	}
	return response{status: http.StatusNoContent}, nil
}

func unknownPath(_ context.Context, q *request) (response, error) {
	status := http.StatusNotFound
	if q.Method != http.MethodPost && strings.Count(q.URL.Path, "/") > 3 { // RFC 8555, 6.3
		status = http.StatusMethodNotAllowed
	}
	return response{}, refuse(status, "malformed", "there is no %s %.200s; give the client /acme/TENANT/NAME/directory", q.Method, q.URL.Path)
}
