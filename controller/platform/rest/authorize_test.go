package rest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/pki/identity/identitytest"
)

const shop = acme + "/applications/shop"

func TestAScopeCoversAndTouchesOnlyItsOwnPartOfTheTree(t *testing.T) {
	for name, c := range map[string]struct {
		scope, name     string
		covers, touches bool
	}{
		"the system has all":                 {SystemScope, prod, true, true},
		"a cluster has itself":               {prod, prod, true, true},
		"a cluster has its nodes":            {prod, prod + "/nodes/n1", true, true},
		"a tenant has its clusters":          {acme, prod, true, true},
		"a longer name is another cluster":   {prod, prod + "2", false, false},
		"another tenant is apart":            {acme, "tenants/other", false, false},
		"a cluster is a part of its tenant":  {prod, acme + "/certificates", false, true},
		"a cluster is one of all":            {prod, "tenants/-/clusters/-/nodes", false, true},
		"an application is in no cluster":    {shop, acme + "/clusters/-/nodes", false, false},
		"an empty scope has nothing":         {"", "/nodes", false, true},
		"an empty name is in no tenant":      {acme, "", false, true},
		"the system is no tenant of its own": {"tenants/system", "system/trustDomains/prod", false, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := (Reach{c.scope}).Covers(c.name); got != c.covers {
				t.Errorf("covers: got %t, want %t", got, c.covers)
			}
			if got := (Reach{c.scope}).Touches(c.name); got != c.touches {
				t.Errorf("touches: got %t, want %t", got, c.touches)
			}
		})
	}
}

func TestAListAsksForEachPartOfAReachOnce(t *testing.T) {
	const all = "tenants/-/clusters/-"
	for want, reach := range map[string]Reach{all: {SystemScope}, acme + "/clusters/-": {acme, prod}} {
		if got := reach.Within(all); !slices.Equal(got, []string{want}) {
			t.Errorf("%q: got %q, want only %q", reach, got, want)
		}
	}
}

func TestAURLNeedsItsPermissionOrItsGuard(t *testing.T) {
	var plain huma.Operation
	guarded := Guarded(plain, func(context.Context, string) error { return fault.New(fault.Refused, "guarded", "no") })
	for name, c := range map[string]struct {
		op                     huma.Operation
		permission, path, want string
	}{
		"an escaped slash enters no scope": {plain, getNode, prod + "%2Fnodes", "not-allowed"},
		"a whole list needs a whole reach": {plain, getNode, acme + "/clusters", "not-allowed"},
		"a filtered list needs a part":     {Filtered(plain), getNode, acme + "/clusters", ""},
		"a filtered list of strangers":     {Filtered(plain), getNode, "tenants/other/clusters", "not-allowed"},
		"the own account needs no role":    {plain, Authenticated, "account", ""},
		"a tenant's route needs a guard":   {plain, Authenticated, acme, "internal"},
		"a guard decides":                  {guarded, Authenticated, acme, "guarded"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFollower()
			wantReason(t, f.api.authorizeURL(f.request(t, "/v1/"+c.path), &c.op, c.permission), c.want)
		})
	}
}

func TestAHandlerAuthorizesTheNamesInItsBody(t *testing.T) {
	f := newFollower()
	ctx := f.request(t, "/").Context()
	RequestOf(ctx).unchecked.Store(true)

	wantReason(t, Authorize(ctx, getNode, prod), "")
	if RequestOf(ctx).unchecked.Load() {
		t.Error("the answer of a filtered handler that has checked is withheld")
	}
	wantReason(t, Authorize(ctx, getNode, acme), "not-allowed")
	wantReason(t, Authorize(t.Context(), getNode, prod), "internal")
	wantReason(t, Authorize(withRequest(t.Context(), &Request{}), getNode, prod), "internal")
}

func TestARefusalStandsWithoutAQuorum(t *testing.T) {
	f := newFollower()
	f.isCutOff = true
	asked := 0
	op := Guarded(huma.Operation{}, func(context.Context, string) error {
		if asked++; asked > 1 {
			return nil
		}
		return fault.New(fault.Refused, "guarded", "no")
	})

	wantReason(t, f.api.authorizeRequest(f.request(t, "/v1/"+acme), &op, Authenticated), "guarded")
}

func TestOnlyACurrentCertificateOfTheSystemLogsIn(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		later                 time.Duration
		isRenewal, isStranger bool
		want                  string
	}{
		"a current one":                  {},
		"one of another CA":              {isStranger: true, want: "untrusted-peer"},
		"an expired one":                 {later: day, want: "untrusted-peer"},
		"an expired one renews":          {later: day, isRenewal: true},
		"one past its grace is lost":     {later: RenewalGrace + day, isRenewal: true, want: "untrusted-peer"},
		"one of the future cannot renew": {later: -day, isRenewal: true, want: "untrusted-peer"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFollower()
			ca := identitytest.New(t, f.clock.Now().Add(-c.later))
			r := f.request(t, "/")
			leaf := ca.Sign(identity.AdminID("test.csm", "ann"), identitytest.Key(t).Public())
			r.TLS, f.who = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{leaf}}, nil
			if !c.isStranger {
				f.roots = []*x509.Certificate{ca.Root}
			}

			_, err := f.api.authenticate(r, c.isRenewal)
			wantReason(t, err, c.want)
			if c.later == day && err != nil && fault.From(err).Remedy != fault.From(expired(leaf)).Remedy {
				t.Errorf("got the remedy %q, want a new certificate", fault.From(err).Remedy)
			}
		})
	}
}

func TestARequestWithoutACredentialIsRefused(t *testing.T) {
	f := newFollower()
	r := f.request(t, "/")
	f.who = nil

	for _, r.TLS = range []*tls.ConnectionState{nil, {}} {
		_, err := f.api.authenticate(r, false)
		wantReason(t, err, "no-certificate")
	}
}

func TestAWrongClockExcusesOnlyARefusedCredential(t *testing.T) {
	s, refused := &API{}, fault.New(fault.Unauthenticated, "token-expired", "expired")
	wantReason(t, s.unlessClockIsWrong(refused), "token-expired")

	s.JudgeClock = func() error { return fault.New(fault.Unavailable, "wrong-clock", "the clock is wrong") }
	wantReason(t, s.unlessClockIsWrong(refused), "wrong-clock")
	wantReason(t, s.unlessClockIsWrong(fault.New(fault.Refused, "cross-origin", "no")), "cross-origin")
}

func TestProgramsAndLimitedKeysAreToldFromPeople(t *testing.T) {
	for method, want := range map[LoginMethod]bool{ByAPIKey: true, ByTrustRule: true, ByPassword: false} {
		if got := (&Principal{Method: method}).IsProgram(); got != want {
			t.Errorf("%s: got %t, want %t", method, got, want)
		}
	}

	wantReason(t, RefuseLimited(withRequest(t.Context(), &Request{Caller: &Principal{}})), "")
	wantReason(t, RefuseLimited(withRequest(t.Context(), &Request{Caller: &Principal{Limit: &Limit{}}})), "not-allowed")
}

func TestAWatchEndsWithTheAccessOfItsCaller(t *testing.T) {
	revoke := func(f *follower) { f.refusal = fault.New(fault.Unauthenticated, "revoked", "revoked") }
	for name, c := range map[string]struct {
		lifetime time.Duration
		change   func(*follower, *watchAccess)
		want     string
	}{
		"no change costs no authentication": {0, func(f *follower, _ *watchAccess) { revoke(f) }, ""},
		"a changed credential":              {0, func(f *follower, a *watchAccess) { revoke(f); a.seen++ }, "revoked"},
		"an expired credential":             {time.Second, func(f *follower, _ *watchAccess) { revoke(f); f.clock.Advance(time.Second) }, "revoked"},
		"a long credential is asked again":  {time.Hour, func(f *follower, _ *watchAccess) { revoke(f); f.clock.Advance(time.Minute) }, "revoked"},
		"a lost role":                       {0, func(f *follower, _ *watchAccess) { f.reach = nil }, "not-allowed"},
		"a socket needs no role": {0, func(f *follower, a *watchAccess) {
			f.reach, RequestOf(a.request.Context()).permission = nil, ""
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFollower()
			if c.lifetime > 0 {
				f.who.Expires = f.clock.Now().Add(c.lifetime)
			}
			a := &watchAccess{api: f.api, request: f.request(t, "/"), collection: prod + "/nodes", changed: &state.Watch{}}
			wantReason(t, a.check(a.request.Context()), "")

			c.change(f, a)
			wantReason(t, a.check(a.request.Context()), c.want)
		})
	}
}

func TestAWatchShowsOnlyWhatItsCallerCouldList(t *testing.T) {
	f := newFollower()
	f.reach["store:list"] = Reach{prod}
	get := func(path, permission string) {
		f.api.require(huma.Operation{Method: http.MethodGet, Path: "/v1/" + path}, permission)
	}
	get("tenants/{t}/clusters/{c}/joinTokens", "token:list")
	get("tenants/{t}/clusters/{c}/stores", "store:list")
	get("tenants/{t}/clusters/{c}/stores/{s}", "store:get")
	get("tenants/{t}/clusters/{c}/stores:export", "store:export")
	get("system/tenants", "tenant:list")
	f.api.require(huma.Operation{Method: http.MethodPost, Path: "/v1/tenants/{t}/clusters/{c}/stores"}, "store:create")
	f.api.KindInReach("certificates", func(_ context.Context, _ Reach, name string) bool { return name != acme+"/certificates/foreign" })

	a, ctx := &watchAccess{api: f.api}, f.request(t, "/").Context()
	for name, want := range map[string]bool{prod + "/nodes/n1": true, prod + "/stores/s": true, prod + "/joinTokens/t": false,
		prod + "2/nodes/n1": false, acme + "/templates/t": false, acme + "/certificates/own": true, acme + "/certificates/foreign": false,
		"tenants/other/certificates/own": false} {
		if got := a.shows(ctx, name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}

	f.reach[getNode] = Reach{SystemScope}
	for name, want := range map[string]bool{acme: true, "system/tenants/acme": false} {
		if got := a.shows(ctx, name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

func TestAMissingClusterRevealsNoNamesBeyondTheCallersReach(t *testing.T) {
	const hint = "did you mean secret?"
	for name, c := range map[string]struct {
		reach            Reach
		permission, want string
		isHinted         bool
	}{
		"the tenant's reader gets a hint": {Reach{acme}, getNode, "no-cluster", true},
		"the cluster's reader gets none":  {Reach{prod}, getNode, "no-cluster", false},
		"a stranger learns nothing":       {Reach{shop}, getNode, "not-allowed", false},
		"a guarded route decides itself":  {nil, "", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFollower()
			f.reach[getNode] = c.reach
			f.api.Exists = func(context.Context, string, []string) error {
				return fault.New(fault.NotFound, "no-cluster", "none").Do(hint)
			}
			r := f.request(t, "/v1/"+prod+"/nodes")
			RequestOf(r.Context()).permission = c.permission

			err := f.api.scopeExists(r)
			wantReason(t, err, c.want)
			if got := err != nil && fault.From(err).Remedy == hint; got != c.isHinted {
				t.Errorf("hinted: got %t, want %t", got, c.isHinted)
			}
		})
	}
}

func TestAnItemOfABatchCanBeRetriedByItsKey(t *testing.T) {
	f := newFollower()
	var got string
	problem := f.api.Item(f.request(t, "/").Context(), "/v1/nodes", "k", func(ctx context.Context) error {
		got = RequestOf(ctx).Idempotency
		return nil
	})

	if want := idempotencyOf(f.who.Actor, "/v1/nodes", "k"); problem != nil || got != want {
		t.Errorf("got the key %q and %v, want %q", got, problem, want)
	}
}

func TestGeneratedClientsLearnWhatAnOperationNeeds(t *testing.T) {
	op := huma.Operation{Method: http.MethodPost, Path: "/v1/tenants/{tenant}/authorities"}
	if got := permit(op, Public).Security; got != nil {
		t.Errorf("a public operation: got the credentials %v, want none", got)
	}
	if permit(op, getNode).Extensions["x-csm-slow"] == nil {
		t.Error("a slow operation is not marked")
	}
	if got := errorsOf(op, getNode); !slices.Contains(got, http.StatusForbidden) {
		t.Errorf("got the errors %v, want 403 among them", got)
	}
}
