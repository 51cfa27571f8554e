package login_test

import (
	"testing"
	"time"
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
