package login_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

func TestARenamedUserKeepsTheSecondFactor(t *testing.T) {
	f := newFixture(t)
	d := f.directory()
	first, err := f.Accept(f.ctx, d.who, terminal)
	f.ok(err)
	code, _ := f.enrolApp(f.sessionOf(first))
	for _, d.who.Username = range []string{"zoe.new", "zoe.newer", "Zoë"} {
		f.pass(time.Minute)
		pending, err := f.Accept(f.ctx, d.who, terminal)
		f.ok(err)
		res, err := f.VerifyCode(f.ctx, pending.MFAToken, code(0), terminal)
		if f.ok(err); res.User.UID != first.User.UID || res.User.Username != d.who.Username {
			t.Fatalf("%s logged in as %+v", d.who.Username, res.User)
		}
	}
	f.wantEvents("user.rename", 3)
}

func TestAUserWhoseSourceCannotBeAskedIsDisabledUntilTheNextLogin(t *testing.T) {
	f := newFixture(t)
	d := f.directory()
	f.ok(f.Accept(f.ctx, d.who, terminal))
	for disabled := range 2 {
		f.pass(60 * day)
		f.ok(f.Sweep(f.ctx))
		f.wantEvents("user.disable", disabled)
	}
	f.ok(f.Accept(f.ctx, d.who, terminal))
	f.wantEvents("user.enable", 1)
}

// withAccounts returns a fixture whose state has these accounts of the source corp.
func withAccounts(t *testing.T, accounts ...statetest.Row) *fixture {
	t.Parallel()
	var seeder statetest.Seeder
	log := statetest.New(t, append(logintest.Modules(), seeder.Module())...)
	for _, row := range accounts {
		name := row["username"].(string)
		row["id"], row["uid"], row["source"] = username.ID("corp", name), "uid-"+name, "corp"
		row["active_time"] = log.Clock.Now().UnixMilli()
		seeder.Insert(t, log, "login_users", row)
	}

	f := &fixture{Fixture: logintest.On(t, log), t: t, ctx: t.Context()}
	f.directory()
	return f
}

func TestStoredAccountsWithoutAPermanentIDLogInAndStayApart(t *testing.T) {
	f := withAccounts(t, statetest.Row{"username": "rita"}, statetest.Row{"username": "zoe"})

	for _, name := range []string{"rita", "zoe", "rita"} {
		got, err := f.Accept(f.ctx, login.Identity{Source: "corp", Username: name}, terminal)
		f.ok(err)
		if want := "uid-" + name; got.User.UID != want {
			t.Errorf("%s: got the account %s, want %s", name, got.User.UID, want)
		}
	}
	f.wantEvents("user.rename", 0)
}

func TestAPersonWhoIsStoredUnderTwoNamesStaysDisabledUnderBoth(t *testing.T) {
	f := withAccounts(t, statetest.Row{"username": "rita", "external_id": "1", "disabled_by": "user:ada"},
		statetest.Row{"username": "rita.new", "external_id": "1"})

	f.refused("user-disabled")(f.Accept(f.ctx, login.Identity{Source: "corp", ExternalID: "1", Username: "rita.new"}, terminal))
	f.wantEvents("user.rename", 1)
}
