package login_test

import (
	"bytes"
	"context"
	"crypto/fips140"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/pquerna/otp"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// scenarios runs each function on a fixture of its own.
func scenarios(t *testing.T, all map[string]func(*fixture)) {
	for name, run := range all {
		t.Run(name, func(t *testing.T) { run(newFixture(t)) })
	}
}

func (f *fixture) startSession(c *clusterv1.StartSession) (state.Result, error) {
	c.Id, c.User, c.IdleMs, c.LifetimeMs = "s", "ada", 1000, 1000
	if c.Epoch == 0 {
		f.ok(fmt.Sscan(f.query(`SELECT epoch FROM login_users`), &c.Epoch))
	}
	return f.Log.Propose(f.ctx, state.Proposal{Actor: admin, Command: c})
}

func (f *fixture) lock() {
	f.Log.Must(f.t, &clusterv1.RecordLoginFailure{Id: "ada", MaxFailures: 1, LockoutMs: 60_000})
}

// enrolled gives ada a second factor with the given data, and returns her session.
func (f *fixture) enrolled(data []byte) string {
	session := f.sessionOf(f.login(terminal))
	f.Log.Must(f.t, &clusterv1.AddUserFactor{Session: session, Id: "0", Kind: login.WebAuthn, Data: data})
	return session
}

func (f *fixture) wantNoCommand(do func()) {
	f.t.Helper()
	before := f.Env.Store.Applied()
	do()
	if got := f.Env.Store.Applied() - before; got != 0 {
		f.t.Errorf("got %d commands, want none", got)
	}
}

func TestALoginThatRacesWithAChangeOfItsUserStartsNoSession(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"a lock": func(f *fixture) {
			f.lock()
			f.refused("user-locked")(f.startSession(&clusterv1.StartSession{}))
			f.Log.Expect(f.t, "user-locked", &clusterv1.RecordLoginFailure{Id: "ada", MaxFailures: 1})
		},
		"a logout everywhere": func(f *fixture) { f.refused("login-outdated")(f.startSession(&clusterv1.StartSession{Epoch: 9999})) },
		"a new or a removed factor": func(f *fixture) {
			f.enrolled([]byte("{}"))
			f.refused("login-outdated")(f.startSession(&clusterv1.StartSession{}))
			f.refused("code-used")(f.startSession(&clusterv1.StartSession{Factor: &clusterv1.FactorProof{Id: "removed", Step: 1}}))
			f.ok(f.startSession(&clusterv1.StartSession{Factor: &clusterv1.FactorProof{Id: "0", Step: 1}}))
		},
		"an outdated login cannot try codes": func(f *fixture) {
			f.enrolled([]byte("{}"))
			pending := f.login(terminal)
			f.change(clusterv1.ChangeUser_ACTION_LOG_OUT)
			f.refused("login-outdated")(f.VerifyCode(f.ctx, pending.MFAToken, "guess", terminal))
		},
		"a disabled user is not asked for a code": func(f *fixture) {
			f.enrolled([]byte("{}"))
			f.change(clusterv1.ChangeUser_ACTION_DISABLE)
			f.refused("user-disabled")(f.Login(f.ctx, "", "ada", secret, terminal))
		},
	})
}

func TestSecondFactorsKeepTheirRules(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"a login is offered what the user has": func(f *fixture) {
			sum := sha256.Sum256([]byte("PUBLICKEY"))
			f.enrolled(sum[:])
			pending := f.login(terminal)
			if got, want := pending.MFAMethods, []string{login.WebAuthn}; !slices.Equal(got, want) {
				f.t.Errorf("got %q, want %q", got, want)
			}
			if f.IsBrowserLogin(f.ctx, pending.MFAToken) {
				f.t.Error("a terminal gets cookies")
			}
			f.refused("wrong-code")(f.VerifyCode(f.ctx, pending.MFAToken, "publickey", terminal))
			f.refused("no-challenge")(f.VerifySecurityKey(f.ctx, pending.MFAToken, nil, terminal))
		},
		"recovery codes need a factor": func(f *fixture) {
			f.refused("no-factor")(f.NewRecoveryCodes(f.ctx, f.sessionOf(f.login(terminal))))
		},
		"ten distinct factors at most": func(f *fixture) {
			session := f.enrolled([]byte("{}"))
			for i, want := range []string{"factor-exists", 10: "too-many-factors"} {
				f.Log.Expect(f.t, want, &clusterv1.AddUserFactor{Session: session, Id: fmt.Sprint(i), Kind: login.TOTP, Data: []byte("x")})
			}
			f.ok(f.retrying().NewRecoveryCodes(f.ctx, session))
			f.refused("secret-not-repeated")(f.retrying().NewRecoveryCodes(f.ctx, session))
			f.Log.Must(f.t, &clusterv1.RemoveUserFactor{User: "ada", Id: "1", KeepOne: true})
		},
		"the last factor can go unless one is required": func(f *fixture) {
			session := f.enrolled([]byte("{}"))
			f.refused("no-factor")(f.RemoveFactor(f.ctx, session, "unknown"))
			f.ok(f.RemoveFactor(f.ctx, session, "0"))
		},
		"a used code writes nothing": func(f *fixture) {
			code, _ := f.enrolApp(f.sessionOf(f.login(terminal)))
			f.wantNoCommand(func() { f.refused("code-used")(f.withCode(code(0))) })
		},
		"an enrolment suggests no recovery code": func(f *fixture) {
			session := f.sessionOf(f.login(terminal))
			token, _, err := f.BeginTOTP(f.ctx, session)
			f.ok(err)
			_, err = f.ConfirmTOTP(f.ctx, session, token, "wrong", "")
			if got := fault.From(err).Remedy; strings.Contains(got, "recovery") {
				f.t.Errorf("got the remedy %q, which cannot work", got)
			}
		},
		"a huge security key is not stored": func(f *fixture) {
			session := f.sessionOf(f.login(browser))
			token, options, err := f.BeginSecurityKey(f.ctx, session, origin)
			f.ok(err)
			response := bytes.Replace((&logintest.Authenticator{Origin: origin}).Create(f.t, options), []byte(`"response":{`),
				[]byte(`"response":{"transports":["`+strings.Repeat("x", 16<<10)+`"],`), 1)
			f.refused("wrong-security-key")(f.ConfirmSecurityKey(f.ctx, session, token, "", response))
		},
	})
}

func TestInFIPSModeAuthenticatorAppsDoNotUseSHA1(t *testing.T) {
	if !fips140.Enabled() {
		again := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		again.Env = append(os.Environ(), "GODEBUG=fips140=on")
		if out, err := again.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}

	f := newFixture(t)
	session := f.sessionOf(f.login(terminal))
	_, key, err := f.BeginTOTP(f.ctx, session)
	f.ok(err)
	if got := key.Algorithm(); got != otp.AlgorithmSHA256 {
		t.Errorf("got %s, want SHA256", got)
	}

	earlier, err := f.Seal(f.ctx, login.TOTP+" "+session, map[string]string{"URI": "otpauth://totp/CSM:ada?secret=" + key.Secret()}, time.Minute)
	f.ok(err)
	f.refused("not-fips")(f.ConfirmTOTP(f.ctx, session, earlier, "123456", ""))
}

// aliased is a directory in which every name means its one user.
type aliased struct{ *directory }

func (d aliased) Identify(context.Context, string) (login.Identity, bool, error) {
	return d.who, true, nil
}

func (d aliased) Find(context.Context, login.Identity) (login.Identity, bool, error) {
	return d.who, true, nil
}

// provider is a source that takes no passwords.
type provider struct{ login.Source }

func (f *fixture) addSource(s login.Source) {
	f.AddSources(func(context.Context) ([]login.Source, error) { return []login.Source{s}, nil })
}

func (f *fixture) accept(d *directory) login.Result {
	res, err := f.Accept(f.ctx, d.who, terminal)
	f.ok(err)
	return res
}

func TestAPasswordGoesOnlyToTheSourceOfItsName(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"a local user comes first": func(f *fixture) {
			f.directory()
			for name, want := range map[string]string{"ada": login.Local, "local/ada": login.Local, "corp/ada": "corp"} {
				res, err := f.Login(f.ctx, "", name, secret, terminal)
				f.ok(err)
				if got := res.User.Source; got != want {
					f.t.Errorf("%s: got a user of %s, want one of %s", name, got, want)
				}
			}
		},
		"bad input reaches no directory": func(f *fixture) {
			f.directory()
			f.refused("no-password")(f.Login(f.ctx, "corp", "zoë", "", terminal))
			f.refused("bad-username")(f.Login(f.ctx, "corp", "zo\x00", secret, terminal))
			f.refused("no-dry-run")(f.RedeemLink(state.OnlyTry(f.ctx), "guess", terminal))
		},
		"a provider takes none": func(f *fixture) {
			f.addSource(provider{&directory{}})
			f.refused("no-password-source")(f.Login(f.ctx, "corp", "ada", secret, terminal))
		},
		"all names of a person share one lock": func(f *fixture) {
			f.addSource(aliased{&directory{who: login.Identity{Source: "corp", ExternalID: "1", Username: "zoe"}}})
			for i := range 5 {
				f.refused("wrong-password")(f.Login(f.ctx, "corp", fmt.Sprint("alias", i), "wrong", terminal))
			}
			f.refused("user-locked")(f.Login(f.ctx, "corp", "zoe", secret, terminal))
		},
		"failures are audited with their user": func(f *fixture) {
			for range 30 {
				f.RecordFailure(f.ctx, "corp", "zoe", terminal, login.WrongPassword())
			}
			f.refused("too-many-failures")(f.Login(f.ctx, "", "ada", secret, terminal))
			f.wantEvents("login.repeat-failure", 1)

			var audit []byte
			for _, e := range f.Log.Events(f.t) {
				audit = append(audit, e.Encode()...)
			}
			if !bytes.Contains(audit, []byte("zoe")) {
				f.t.Error("no event names the user")
			}
		},
	})
}

func TestASessionFollowsItsSource(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"its second factor counts": func(f *fixture) {
			d := f.directory()
			f.enrolApp(f.sessionOf(f.accept(d)))
			d.who.MFA = true
			f.ok(f.Authenticate(f.ctx, f.accept(d).AccessToken))
		},
		"its latest state is kept": func(f *fixture) {
			d := f.directory()
			res := f.accept(d)
			for _, next := range []string{"second", "", ""} {
				d.who.State = []byte(next)
				res = f.refresh(res)
			}
			if got := string(d.seen.State); got != "second" {
				f.t.Errorf("got the state %q, want the second", got)
			}
			d.who.State = make([]byte, 16<<10+1)
			f.refused("too-large")(f.Accept(f.ctx, d.who, terminal))
		},
		"a controller without it sends the client on": func(f *fixture) {
			if _, got := f.other.Refresh(f.ctx, f.accept(f.directory()).RefreshToken, "", terminal); !fault.Is(got, fault.Unavailable) {
				f.t.Errorf("got %v, want an unavailable controller", got)
			}
		},
		"another name ends it": func(f *fixture) {
			d := f.directory()
			res := f.accept(d)
			d.who.Username, d.who.ExternalID = "mallory", "2"
			f.refused("session-ended")(f.Refresh(f.ctx, res.RefreshToken, "", terminal))
		},
		"a refusal ends it": func(f *fixture) {
			d := f.directory()
			res := f.accept(d)
			d.err = fault.New(fault.Refused, "not-in-group", "the user has left the group")
			f.refused("session-ended")(f.Refresh(f.ctx, res.RefreshToken, "", terminal))
		},
		"its sessions share their groups, and record no key": func(f *fixture) {
			d := f.directory()
			d.who.Groups = []string{"dbas"}
			lists := map[*string]bool{}
			for range 2 {
				caller, err := f.Authenticate(f.ctx, f.accept(d).AccessToken)
				f.ok(err)
				lists[&caller.Groups[0]] = true
			}
			if got := len(lists); got != 1 {
				f.t.Errorf("got %d lists in memory, want 1", got)
			}
			f.wantNoCommand(func() { f.ok(f.FlushKeyUses(f.ctx)) })
		},
	})
}

func TestASignedTokenCountsOnlyForThisSystemAndForMinutes(t *testing.T) {
	f := newFixture(t)
	res := f.login(terminal)
	session := f.sessionOf(res)
	keys, err := f.TokenKeys(f.ctx)
	f.ok(err)
	private, err := logintest.Cheap.NewKey()
	f.ok(err)
	sign := func(keyID string, changes map[string]any) string {
		claims := map[string]any{"iss": "urn:csm:system:" + f.Env.SystemID, "aud": "csm", "sid": session, "exp": f.Log.Clock.Now().Add(day).Unix()}
		maps.Copy(claims, changes)
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: jose.JSONWebKey{Key: private, KeyID: keyID}}, nil)
		f.ok(err)
		token, err := jwt.Signed(signer).Claims(claims).Serialize()
		f.ok(err)
		return token
	}

	for _, changes := range []map[string]any{{"iss": "urn:csm:system:other"}, {"aud": "vault"}, {"exp": nil}, {"sub": 5}} {
		f.refused("bad-token")(f.Authenticate(f.ctx, sign(keys[0].ID, changes)))
	}
	f.refused("unknown-credential")(f.Authenticate(f.ctx, sign("retired", nil)))

	lasting := sign(keys[0].ID, nil)
	f.ok(f.Authenticate(f.ctx, lasting))
	f.pass(5 * time.Minute)
	f.refused("token-expired")(f.Authenticate(f.ctx, lasting))

	f.pass(10 * time.Minute)
	f.refused("session-ended")(f.RecentUser(f.ctx, session))
	f.refused("session-ended")(f.RecentUser(f.ctx, "unknown"))
}

func TestSealingKeepsASealedHashAndCatchesALateOne(t *testing.T) {
	f := awaitingErasure(t)
	f.storeUnsealed("ada", secondSecret)
	f.ok(f.SetPassword(f.ctx, "ada", secret, false, admin))
	f.ok(login.New(f.Env, login.DefaultConfig(), keyring.New(f.Env.Store, f.Log, nil, "csm2"), logintest.Cheap).SealHashes(f.ctx))

	f.ok(f.SealHashes(f.ctx))
	f.login(terminal)

	f.Log.Must(t, &clusterv1.CreateUser{Uid: "u", Id: "bob", Username: "bob", PasswordHash: "$late"})
	f.ok(f.SealHashes(f.ctx))
	f.wantUnsealed("after a late unsealed hash", 0)
}
