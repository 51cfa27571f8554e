package loginapi

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func reasonOf(err error) string { return cmp.Or(fault.From(err), &fault.Error{}).Reason }

func logIn(t *testing.T, f *logintest.Fixture, u login.NewUser) login.Result {
	t.Helper()
	u.Password = "tulip gravel moon tax"
	if _, err := f.CreateUser(t.Context(), u, "test"); err != nil {
		t.Fatal(err)
	}

	res, err := f.Login(t.Context(), "", u.Username, u.Password, login.Client{})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func TestATokenOrACookieOpensOnlyWhatItsSessionMayUse(t *testing.T) {
	f := logintest.New(t)
	token := logIn(t, f, login.NewUser{Username: "ada"}).AccessToken
	temporary := "Bearer " + logIn(t, f, login.NewUser{Username: "bob", Temporary: true}).AccessToken

	// want is the caller, or the reason of the refusal.
	for name, c := range map[string]struct{ method, path, authorization, cookie, want string }{
		"no credential":                 {http.MethodGet, "/v1/system", "", "", ""},
		"a forged token":                {http.MethodGet, "/v1/system", "Bearer forged", "", "bad-token"},
		"a cookie reads":                {http.MethodGet, "/v1/system", "", token, "user:ada"},
		"a cookie alone cannot change":  {http.MethodPost, "/v1/system", "", token, "no-csrf-header"},
		"a temporary password is held":  {http.MethodGet, "/v1/system", temporary, "", "password-change-required"},
		"a held user sees the identity": {http.MethodGet, "/v1/whoami", temporary, "", "user:bob"},
		"a held user sees the account":  {http.MethodGet, "/v1/account", temporary, "", "user:bob"},
		"a held user sets a password":   {http.MethodPost, "/v1/account:changePassword", temporary, "", "user:bob"},
	} {
		t.Run(name, func(t *testing.T) {
			r := httptest.NewRequestWithContext(t.Context(), c.method, c.path, nil)
			r.Header.Set("Authorization", c.authorization)
			r.Header.Set("Cookie", AccessCookie+"="+c.cookie)

			who, err := authenticator{f.Service}.Authenticate(r)
			if got := cmp.Or(who, &rest.Principal{}).Subject + reasonOf(err); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestWithLimitProgramsOnlyAPersonSetsPasswords(t *testing.T) {
	f := logintest.New(t)
	for name, c := range map[string]struct {
		method    rest.LoginMethod
		isLimited bool
		want      string
	}{
		"a person":           {rest.ByPassword, true, ""},
		"a program":          {rest.ByAPIKey, true, "person-needed"},
		"without the switch": {rest.ByAPIKey, false, ""},
	} {
		s := &api{logins: f.Controller(login.Config{LimitPrograms: c.isLimited})}
		if got := reasonOf(s.checkSetsPasswords(s.OnBehalfOf(t.Context(), &rest.Principal{Method: c.method}, "", ""))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAKeyWithLimitsSetsNoPassword(t *testing.T) {
	s := &api{logins: logintest.New(t).Service}
	limited := &rest.Principal{Method: rest.ByAPIKey, Limit: &rest.Limit{}}
	if got := reasonOf(s.checkSetsPasswords(s.OnBehalfOf(t.Context(), limited, "", ""))); got != "not-allowed" {
		t.Errorf("got %q, want not-allowed", got)
	}
}

func TestAUserWhoseRoleExpiresStillGetsTheirOwnCredentials(t *testing.T) {
	f := logintest.On(t, statetest.New(t, append(logintest.Modules(), access.Module())...))
	ada := logIn(t, f, login.NewUser{Username: "ada"}).User
	f.Log.Must(t, &clusterv1.GrantRole{Subject: ada.Subject(), Role: "viewer", Scope: rest.SystemScope, LifetimeMs: 3_600_000})
	s := &api{Deps: Deps{Env: f.Env}, logins: f.Service,
		authorizer: access.NewAuthorizer(f.Env.Store, f.Env.Clock, rest.Permissions{"node:get": rest.Viewer})}

	if err := s.checkMayActAs(s.OnBehalfOf(t.Context(), &rest.Principal{Subject: ada.Subject(), UID: ada.UID}, "", ""), ada.ID); err != nil {
		t.Error(err)
	}
}
