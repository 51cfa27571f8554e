//go:build components

package commands_test

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

const password, otherPassword = "tulip gravel moon tax", "walnut harbor pencil fog"

// withBob returns an administrator who has created the local user bob, a viewer, and a shell that has no credentials yet.
func withBob(t *testing.T) (ada, bob user) {
	ada = newUserWith(t, func(_ *rest.Deps, s *server.Services) {
		s.Logins = login.New(s.Env, s.Config.Login, s.Keyring, logintest.Cheap)
	})
	ada.typing(password).prints(0, "user create bob --password-stdin --email bob@example.net", "created the user bob")
	ada.prints(0, "access grant viewer bob --system")
	return ada, ada.anonymous()
}

func (u user) anonymous() user {
	other := newOfflineUser(u.t)
	other.w = u.w
	other.prints(0, "context set test --server "+u.w.Server.URL+" --ca-pin "+u.w.Pin)
	return other
}

func (u user) logsIn(code int, password string, parts ...string) {
	u.t.Helper()
	u.typing(password).prints(code, "login bob --password-stdin", parts...)
}

func TestAUserIsDisabledEnabledAndDeleted(t *testing.T) {
	t.Parallel()
	ada, bob := withBob(t)
	ada.prints(0, "user list", "bob active no never")
	bob.logsIn(0, password, "logged in as bob")
	bob.prints(0, "account get", "user:bob", "bob@example.net")
	ada.prints(0, "user disable bob", "disabled bob")
	bob.prints(7, "account get")
	ada.prints(0, "user get bob", "disabled (")
	ada.prints(0, "user enable bob", "enabled bob", "bob active")
	bob.logsIn(0, password)
	ada.prints(0, "user delete bob --yes", "deleted")
	bob.prints(7, "account get")
	ada.prints(4, "user get bob", `there is no user "bob"`)
}

func TestAPasswordIsChangedResetAndUnlocked(t *testing.T) {
	t.Parallel()
	ada, bob := withBob(t)
	bob.logsIn(0, password)
	bob.typing(password, otherPassword).prints(0, "account password --password-stdin", "changed your password")
	bob.prints(0, "logout", "logged out")
	bob.prints(7, "account get")
	for attempt := 0; !hasText(ada.prints(0, "user get bob"), "locked until"); attempt++ {
		if attempt == 20 {
			t.Fatal("wrong passwords do not lock the user")
		}
		bob.logsIn(7, password)
	}
	ada.prints(0, "user unlock bob", "unlocked bob", "bob active")
	bob.logsIn(0, otherPassword)
	const temporary = "copper lantern quiet reef"
	ada.typing(temporary).prints(0, "user password bob --password-stdin --temporary", "set the password of bob")
	bob.logsIn(0, temporary, "your password is temporary")
}

func TestSessionsAreListedAndEnded(t *testing.T) {
	t.Parallel()
	ada, bob := withBob(t)
	login := func() {
		t.Helper()
		link := strings.TrimSpace(ada.prints(0, "user link bob --ttl 1d", "works once"))
		bob.prints(0, "login --link "+link, "logged in as bob")
	}
	login()
	session, key := bob.onlyID("user session list"), ada.onlyID("user session keys")
	ada.prints(0, "user session list --user bob", session+" bob link")
	ada.prints(0, "user session revoke "+session, "ended the session")
	bob.prints(7, "whoami")

	login()
	ada.prints(0, "user logout bob", "ended all sessions of bob")
	bob.prints(7, "whoami")

	login()
	ada.prints(0, "user session rotate-key", "replaced the signing key")
	ada.prints(0, "user session keys", key+" retiring", "signing")
	bob.prints(0, "whoami", "user:bob")
	ada.prints(0, "user session rotate-key --revoke --yes", "ended all sessions")
	bob.prints(7, "whoami")
}

// authenticator types the code for the key that `csm account mfa add` has printed.
type authenticator struct {
	u      user
	stderr *bytes.Buffer
	typed  io.Reader
}

func (a *authenticator) Read(b []byte) (int, error) {
	if a.typed == nil {
		_, rest, _ := strings.Cut(a.stderr.String(), "Key for your authenticator app: ")
		key, _, _ := strings.Cut(rest, "\n")
		code, err := totp.GenerateCode(key, a.u.w.Log.Clock.Now())
		if err != nil {
			return 0, err
		}
		a.typed = strings.NewReader(code + "\n")
	}
	return a.typed.Read(b)
}

func TestASecondFactorIsAddedUsedAndRemoved(t *testing.T) {
	t.Parallel()
	ada, bob := withBob(t)
	withApp := bob
	withApp.stdin = func(stderr *bytes.Buffer) io.Reader { return &authenticator{u: bob, stderr: stderr} }
	bob.logsIn(0, password)
	first := strings.Fields(withApp.prints(0, "account mfa add --label phone", "added the authenticator app"))
	bob.prints(0, "account mfa list", "totp phone", "10 recovery codes are left")
	second := strings.Fields(bob.prints(0, "account mfa recovery-codes", "not shown again"))
	bob.logsIn(7, password, "needs a second factor")
	bob.typing(password).prints(7, "login bob --password-stdin --code "+first[0])
	bob.typing(password).prints(0, "login bob --password-stdin --code "+second[0])
	bob.prints(0, "account mfa remove "+bob.onlyID("account mfa list"), "removed the second factor")
	bob.logsIn(0, password)

	ada.w.Pass(time.Minute)
	withApp.prints(0, "account mfa add --label tablet")
	ada.prints(0, "user get bob", "tablet (totp)")
	ada.prints(0, "user reset-mfa bob --yes", "bob active no")
	bob.logsIn(0, password)
}

func TestAnAPIKeyWorksUntilItIsDeleted(t *testing.T) {
	t.Parallel()
	ada, program := withBob(t)
	key := strings.TrimSpace(ada.prints(0, "user apikey create monitor --user bob --ttl 30d"))
	program.env["CSM_API_KEY"] = key
	program.prints(0, "cluster list")
	id := ada.onlyID("user apikey list")
	ada.prints(0, "user apikey list --user bob", id+" monitor bob active")
	ada.prints(0, "user apikey delete "+key, "deleted the API key "+id)
	program.prints(7, "cluster list")
}

func TestAGroupPassesItsRoleOnToItsMembers(t *testing.T) {
	t.Parallel()
	ada, _ := withBob(t)
	ada.prints(0, "access role list", "administrator", "operator", "viewer")
	ada.prints(0, "access role get operator", "built-in", "backup: create, get, list, verify")
	ada.prints(0, "user group add dbas bob")
	ada.prints(0, "access grant operator group:dbas")
	ada.prints(0, "user group list", "dbas", "user:bob")
	ada.prints(0, "access explain node:renew --as bob", "group:dbas")
	ada.prints(0, "user group remove dbas bob")
	ada.omits("user group list", "dbas")
	ada.prints(3, "access explain node:renew --as bob")
}

func TestAnIdentityProviderIsTestedAndListed(t *testing.T) {
	t.Parallel()
	issuer := idtokentest.New(t)
	ca := newOfflineUser(t).file("ca.pem", issuer.CA)
	ada := startController(t, "oidc: [{name: sso, client_id: csm, issuer: '"+issuer.URL+"', ca: "+ca+"}]")
	ada.prints(0, "user directory test sso", "passed: "+issuer.URL, "passed: client ID and secret")
	ada.prints(0, "user directory list", "sso oidc", issuer.URL)
	issuer.Down.Store(true)
	ada.prints(10, "user directory test sso", "503")
}
