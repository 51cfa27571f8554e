package login_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	secret = "tulip gravel moon tax"
	admin  = "certificate:root"
	day    = 24 * time.Hour
)

var (
	terminal = login.Client{Address: "192.0.2.7"}
	browser  = login.Client{Address: "192.0.2.8", Browser: true}
)

// fixture has the user ada, and two controllers: the embedded one and other.
type fixture struct {
	*logintest.Fixture
	t     *testing.T
	ctx   context.Context
	other *login.Service
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	f := &fixture{Fixture: logintest.New(t), t: t, ctx: t.Context()}
	f.other = f.Controller(login.DefaultConfig())
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "ada", Password: secret}, admin))
	return f
}

// ok takes the results of a call, and fails the test if the last one is an error.
func (f *fixture) ok(results ...any) {
	f.t.Helper()
	if err := results[len(results)-1]; err != nil {
		f.t.Fatal(err)
	}
}

// refused returns a function like ok that wants a fault with the given reason, and returns its message.
func (f *fixture) refused(reason string) func(results ...any) string {
	return func(results ...any) string {
		f.t.Helper()
		err, _ := results[len(results)-1].(error)
		if !fault.HasReason(err, reason) {
			f.t.Fatalf("got %#v, want the reason %s", err, reason)
		}
		return fault.From(err).Message
	}
}

func (f *fixture) login(client login.Client) login.Result {
	f.t.Helper()
	res, err := f.Login(f.ctx, "", "ada", secret, client)
	f.ok(err)
	return res
}

func (f *fixture) sessionOf(res login.Result) string {
	f.t.Helper()
	caller, err := f.Authenticate(f.ctx, res.AccessToken)
	f.ok(err)
	return strings.TrimPrefix(caller.Session, login.SessionPrefix)
}

func (f *fixture) change(action clusterv1.ChangeUser_Action) {
	f.t.Helper()
	f.ok(f.ChangeUser(f.ctx, "ada", action, admin))
}

func (f *fixture) pass(d time.Duration) { f.Log.Clock.Advance(d) }

func (f *fixture) wantEvents(eventType string, want int) {
	f.t.Helper()
	f.ok(f.Env.Events.Flush(f.ctx))
	got := 0
	for _, e := range f.Log.Events(f.t) {
		if e.Type == eventType {
			got++
		}
		if strings.Contains(string(e.Encode()), secret) || strings.Contains(string(e.Encode()), "argon2") {
			f.t.Errorf("an event holds a secret: %s", e.Encode())
		}
	}
	if got != want {
		f.t.Errorf("%d events %s, want %d", got, eventType, want)
	}
}

func TestNamesIgnoreCaseAndEncodingAndKeepTheirSpelling(t *testing.T) {
	f := newFixture(t)
	const name = "O'Brien, J\u00fcrgen"
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: name, Password: secret}, admin))
	f.refused("user-exists")(f.CreateUser(f.ctx, login.NewUser{Username: strings.ToUpper(name)}, admin))
	res, err := f.Login(f.ctx, "", " o'brien, ju\u0308rgen", secret, terminal)
	f.ok(err)
	caller, err := f.other.Authenticate(f.ctx, res.AccessToken)
	if err != nil || caller.Subject != "user:"+strings.ToLower(name) || res.User.Username != name {
		t.Errorf("caller %+v, %v", caller.Principal, err)
	}
	f.wantEvents("login.succeed", 1)
}

func TestFailuresAddUpAcrossControllersAndLockTheUser(t *testing.T) {
	f := newFixture(t)
	controllers := []*login.Service{f.Service, f.other}
	for i, wait := range []time.Duration{0, 0, 0, 0, time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second,
		16 * time.Second, 30 * time.Minute, time.Hour} {
		f.refused("wrong-password")(controllers[i%2].Login(f.ctx, "", "ada", "wrong", terminal))
		if wait > 0 {
			f.pass(wait - time.Millisecond)
			f.refused("user-locked")(controllers[(i+1)%2].Login(f.ctx, "", "ada", secret, terminal))
			f.pass(time.Millisecond)
		}
	}
	f.refused("wrong-password")(f.Login(f.ctx, "", "ada", "wrong", terminal))
	f.change(clusterv1.ChangeUser_ACTION_UNLOCK)
	f.login(terminal)
	f.wantEvents("login.repeat-failure", 1)
	f.wantEvents("user.lock", 3)
}

func TestAnUnknownNameGetsTheSameAnswersAsAKnownOne(t *testing.T) {
	f := newFixture(t)
	for range 7 {
		_, known := f.Login(f.ctx, "", "ada", "wrong", terminal)
		_, unknown := f.Login(f.ctx, "", "bob", "wrong", terminal)
		if known.Error() != unknown.Error() {
			t.Errorf("%q and %q", known, unknown)
		}
	}
}

func TestParallelGuessesDoNotOutrunTheLock(t *testing.T) {
	f := newFixture(t)
	var all sync.WaitGroup
	answers := make([]bool, 24)
	for i := range answers {
		all.Go(func() {
			_, err := []*login.Service{f.Service, f.other}[i%2].Login(f.ctx, "", "ada", fmt.Sprint("guess ", i), terminal)
			answers[i] = fault.HasReason(err, "wrong-password")
		})
	}
	all.Wait()
	if n := len(slices.DeleteFunc(answers, func(checked bool) bool { return !checked })); n != 5 {
		t.Errorf("%d guesses were answered", n)
	}
}

func TestAGuessThatCannotBeCountedIsNotAnswered(t *testing.T) {
	f := newFixture(t)
	f.login(terminal)
	f.refused("no-dry-run")(f.Login(state.OnlyTry(f.ctx), "", "ada", "wrong", terminal))
	f.Log.Lose(fault.New(fault.Unavailable, "no-quorum", "there is no quorum"))
	f.refused("no-quorum")(f.Login(f.ctx, "", "ada", "wrong", terminal))
	f.refused("no-quorum")(f.Login(f.ctx, "", "ada", secret, terminal))
}

func TestAFloodOfLoginsIsThrottledAndWritesAlmostNothing(t *testing.T) {
	f := newFixture(t)
	before := f.Log.Store.Applied()
	for i := range 3000 {
		attacker := login.Client{Address: fmt.Sprintf("2001:db8::%x", i)} // all in one /64
		if _, err := f.Login(f.ctx, "", fmt.Sprint("user", i), "wrong", attacker); i >= 30 {
			f.refused("too-many-failures")(err)
		}
	}
	if now := f.Log.Store.Applied(); now != before {
		t.Errorf("%d commands", now-before)
	}
	f.ok(f.Env.Events.Flush(f.ctx))
	if n := len(f.Log.Events(t)); n > 350 {
		t.Errorf("%d events", n)
	}
	f.login(terminal)
}

func TestTheLastFourPasswordsCannotBeUsedAgain(t *testing.T) {
	f := newFixture(t)
	f.refused("weak-password")(f.SetPassword(f.ctx, "ada", "Password1234", false, admin))
	for i := range 4 {
		f.refused("password-reused")(f.SetPassword(f.ctx, "ada", secret, false, admin))
		f.ok(f.SetPassword(f.ctx, "ada", fmt.Sprint("another phrase ", i), false, admin))
	}
	f.ok(f.SetPassword(f.ctx, "ada", secret, false, admin))
}

func TestATemporaryPasswordMustBeChangedWhichEndsOtherSessions(t *testing.T) {
	f := newFixture(t)
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "bob", Password: secret, Temporary: true}, admin))
	first, _ := f.Login(f.ctx, "", "bob", secret, terminal)
	second, _ := f.Login(f.ctx, "", "bob", secret, terminal)
	if first.Required != login.ChangePassword {
		t.Fatalf("required: %q", first.Required)
	}
	f.refused("wrong-password")(f.ChangePassword(f.ctx, f.sessionOf(first), "", "another long phrase", terminal))
	f.ok(f.ChangePassword(f.ctx, f.sessionOf(first), secret, "another long phrase", terminal))
	if caller, err := f.Authenticate(f.ctx, first.AccessToken); err != nil || caller.Required != "" {
		t.Errorf("required %q, %v", caller.Required, err)
	}
	f.refused("unknown-credential")(f.Authenticate(f.ctx, second.AccessToken))
}

func TestALinkWorksOnceAndExpires(t *testing.T) {
	f := newFixture(t)
	link := func() string {
		token, _, err := f.CreateLink(f.ctx, "ada", time.Hour, admin)
		f.ok(err)
		return token
	}
	replaced, token := link(), link()
	f.refused("bad-link")(f.RedeemLink(f.ctx, replaced, browser))
	res, err := f.other.RedeemLink(f.ctx, token, browser)
	f.ok(err)
	f.refused("bad-link")(f.RedeemLink(f.ctx, token, browser))
	f.ok(f.ChangePassword(f.ctx, f.sessionOf(res), "", "another long phrase", browser))
	token = link()
	f.pass(time.Hour)
	f.refused("bad-link")(f.RedeemLink(f.ctx, token, browser))
}

func TestOnlyAnInvitationOutlastsTheTimeForARecentLogin(t *testing.T) {
	f := newFixture(t)
	setLate := func(user login.NewUser) error {
		f.ok(f.CreateUser(f.ctx, user, admin))
		token, _, err := f.CreateLink(f.ctx, user.Username, time.Hour, admin)
		f.ok(err)
		res, err := f.RedeemLink(f.ctx, token, browser)
		f.ok(err)

		for range 2 {
			f.pass(9 * time.Minute)
			res = f.refresh(res)
		}
		return f.ChangePassword(f.ctx, f.sessionOf(res), "", "another long phrase", browser)
	}

	f.ok(setLate(login.NewUser{Username: "ines", Temporary: true}))
	f.refused("recent-login-required")(setLate(login.NewUser{Username: "ci"}))
	f.refused("recent-login-required")(setLate(login.NewUser{Username: "reset", Temporary: true, Password: "a long first phrase"}))
}

func TestAnUnusedUserIsDisabledUnlessAnAPIKeyIsInUse(t *testing.T) {
	f := newFixture(t)
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "ci"}, admin))
	_, key, err := f.CreateAPIKey(f.ctx, login.APIKey{User: "ci", Label: "deploy"}, 365*day, admin)
	f.ok(err)
	f.pass(60 * day)
	f.ok(f.Authenticate(f.ctx, key))
	f.ok(f.FlushKeyUses(f.ctx))
	f.pass(30 * day)
	f.ok(f.Prune(f.ctx))
	f.ok(f.Authenticate(f.ctx, key))
	f.refused("wrong-password")(f.Login(f.ctx, "", "ada", "wrong", terminal))
	f.refused("user-disabled")(f.Login(f.ctx, "", "ada", secret, terminal))
	f.change(clusterv1.ChangeUser_ACTION_ENABLE)
	f.ok(f.Prune(f.ctx))
	f.login(terminal)
	f.wantEvents("user.disable", 1)
}

func TestAnAPIKeyIsLimitedExpiresAndCostsOneWriteAnHour(t *testing.T) {
	f := newFixture(t)
	f.refused("bad-ttl")(f.CreateAPIKey(f.ctx, login.APIKey{User: "ada"}, 366*day, admin))
	k, key, err := f.CreateAPIKey(f.ctx, login.APIKey{User: "ada", Permissions: []string{"*:list"}, Scope: "tenants/acme"},
		day, admin)
	f.ok(err)
	f.refused("unknown-credential")(f.Authenticate(f.ctx, key[:len(key)-1]))
	before := f.Log.Store.Applied()
	for range 120 {
		caller, err := f.other.Authenticate(f.ctx, key)
		if f.ok(err); caller.Subject != "user:ada" || caller.Limit.Scopes[0] != "tenants/acme" ||
			caller.Limit.Permissions[0] != "*:list" {
			t.Fatalf("caller %+v", caller.Principal)
		}
		f.ok(f.other.FlushKeyUses(f.ctx))
		f.pass(time.Minute)
	}
	if k, _ = f.APIKey(f.ctx, k.ID); f.Log.Store.Applied() != before+2 || f.Log.Clock.Since(k.UseTime) != time.Hour {
		t.Errorf("%d writes, last use %s", f.Log.Store.Applied()-before, k.UseTime)
	}
	f.pass(day)
	f.refused("api-key-expired")(f.other.Authenticate(f.ctx, key))
	f.pass(30 * day)
	f.ok(f.Prune(f.ctx))
	f.refused("no-api-key")(f.APIKey(f.ctx, k.ID))
}

func TestANewUserOfTheSameNameInheritsNoCredential(t *testing.T) {
	f := newFixture(t)
	res := f.login(terminal)
	_, key, err := f.CreateAPIKey(f.ctx, login.APIKey{User: "ada"}, 0, admin)
	f.ok(err)
	link, _, err := f.CreateLink(f.ctx, "ada", time.Hour, admin)
	f.ok(err)
	f.ok(f.Authenticate(f.ctx, key))
	f.change(clusterv1.ChangeUser_ACTION_DELETE)
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "ada"}, admin))
	f.refused("unknown-credential")(f.Authenticate(f.ctx, key))
	f.refused("unknown-credential")(f.Authenticate(f.ctx, res.AccessToken))
	f.refused("bad-link")(f.RedeemLink(f.ctx, link, terminal))
	f.refused("wrong-password")(f.Login(f.ctx, "", "ada", secret, terminal))
}
