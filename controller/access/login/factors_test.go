package login_test

import (
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// enrolApp adds an authenticator app. code returns what it shows if its clock is off by skew.
func (f *fixture) enrolApp(session string) (code func(skew time.Duration) string, recovery []string) {
	f.t.Helper()
	token, key, err := f.BeginTOTP(f.ctx, session)
	f.ok(err)
	code = func(skew time.Duration) string {
		c, err := totp.GenerateCode(key.Secret(), f.Log.Clock.Now().Add(skew))
		f.ok(err)
		return c
	}
	f.refused("clock-skew")(f.ConfirmTOTP(f.ctx, session, token, code(2*time.Minute), ""))
	recovery, err = f.other.ConfirmTOTP(f.ctx, session, token, code(0), "phone")
	f.ok(err)
	return code, recovery
}

func (f *fixture) withCode(code string) (login.Result, error) {
	f.t.Helper()
	pending := f.login(terminal)
	if pending.AccessToken != "" || pending.RefreshToken != "" {
		f.t.Fatal("the password alone gave tokens")
	}
	return f.other.VerifyCode(f.ctx, pending.MFAToken, code, terminal)
}

func TestACodeWorksOnceAndAWrongClockIsNamed(t *testing.T) {
	f := newFixture(t)
	code, _ := f.enrolApp(f.sessionOf(f.login(terminal)))
	f.refused("code-used")(f.withCode(code(0)))
	f.pass(10 * time.Minute)
	for skew, want := range map[time.Duration]string{2 * time.Minute: "120 seconds ahead of",
		-2 * time.Minute: "120 seconds behind"} {
		if got := f.refused("clock-skew")(f.withCode(code(skew))); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	f.ok(f.withCode(code(-30 * time.Second)))
	res, err := f.withCode(code(0)[:3] + " " + code(0)[3:])
	f.ok(err)
	f.refused("code-used")(f.withCode(code(0)))
	if caller, err := f.Authenticate(f.ctx, res.AccessToken); err != nil || !caller.MFA {
		t.Errorf("no MFA: %v", err)
	}
}

func TestTheRightPasswordDoesNotResetTheCountOfWrongCodes(t *testing.T) {
	f := newFixture(t)
	f.enrolApp(f.sessionOf(f.login(terminal)))
	for range 5 {
		f.refused("wrong-code")(f.withCode("no code"))
	}
	f.refused("user-locked")(f.Login(f.ctx, "", "ada", secret, terminal))
}

func TestARecoveryCodeWorksOnce(t *testing.T) {
	f := newFixture(t)
	session := f.sessionOf(f.login(terminal))
	_, recovery := f.enrolApp(session)
	f.ok(f.withCode(strings.ToUpper(strings.ReplaceAll(recovery[0], "-", " "))))
	f.refused("wrong-code")(f.withCode(recovery[0]))
	fresh, err := f.NewRecoveryCodes(f.ctx, session)
	f.ok(err)
	f.refused("wrong-code")(f.withCode(recovery[1]))
	f.ok(f.withCode(fresh[9]))
}

func TestAPendingLoginExpiresAndEndsWithThePassword(t *testing.T) {
	f := newFixture(t)
	code, _ := f.enrolApp(f.sessionOf(f.login(terminal)))
	pending := f.login(terminal)
	f.pass(5 * time.Minute)
	f.refused("bad-ticket")(f.VerifyCode(f.ctx, pending.MFAToken, code(0), terminal))
	pending = f.login(terminal)
	f.ok(f.SetPassword(f.ctx, "ada", "another long phrase", false, admin))
	f.refused("login-outdated")(f.VerifyCode(f.ctx, pending.MFAToken, code(0), terminal))
}

func TestALinkDoesNotReplaceTheSecondFactor(t *testing.T) {
	f := newFixture(t)
	_, recovery := f.enrolApp(f.sessionOf(f.login(terminal)))
	link, _, err := f.CreateLink(f.ctx, "ada", time.Hour, admin)
	f.ok(err)
	pending, err := f.RedeemLink(f.ctx, link, browser)
	f.ok(err)
	f.ok(f.VerifyCode(f.ctx, pending.MFAToken, recovery[0], browser))
	f.refused("bad-link")(f.VerifyCode(f.ctx, pending.MFAToken, recovery[1], browser))
}

func TestRequiredMFAHoldsASessionUntilItEnrols(t *testing.T) {
	f := newFixture(t)
	config := login.DefaultConfig()
	config.RequireMFA = true
	f.Service = f.Controller(config)
	res, unverified := f.login(terminal), f.login(terminal)
	if res.Required != login.EnrolMFA {
		t.Fatalf("required: %q", res.Required)
	}
	session := f.sessionOf(res)
	f.enrolApp(session)
	if caller, err := f.Authenticate(f.ctx, res.AccessToken); err != nil || caller.Required != "" {
		t.Errorf("required %q, %v", caller.Required, err)
	}
	f.refused("unknown-credential")(f.Authenticate(f.ctx, unverified.AccessToken))
	factors, _ := f.Factors(f.ctx, "ada")
	for _, factor := range factors {
		if factor.Kind == login.TOTP {
			f.refused("last-factor")(f.RemoveFactor(f.ctx, session, factor.ID))
		}
	}
	f.change(clusterv1.ChangeUser_ACTION_RESET_MFA)
	if res := f.login(terminal); res.Required != login.EnrolMFA {
		t.Errorf("required after a reset: %q", res.Required)
	}
}

func TestFactorsChangeOnlySoonAfterALogin(t *testing.T) {
	f := newFixture(t)
	res := f.login(terminal)
	for range 2 {
		f.pass(8 * time.Minute)
		res = f.refresh(res)
	}
	f.refused("recent-login-required")(f.BeginTOTP(f.ctx, f.sessionOf(res)))
}

const origin = "https://csm1.example.org:9640"

func (f *fixture) enrolKey(key *logintest.Authenticator) {
	f.t.Helper()
	session := f.sessionOf(f.login(browser))
	f.refused("bad-origin")(f.BeginSecurityKey(f.ctx, session, "https://127.0.0.1:9640"))
	token, options, err := f.BeginSecurityKey(f.ctx, session, origin)
	f.ok(err)
	f.ok(f.ConfirmSecurityKey(f.ctx, session, token, "blue", key.Create(f.t, options)))
}

func (f *fixture) assert(key *logintest.Authenticator, at string) (token string, response []byte) {
	f.t.Helper()
	f.pass(time.Second)
	token, options, err := f.ChallengeSecurityKey(f.ctx, f.login(browser).MFAToken, at)
	f.ok(err)
	return token, key.Get(f.t, options)
}

func TestASecurityKeyLogsInAndItsCopyOrAnotherSiteDoesNot(t *testing.T) {
	f := newFixture(t)
	key := &logintest.Authenticator{Origin: origin}
	f.enrolKey(key)
	clone := *key
	token, response := f.assert(key, origin)
	f.ok(f.other.VerifySecurityKey(f.ctx, token, response, browser))
	token, response = f.assert(&clone, origin)
	f.refused("wrong-security-key")(f.VerifySecurityKey(f.ctx, token, response, browser))
	key.Origin = "https://csm1.example.net:9640"
	token, response = f.assert(key, origin)
	f.refused("wrong-security-key")(f.VerifySecurityKey(f.ctx, token, response, browser))
	f.refused("wrong-security-key")(f.VerifySecurityKey(f.ctx, token, []byte("{}"), browser))
	f.refused("no-factor")(f.ChallengeSecurityKey(f.ctx, token, key.Origin))
}

func TestAPasskeyWithoutCounterWorksAtAllURLsButOncePerChallenge(t *testing.T) {
	f := newFixture(t)
	const second = "https://csm2.example.org:9640"
	config := login.DefaultConfig()
	config.URLs, config.WebAuthnDomain = []string{origin, second}, "example.org"
	f.Service = f.Controller(config)
	key := &logintest.Authenticator{Origin: origin, NoCounter: true}
	f.enrolKey(key)
	key.Origin = second
	token, response := f.assert(key, second)
	f.ok(f.VerifySecurityKey(f.ctx, token, response, browser))
	f.refused("code-used")(f.VerifySecurityKey(f.ctx, token, response, browser))
	f.refused("bad-origin")(f.ChallengeSecurityKey(f.ctx, token, "https://blog.example.org"))
}
