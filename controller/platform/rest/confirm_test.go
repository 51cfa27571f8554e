package rest

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

const (
	acme    = "tenants/acme"
	prod    = acme + "/clusters/prod"
	getNode = "node:get"
)

// follower is a controller whose state may lack a change of the caller's access.
type follower struct {
	State
	api     *API
	handler http.Handler
	clock   *clockwork.FakeClock
	roots   []*x509.Certificate

	who     *Principal
	refusal error
	reach   map[string]Reach
	// missed is applied when the follower catches up.
	missed                     func(*follower)
	isCutOff, repeats, isFresh bool
	age                        time.Duration
	catchUps, commands         int
}

func newFollower(routes ...Routes) *follower {
	f := &follower{clock: clockwork.NewFakeClock(), who: &Principal{Actor: "user:ada"}, reach: map[string]Reach{getNode: {prod}}}
	wire := func(a *API) {
		f.api, a.Authorizer = a, f
		a.AddAuthenticators(f)
		a.Declare(Permissions{getNode: Readers})
	}
	f.handler = New(Deps{TrustDomain: "test.csm", Roots: func() []*x509.Certificate { return f.roots }, Guard: anyHolder{}, Quorum: f,
		State: f, Clock: f.clock}, append([]Routes{wire}, routes...)...)
	return f
}

func (f *follower) Linearize(context.Context) error {
	f.catchUps++
	if f.isCutOff {
		return fault.New(fault.Unavailable, "no-quorum", "there is no quorum")
	}
	if f.missed != nil {
		f.missed(f)
		f.missed = nil
	}
	return nil
}

func (f *follower) CatchUp(context.Context) error {
	f.isFresh = true
	return nil
}

func (f *follower) Age() time.Duration                             { return f.age }
func (f *follower) Applied() uint64                                { return 1 + uint64(f.catchUps) }
func (f *follower) WaitApplied(context.Context, uint64) error      { return nil }
func (f *follower) Authenticate(*http.Request) (*Principal, error) { return f.who, f.refusal }

func (f *follower) Reach(_ context.Context, _ *Principal, permission string) (Reach, error) {
	return f.reach[permission], nil
}

func (f *follower) Refusal(context.Context, *Principal, string, string) error {
	return fault.New(fault.Refused, "not-allowed", "the role lacks it")
}

// Propose checks an authorisation as the leader does.
func (f *follower) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	switch {
	case state.OnlyTries(ctx):
		return state.Result{}, nil
	case f.repeats:
		return state.Result{Repeated: true}, nil
	case p.AuthorizedAt != 0 && f.missed != nil:
		return state.Result{}, fault.New(fault.Unavailable, state.AccessOutdated, "access has changed")
	}

	f.commands++
	return state.Result{}, nil
}

type anyHolder struct{ Guardian }

func (anyHolder) Authenticate(_ context.Context, _ *x509.Certificate, id identity.ID) (*Principal, error) {
	return &Principal{Actor: id.String()}, nil
}

// serve returns the reason for which a request is refused, or "".
func (f *follower) serve(t *testing.T, method, target string) string {
	t.Helper()
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, target, nil))
	if w.Code == http.StatusNoContent {
		return ""
	}

	var p struct{ Reason string }
	if err := json.Unmarshal(w.Body.Bytes(), &p); err != nil {
		t.Fatalf("got %d %s: %v", w.Code, w.Body, err)
	}
	return p.Reason
}

// request returns a request that has passed authentication.
func (f *follower) request(t *testing.T, target string) *http.Request {
	ctx := withRequest(t.Context(), &Request{api: f.api, Caller: f.who, permission: getNode, Leave: func() {}})
	return httptest.NewRequestWithContext(ctx, http.MethodGet, target, nil)
}

func wantReason(t *testing.T, got error, want string) {
	t.Helper()
	if cmp.Or(fault.From(got), &fault.Error{}).Reason != want {
		t.Errorf("got %v, want the reason %q", got, want)
	}
}

type options struct {
	Consistency  string `query:"consistency"`
	ValidateOnly bool   `query:"validateOnly"`
}

func TestARequestHasNoEffectOnceItsAccessHasEndedOnTheLeader(t *testing.T) {
	loseRole := func(f *follower) { f.reach = nil }
	ended := func(f *follower) { f.missed = loseRole }
	cutOff := func(f *follower) { f.isCutOff = true }
	intact := func(*follower) {}
	type outcome struct {
		reason                   string
		runs, commands, catchUps int
	}

	for name, c := range map[string]struct {
		request string
		arrange func(*follower)
		want    outcome
	}{
		"a change is confirmed first":          {"POST plain", intact, outcome{"", 1, 1, 1}},
		"a change does not run":                {"POST plain", ended, outcome{"not-allowed", 0, 0, 1}},
		"a dry run needs no leader":            {"POST plain?validateOnly=true", cutOff, outcome{"", 1, 0, 0}},
		"a read needs no leader":               {"GET read", cutOff, outcome{"", 1, 0, 0}},
		"a linearizable read does not run":     {"GET read?consistency=linearizable", ended, outcome{"not-allowed", 0, 0, 1}},
		"the command of a read is confirmed":   {"GET plain", intact, outcome{"", 1, 1, 1}},
		"the command of a read is refused":     {"GET plain", ended, outcome{"not-allowed", 1, 0, 1}},
		"a frequent change saves a round trip": {"POST frequent", intact, outcome{"", 1, 1, 0}},
		"the leader refuses a frequent change": {"POST frequent", ended, outcome{"not-allowed", 1, 0, 1}},
		"another's access changed":             {"POST frequent", func(f *follower) { f.missed = intact }, outcome{"", 2, 1, 1}},
		"an old state signs nothing in vain":   {"POST frequent", func(f *follower) { f.missed, f.age = loseRole, time.Minute }, outcome{"not-allowed", 0, 0, 1}},
		"a repeated answer is withheld":        {"POST frequent", func(f *follower) { f.missed, f.repeats = loseRole, true }, outcome{"not-allowed", 1, 0, 1}},
		"a failed handler does not run again":  {"POST failing", intact, outcome{"bad-request", 1, 0, 0}},
		"a rescue is confirmed if possible":    {"POST rescue", ended, outcome{"not-allowed", 0, 0, 1}},
		"a rescue works without a quorum":      {"POST rescue", cutOff, outcome{"", 1, 0, 1}},
		"a public change needs the leader":     {"POST public", cutOff, outcome{"no-quorum", 0, 0, 1}},
		"a public read needs no leader":        {"GET public", cutOff, outcome{"", 1, 0, 0}},
		"a read without a role is refused":     {"GET read", loseRole, outcome{"not-allowed", 0, 0, 1}},
		"a read sees acknowledged writes":      {"GET fresh", intact, outcome{"", 1, 0, 0}},
		"a read looks again after catching up": {"GET missing", intact, outcome{"no-node", 2, 0, 1}},
		"a route without a permission is shut": {"GET bare", intact, outcome{"internal", 0, 0, 0}},
		"a role from another controller counts": {"GET read", func(f *follower) {
			f.reach, f.missed = nil, func(f *follower) { f.reach = map[string]Reach{getNode: {acme}} }
		}, outcome{"", 1, 0, 1}},
		"a session from another controller counts": {"GET read", func(f *follower) {
			f.refusal, f.missed = fault.New(fault.Unauthenticated, UnknownCredential, "unknown"), func(f *follower) { f.refusal = nil }
		}, outcome{"", 1, 0, 1}},
		"a forged token costs the leader nothing": {"GET read", func(f *follower) {
			f.who, f.refusal = nil, fault.New(fault.Unauthenticated, "bad-token", "forged")
		}, outcome{"bad-token", 0, 0, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			method, target, _ := strings.Cut(c.request, " ")
			kind, _, _ := strings.Cut(target, "?")
			var f *follower
			var got outcome
			f = newFollower(route(method, kind, func() *follower {
				got.runs++
				return f
			}))
			c.arrange(f)

			got.reason = f.serve(t, method, "/v1/"+prod+"/"+target)
			got.commands, got.catchUps = f.commands, f.catchUps
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

// route registers one kind of operation below prod. Its handler calls begin first.
func route(method, kind string, begin func() *follower) Routes {
	handle := func(ctx context.Context, _ *options) (*struct{}, error) {
		f := begin()
		switch {
		case kind == "plain", kind == "frequent":
			_, err := Log(f).Propose(ctx, state.Proposal{})
			return &struct{}{}, err
		case kind == "failing":
			return nil, fault.New(fault.Invalid, "bad-request", "the body is wrong")
		case kind == "missing", kind == "fresh" && !f.isFresh:
			return nil, fault.New(fault.NotFound, "no-node", "there is none")
		}
		return &struct{}{}, nil
	}

	return func(a *API) {
		op := huma.Operation{OperationID: kind, Method: method, Path: "/v1/" + prod + "/" + kind}
		switch kind {
		case "frequent", "failing":
			Handle(a, ConfirmedByCommand(op), getNode, handle)
		case "rescue":
			Handle(a, WorksWithoutQuorum(op), getNode, handle)
		case "public":
			Handle(a, op, Public, handle)
		case "bare":
			huma.Register(a.api, op, handle)
		default:
			Handle(a, op, getNode, handle)
		}
	}
}
