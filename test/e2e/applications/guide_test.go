//go:build linux && components

// Package applications_test follows docs/guides/applications.md with real drivers on a real ring.
package applications_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/appring"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

const throughGateway = "Connect through a gateway"

// reader follows the guide. admin is the operator's shell, and alice that of the application's owner.
type reader struct {
	*appring.System
	t            *testing.T
	page         manual.Page
	admin, alice manual.Shell
}

// newReader starts a controller. The ring does not run yet.
func newReader(t *testing.T, release ring.Release, certificates bool) *reader {
	r := &reader{t: t, page: manual.Read(t, "guides/applications.md")}
	dist, err := release.Prepare(t.Context(), "../../../build/cassandra", false, func(s string) { t.Log(s) })
	r.must(err)
	r.System, err = appring.New(t.Context(), dist, t.TempDir(), programs.Dir(t), certificates)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(r.Logs())
		}
		r.Stop()
	})
	r.must(err)
	r.admin = manual.Shell{Dir: r.Dir, Bin: r.Bin, Env: r.Env(), Words: map[string]string{}}
	return r
}

// prepare starts a ring in the other way than the guide's: with a hosted gateway, printed statements and a roles file.
func prepare(t *testing.T, release ring.Release, certificates bool) *reader {
	r := newReader(t, release, certificates)
	r.admin.Run(t, fmt.Sprintf("csm gateway create main -c prod --host localhost --metadata-port %d --cql-port %d", r.MetadataPort, r.CQLPort))
	r.must(r.Start(t.Context()))
	setup, err := r.CSM(t.Context(), "db", "connect", "-c", "prod", "--keyspace", "shop")
	r.must(err)
	r.must(r.AsSuperuser(t.Context(), setup))
	r.write("roles.yaml", `roles:
  - {name: orders, grants: [{keyspace: shop, permissions: [SELECT, MODIFY]}]}
  - {name: support, grants: [{keyspace: shop, permissions: [SELECT]}]}`)
	r.admin.Run(t, "csm db apply -c prod -f roles.yaml --yes; csm app create orders")
	r.handToAlice()
	return r
}

// handToAlice follows the guide, and gives Alice's shell an API key.
func (r *reader) handToAlice() {
	r.typed(r.block("Hand it to a developer", "sh"), "yes", 0)
	key, err := r.CSM(r.t.Context(), "user", "apikey", "create", "laptop", "--user", "alice")
	r.must(err)
	r.alice = r.admin
	r.alice.Env = []string{"CSM_CONFIG=" + filepath.Join(r.Dir, "alice.yaml"), "CSM_API_KEY=" + strings.TrimSpace(key)}
	r.alice.Run(r.t, fmt.Sprintf("csm context set lab --server https://%s --ca-pin %s", r.Plane.Controllers[0].Address(9640), r.Plane.API.Pin))
}

// typed runs the operator's commands on a terminal, and answers their question.
func (r *reader) typed(script, answer string, code int, words ...string) string {
	r.t.Helper()
	r.write("typed.sh", r.admin.Fill(script))
	return r.prints(r.admin, "cat typed.sh; echo "+answer+" | TERM=dumb script -qec 'sh -e typed.sh' /dev/null", code, words...)
}

func (r *reader) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *reader) block(section, language string) string {
	return r.page.Section(r.t, section).Blocks(language)[0].Text
}

func (r *reader) write(name, text string) {
	r.must(os.WriteFile(filepath.Join(r.Dir, name), []byte(text), 0o600))
}

// follow runs the commands of a section, and checks that they print some words.
func (r *reader) follow(who manual.Shell, section string, words ...string) {
	r.t.Helper()
	r.prints(who, r.block(section, "sh"), 0, words...)
}

func (r *reader) prints(who manual.Shell, script string, code int, words ...string) string {
	r.t.Helper()
	out, got := who.Try(r.t, who.Fill(script))
	r.t.Logf("$ %s\n%s", strings.TrimSpace(script), out)
	if got != code {
		r.t.Fatalf("exit code %d, want %d", got, code)
	}
	for _, word := range words {
		if !strings.Contains(out, word) {
			r.t.Errorf("%q was not printed", word)
		}
	}
	return out
}

// await repeats a script until it prints a text, and returns its output.
func (r *reader) await(script, text string) (out string) {
	r.t.Helper()
	r.must(controllers.Eventually(r.t.Context(), appring.Patience, func() error {
		if out, _ = r.admin.Try(r.t, script); !strings.Contains(out, text) {
			return fmt.Errorf("%s does not print %q: %s", script, text, out)
		}
		return nil
	}))
	return out
}

// connect opens a session with the Go driver, and reads.
func (r *reader) connect(file string) appring.Session {
	r.t.Helper()
	s, err := r.Connect(r.t.Context(), file)
	r.must(err)
	r.must(s.Read(r.t.Context()))
	return s
}

// ended checks that neither an open session nor a new one can read.
func (r *reader) ended(open appring.Session, file string) {
	r.t.Helper()
	if err := open.Read(r.t.Context()); !appring.Refused(err) {
		r.t.Errorf("the open session of %s: %v", file, err)
	}
	if s, err := r.Connect(r.t.Context(), file); err == nil && !appring.Refused(s.Read(r.t.Context())) {
		r.t.Errorf("a new session of %s is not refused", file)
	}
}

// python returns a program of the environment that has cqlsh and the Python driver.
func python(t *testing.T, program string) string {
	return filepath.Join(thirdparty.Python(t, "cqlsh==6.2.2", "cassandra-driver==3.30.1"), "bin", program)
}

// writeWithPython runs the guide's Python lines, and writes and reads a row.
func (r *reader) writeWithPython() {
	r.write("app.py", r.block(throughGateway, "python")+`
session.execute("INSERT INTO shop.orders (id) VALUES ('python')")
print("read", session.execute("SELECT id FROM shop.orders WHERE id = 'python'").one().id)
`)
	r.prints(r.alice, python(r.t, "python")+" app.py", 0, "read python")
}
