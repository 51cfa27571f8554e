package login_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var gatewayKey = login.APIKey{User: "ada", Permissions: []string{"gateway:serve"}}

// as returns the context of a caller whose credential lasts for the given time.
func (f *fixture) as(method rest.LoginMethod, left time.Duration) context.Context {
	return new(rest.API).OnBehalfOf(f.ctx, &rest.Principal{Method: method, Expires: f.Log.Clock.Now().Add(left)}, "", "")
}

func (f *fixture) with(change func(*login.Config)) *login.Service {
	c := login.DefaultConfig()
	change(&c)
	return f.Controller(c)
}

func freePrograms(c *login.Config) { c.LimitPrograms = false }
func shortenKeys(c *login.Config)  { c.MaxAPIKeyLifetime = 100 * day }

// retrying gives all proposals one ID, as the repeated requests of a client have.
type retrying struct{ state.Log }

func (l retrying) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	p.ID, p.Request = "0123456789abcdef0123456789abcdef", make([]byte, 32)
	return l.Log.Propose(ctx, p)
}

func (f *fixture) retrying() *login.Service {
	env := f.Env
	env.Log = retrying{f.Log}
	return login.New(env, login.DefaultConfig(), f.Keyring, logintest.Cheap)
}

func TestWithLimitProgramsNothingOutlivesTheProgramThatCreatesIt(t *testing.T) {
	f := newFixture(t)
	limited, program, now := f.Service, f.as(rest.ByAPIKey, time.Hour), f.Log.Clock.Now()
	for name, c := range map[string]struct{ got, want time.Time }{
		"a person's":        {limited.CapExpiry(f.as(rest.ByPassword, time.Hour), now.Add(day)), now.Add(day)},
		"a short one":       {limited.CapExpiry(program, now.Add(time.Minute)), now.Add(time.Minute)},
		"a long one":        {limited.CapExpiry(program, now.Add(day)), now.Add(time.Hour)},
		"an endless one":    {limited.CapExpiry(program, time.Time{}), now.Add(time.Hour)},
		"without the limit": {f.with(freePrograms).CapExpiry(program, now.Add(day)), now.Add(day)},
	} {
		if !c.got.Equal(c.want) {
			t.Errorf("%s: got %s, want %s", name, c.got, c.want)
		}
	}

	got, err := limited.CapToken(program, day)
	f.ok(err)
	if got >= time.Hour {
		t.Errorf("got a token for %s, want less than the program's hour", got)
	}
	f.refused("not-allowed")(limited.CapToken(f.as(rest.ByAPIKey, time.Second), day))
}

func TestWithoutTheLimitAPipelinesRoutineTokenCausesNoWarning(t *testing.T) {
	f := newFixture(t)
	api := rest.New(rest.Deps{State: f.Env.Store}, func(a *rest.API) {
		a.HandlePublic("/token", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			f.ok(f.with(freePrograms).CapToken(a.OnBehalfOf(r.Context(), &rest.Principal{Method: rest.ByAPIKey}, "", ""), day))
		}))
	})

	w := httptest.NewRecorder()
	api.ServeHTTP(w, httptest.NewRequestWithContext(f.ctx, http.MethodPost, "/token", nil))
	if got := w.Header().Get(plan.WarningHeader); got != "" {
		t.Errorf("got the warning %q, want none", got)
	}
}

func TestOnlyAGatewaysKeyWithoutALifetimeRenews(t *testing.T) {
	f := newFixture(t)
	person, program := f.as(rest.ByPassword, day), f.as(rest.ByAPIKey, day)
	renews := func(ctx context.Context, s *login.Service, k login.APIKey, lifetime time.Duration) bool {
		k, _, err := s.CreateAPIKey(ctx, k, lifetime, admin)
		f.ok(err)
		return k.Renews
	}

	for name, c := range map[string]struct{ got, want bool }{
		"by a program":             {renews(program, f.with(freePrograms), gatewayKey, 0), true},
		"by a person, with limits": {renews(person, f.Service, gatewayKey, 0), true},
		"by a limited program":     {renews(program, f.Service, gatewayKey, 0), false},
		"with a lifetime":          {renews(person, f.Service, gatewayKey, day), false},
		"with all permissions":     {renews(person, f.Service, login.APIKey{User: "ada"}, 0), false},
		"with shortened keys":      {renews(person, f.with(shortenKeys), gatewayKey, 0), false},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %t, want %t", name, c.got, c.want)
		}
	}
}

func TestUseExtendsAGatewaysKeyUnlessKeysAreShortened(t *testing.T) {
	f := newFixture(t)
	k, key, err := f.CreateAPIKey(f.ctx, gatewayKey, 0, admin)
	f.ok(err)
	f.Log.Must(t, &clusterv1.RecordAPIKeyUse{Ids: []string{"deleted"}})

	for i, s := range []*login.Service{f.with(shortenKeys), f.Service} {
		f.pass(day)
		f.ok(s.Authenticate(f.ctx, key))
		f.ok(s.FlushKeyUses(f.ctx))

		used, err := f.APIKey(f.ctx, k.ID)
		f.ok(err)
		if got, want := used.ExpireTime.Sub(k.ExpireTime), time.Duration(i)*2*day; got != want {
			t.Errorf("use %d: got %s more, want %s", i+1, got, want)
		}
	}
}

func TestADeletedKeyIsForgotten(t *testing.T) {
	var forgotten []string
	modules := logintest.Modules()
	modules[len(modules)-1] = login.Module(login.Hooks{Forget: func(_ *state.Apply, subject string) error {
		forgotten = append(forgotten, subject)
		return nil
	}})
	log := statetest.New(t, modules...)
	f := &fixture{Fixture: logintest.On(t, log), t: t, ctx: t.Context()}
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "ada"}, admin))

	log.Must(t, &clusterv1.CreateAPIKey{Id: "k1", User: "ada", Sha256: []byte("k1"), LifetimeMs: 1000, Renews: true})
	k, err := f.APIKey(f.ctx, "k1")
	f.ok(err)
	if !k.Renews {
		t.Error("got a key that does not renew, want one that does")
	}
	f.ok(f.DeleteAPIKey(f.ctx, "k1", false, admin))

	if want := []string{"apikey:k1"}; !slices.Equal(forgotten, want) {
		t.Errorf("got the roles of %q removed, want those of %q", forgotten, want)
	}
	if got := f.query(`SELECT id FROM login_renewing_keys`); got != "" {
		t.Errorf("got the rows %q, want none", got)
	}
}

func TestARetryOrTooManyKeysGiveNoSecret(t *testing.T) {
	f := newFixture(t)
	f.ok(f.retrying().CreateAPIKey(f.ctx, gatewayKey, day, admin))
	f.refused("secret-not-repeated")(f.retrying().CreateAPIKey(f.ctx, gatewayKey, day, admin))

	for range 99 {
		f.ok(f.CreateAPIKey(f.ctx, gatewayKey, day, admin))
	}
	f.refused("too-many-api-keys")(f.CreateAPIKey(f.ctx, gatewayKey, day, admin))
}

func TestAJobFindsItsAccountWithItsLimits(t *testing.T) {
	f := newFixture(t)
	k, key, err := f.CreateAPIKey(f.ctx, gatewayKey, day, admin)
	f.ok(err)

	for subject, isLimited := range map[string]bool{"user:ada": false, rest.APIKeySubject(k.ID): true} {
		who, err := state.Read(f.ctx, f.Env.Store, func(ctx context.Context, q state.Querier) (*rest.Principal, error) {
			return login.Resolve(ctx, q, subject, "", f.Log.Clock.Now())
		})
		f.ok(err)
		if got := who.Limit != nil; got != isLimited {
			t.Errorf("%s is limited: got %t, want %t", subject, got, isLimited)
		}
	}

	cancelled, cancel := context.WithCancel(f.ctx)
	cancel()
	if _, err := f.Authenticate(cancelled, key); fault.Is(err, fault.Unauthenticated) {
		t.Errorf("a failed read calls the key wrong: %v", err)
	}
}

func TestAllUsersAreListed(t *testing.T) {
	f := newFixture(t)
	users, err := state.Read(f.ctx, f.Env.Store, login.AllUsers)
	f.ok(err)
	if got := len(users); got != 1 {
		t.Errorf("got %d users, want 1", got)
	}
}
