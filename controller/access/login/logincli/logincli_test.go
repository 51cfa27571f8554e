package logincli_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const secret = "tulip gravel moon tax"

// shell is a user without a terminal, with a home folder of their own.
type shell struct {
	t   *testing.T
	w   *resttest.World
	env map[string]string
}

// newAdmin returns the shell of an administrator with a client certificate, who has created the viewer bob.
func newAdmin(t *testing.T, requireMFA bool) shell {
	t.Parallel()
	w := resttest.New(t, func(_ *rest.Deps, s *server.Services) {
		s.Config.Login.RequireMFA = requireMFA
		s.Logins = login.New(s.Env, s.Config.Login, s.Keyring, logintest.Cheap)
	})
	admin := shell{t: t, w: w}.another()
	admin.run(0, "", "context", "set", "test", "--cert", w.AdaCert, "--key", w.AdaKey)
	admin.run(0, secret+"\r\n", "user", "create", "bob", "--password-stdin")
	admin.run(0, "", "access", "grant", "viewer", "bob", "--system")
	return admin
}

func (s shell) another() shell {
	s.env = map[string]string{"HOME": s.t.TempDir()}
	s.run(0, "", "context", "set", "test", "--server", s.w.Server.URL, "--ca-pin", s.w.Pin)
	return s
}

// bob returns a new shell in which bob has logged in.
func (s shell) bob() shell {
	s = s.another()
	s.run(0, secret, "login", "bob", "--password-stdin")
	return s
}

func (s shell) sessionFile() string {
	return filepath.Join(s.env["HOME"], ".config", "csm", "config.sessions", "test.json")
}

// run runs csm, wants the exit code, and returns stdout and stderr.
func (s shell) run(want int, stdin string, args ...string) (out, errs string) {
	s.t.Helper()
	var o, e bytes.Buffer
	root := commands.Root()
	g := term.Of(root)
	g.In, g.Out, g.Err, g.Now, g.Env = strings.NewReader(stdin), &o, &e, s.w.Log.Clock.Now,
		func(k string) string { return s.env[k] }
	if code := term.Run(s.t.Context(), root, args); code != want {
		s.t.Errorf("csm %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), code, want, &o, &e)
	}
	return o.String(), e.String()
}

// says runs csm, and wants the exit code and a text in the output.
func (s shell) says(want int, text string, args ...string) {
	s.t.Helper()
	if out, errs := s.run(want, "", args...); !strings.Contains(out+errs, text) {
		s.t.Errorf("csm %s does not say %q:\n%s%s", strings.Join(args, " "), text, out, errs)
	}
}

func (s shell) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func TestANewcomerLogsInWithoutAContext(t *testing.T) {
	admin := newAdmin(t, false)
	const name = "O'Brien, Jürgen"
	admin.says(2, "--password-stdin or --no-password", "user", "create", name)
	admin.run(2, "Password1234\n", "user", "create", name, "--password-stdin")
	admin.run(0, secret, "user", "create", name, "--password-stdin")
	admin.says(4, `no user "Jürgen"`, "user", "unlock", "Jürgen")
	admin.says(0, name, "user", "list")

	s := shell{t, admin.w, map[string]string{"HOME": t.TempDir()}}
	flags := []string{"login", strings.ToLower(name), "--server", s.w.Server.URL, "--ca-pin", s.w.Pin, "--password-stdin"}
	s.run(7, "wrong", flags...)
	s.run(0, secret+"\n", flags...)
	s.says(0, "user:"+strings.ToLower(name), "whoami")
	s.run(3, "", "user", "list")
	s.says(2, "other controllers", "login", "bob", "--server", "localhost:1", "--ca-pin", "sha256:"+strings.Repeat("0", 64))
	s.says(2, "use one of: local", "login", "bob", "--source", "crop")
	s.says(0, "logged out", "logout")
	s.says(7, "csm login", "whoami")
	s.says(0, "not logged in", "logout")
}

func TestParallelCommandsShareOneRefresh(t *testing.T) {
	bob := newAdmin(t, false).bob()
	if info, err := os.Stat(bob.sessionFile()); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the session file: %v, %v", info, err)
	}
	for range 3 {
		bob.w.Log.Clock.Advance(10 * time.Minute)
		var all sync.WaitGroup
		for range 6 {
			all.Go(func() { bob.run(0, "", "cluster", "list") })
		}
		all.Wait()
	}
	if b, _ := os.ReadFile(bob.sessionFile()); !regexp.MustCompile(`"csmr_\w{16}_\w{26}_4_`).Match(b) {
		t.Errorf("not the fourth refresh token: %s", b)
	}
	bob.w.Log.Clock.Advance(15 * time.Minute)
	bob.says(7, "log in again", "cluster", "list")
}

// lines passes on what a command prints.
type lines chan string

func (l lines) Write(b []byte) (int, error) { l <- string(b); return len(b), nil }

func TestAWatchOutlivesItsTokenAndEndsWithItsSession(t *testing.T) {
	admin := newAdmin(t, false)
	bob, printed, exit := admin.bob(), make(lines, 1000), make(chan int, 1)
	root := commands.Root()
	g := term.Of(root)
	g.Out, g.Err, g.Now, g.Env = printed, printed, bob.w.Log.Clock.Now, func(k string) string { return bob.env[k] }
	go func() { exit <- term.Run(t.Context(), root, []string{"get", "tenants/default/clusters", "-w", "-v"}) }()
	await := func(text string) {
		for line := ""; !strings.Contains(line, text); {
			select {
			case line = <-printed:
			case code := <-exit:
				t.Fatalf("the watch ended with %d before it printed %s", code, text)
			}
		}
	}
	await("watch=true")
	bob.w.Log.Clock.Advance(6 * time.Minute)
	bob.w.Cluster("later")
	await("auth:refresh")
	await("clusters/later")
	admin.run(0, "", "user", "logout", "bob")
	if code := <-exit; code != 7 {
		t.Errorf("exit code %d", code)
	}
}

func TestALostRefreshIsRepeatedAndACopiedSessionIsDetected(t *testing.T) {
	bob := newAdmin(t, false).bob()
	thief := bob.another()
	bob.must(os.CopyFS(filepath.Dir(thief.sessionFile()), os.DirFS(filepath.Dir(bob.sessionFile()))))
	bob.w.Log.Clock.Advance(6 * time.Minute)
	bob.w.LoseAnswer(1)
	bob.run(5, "", "whoami")
	bob.w.Log.Clock.Advance(2 * time.Minute)
	bob.run(0, "", "whoami")
	thief.says(7, "was used before", "whoami")
	bob.run(7, "", "whoami")
}

func TestASessionOverridesTheCertificateOfItsContextUntilLogout(t *testing.T) {
	admin := newAdmin(t, false)
	elsewhere := admin.bob()
	admin.run(0, secret, "login", "bob", "--password-stdin")
	admin.says(0, "user:bob", "whoami")
	admin.says(0, "admins/ada", "whoami", "--cert", admin.w.AdaCert, "--key", admin.w.AdaKey)
	elsewhere.run(0, "", "logout", "--everywhere")
	admin.says(7, "`csm logout` returns", "whoami")
	admin.run(0, "", "logout")
	admin.says(0, "admins/ada", "whoami")
}

func TestRequiredMFAFromEnrolmentToReset(t *testing.T) {
	admin := newAdmin(t, true)
	bob := admin.bob()
	bob.says(3, "csm account mfa add", "cluster", "list")
	bob.says(3, "second factor", "user", "apikey", "create", "way around")
	begun, _ := bob.run(0, "", "api", "POST", "/v1/account:beginTotp")
	field := func(name string) string {
		return regexp.MustCompile(`"` + name + `": "(.*?)"`).FindStringSubmatch(begun)[1]
	}
	code := func() string {
		c, err := totp.GenerateCode(field("secret"), bob.w.Log.Clock.Now())
		bob.must(err)
		return c
	}
	bob.run(0, "", "api", "POST", "/v1/account:confirmTotp", "-d", `{"token":"`+field("token")+`","code":"`+code()+`"}`)
	bob.run(0, "", "cluster", "list")
	recovery, _ := bob.run(0, "", "account", "mfa", "recovery-codes")
	bob.w.Log.Clock.Advance(time.Minute)
	if _, errs := bob.run(7, secret, "login", "bob", "--password-stdin"); !strings.Contains(errs, "--code") {
		t.Errorf("a login without a code says: %s", errs)
	}
	bob.run(2, "caf\xe9\n", "login", "bob", "--password-stdin")
	bob.run(0, "\ufeff"+secret+"\r\n"+code()+"\r\n", "login", "bob", "--password-stdin")
	bob.run(0, secret, "login", "bob", "--password-stdin", "--code", strings.Fields(recovery)[3])
	bob.says(0, "9 recovery codes", "account", "get")
	bob.says(0, "authenticator app", "account", "mfa", "list")
	admin.run(0, "", "user", "reset-mfa", "bob", "--yes")
	bob.run(7, "", "cluster", "list")
}

func TestALinkLetsAUserChooseAPassword(t *testing.T) {
	admin := newAdmin(t, false)
	admin.run(0, "", "user", "create", "eve", "--no-password", "--temporary")
	link, _ := admin.run(0, "", "user", "link", "eve")
	eve := shell{t, admin.w, map[string]string{"HOME": t.TempDir()}} // no context: the link names the controller
	eve.says(0, "csm account password", "login", "--link", link, "--ca-pin", admin.w.Pin)
	eve.says(3, "temporary", "user", "session", "list")
	eve.run(0, secret, "account", "password", "--password-stdin")
	eve.says(0, "link", "user", "session", "list")
	eve.says(7, "already used", "login", "--link", link)
	eve.run(0, secret, "login", "eve", "--password-stdin")
	eve.run(0, secret+"\nanother long phrase\n", "account", "password", "--password-stdin")
}

func TestAPIKeysWorkWithinTheirLimits(t *testing.T) {
	admin := newAdmin(t, false)
	admin.run(0, "", "user", "create", "ci", "--no-password")
	admin.run(0, "", "access", "grant", "administrator", "ci", "--system")
	admin.says(2, "--user", "user", "apikey", "create", "deploy")
	admin.says(2, "no permission matches", "user", "apikey", "create", "deploy", "--user", "ci", "--permission", "cluster:lsit")
	admin.says(2, "is empty", "user", "apikey", "create", "deploy", "--user", "ci", "--scope", "")
	key, _ := admin.run(0, "", "user", "apikey", "create", "deploy", "--user", "ci", "--permission",
		"cluster:list, apiKey:*,user:*", "--ttl", "7d")

	ci := admin.another()
	ci.env["CSM_API_KEY"] = key
	ci.run(0, "", "cluster", "list")
	ci.run(3, "", "backup", "list")
	ci.says(3, "with limits", "user", "apikey", "create", "more", "--user", "ci")
	ci.says(3, "with limits", "user", "link", "ci")
	delete(ci.env, "CSM_API_KEY")
	file := filepath.Join(t.TempDir(), "key")
	ci.must(os.WriteFile(file, []byte(key), 0o600))
	ci.run(0, "", "context", "set", "test", "--api-key-file", file)
	ci.run(0, "", "cluster", "list")

	bob := admin.bob()
	bob.run(0, "", "user", "apikey", "create", "mine")
	if out, _ := bob.run(0, "", "user", "apikey", "list"); !strings.Contains(out, "mine") || strings.Contains(out, "deploy") {
		t.Errorf("bob's keys:\n%s", out)
	}
	bob.run(4, "", "user", "apikey", "delete", key)
	admin.run(0, "", "user", "apikey", "delete", key)
	ci.says(7, "wrong or was deleted", "cluster", "list")
}

func TestDeletingAUserRemovesItsRolesAndSessions(t *testing.T) {
	admin := newAdmin(t, false)
	bob := admin.bob()
	admin.run(0, "", "user", "delete", "bob", "--dry-run")
	admin.says(0, "bob", "user", "session", "list")
	admin.run(0, "", "user", "delete", "bob", "--yes")
	bob.run(7, "", "whoami")
	admin.run(0, secret, "user", "create", "bob", "--password-stdin")
	admin.bob().run(3, "", "cluster", "list")
}
