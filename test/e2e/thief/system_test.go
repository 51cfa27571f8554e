//go:build linux && components

package thief

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// system is a secured ring with the table shop.counts, and the application shop.
type system struct {
	*plainring.System
	t   *testing.T
	ctx context.Context
	// members are the nodes that run Cassandra. client is a certificate for the logins that come without one.
	members []*ring.Node
	client  *tls.Config
	// copies are all that the history has made. Those that never end must keep their sessions.
	copies []*loot
	// isRelease means that the programs are those of the latest release.
	isRelease bool
}

func start(t *testing.T, o plainring.Options, flags ...string) *system {
	tier.Full(t)
	began := time.Now()
	o.Dir, o.Bin, o.Cache, o.Controllers = t.TempDir(), cmp.Or(o.Bin, programs.Dir(t)), "../../../build/cassandra", 1
	o.Say = func(text string) { t.Logf("%4.0f s %s", time.Since(began).Seconds(), text) }
	ctx, cancel := context.WithTimeout(t.Context(), 45*time.Minute)
	t.Cleanup(cancel)

	started, err := plainring.Start(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	s := &system{System: started, t: t, ctx: ctx, members: slices.Clone(started.Ring.Nodes)}
	t.Cleanup(s.Close)

	s.must(plainring.Exec(s.Driver(nil), fmt.Sprintf(`CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': %d}`, o.Nodes),
		`CREATE TABLE shop.counts (worker int PRIMARY KEY, n int)`))
	_, err = s.Secure(ctx, append(flags, "--app", "shop", "--quiet-period", "0s")...).Wait()
	s.must(err)
	s.client, err = s.ClientTLS(ctx)
	s.must(err)
	return s
}

func (s *system) must(err error) {
	s.t.Helper()
	if err == nil {
		return
	}

	doctor, _ := s.Command(s.ctx, "doctor").CombinedOutput() // its exit code only counts the findings
	s.t.Logf("%s\n%s", doctor, s.Plane.Tails(15))
	for _, a := range s.Agents {
		s.t.Logf("agent of %s:\n%s", a.Node.Name, a.Process.Tail(15))
	}
	s.t.Fatal(err)
}

func (s *system) eventually(try func() error) {
	s.t.Helper()
	s.must(controllers.Eventually(s.ctx, 2*time.Minute, try))
}

func expect(got, want string) error {
	if got != want {
		return fmt.Errorf("got %q, want %q", got, want)
	}
	return nil
}

func (s *system) run(args ...string) string {
	s.t.Helper()
	out, err := s.CSM(s.ctx, args...)
	s.must(err)
	return out
}

// confirm runs a command with the hash of its plan, if it has one.
func (s *system) confirm(args ...string) string {
	s.t.Helper()
	args = append(args, "--reason", "test")
	plan, _ := s.Command(s.ctx, append(slices.Clone(args), "--dry-run")...).CombinedOutput() // the real run reports a failure
	s.t.Logf("csm %s\n%s", strings.Join(args, " "), plan)

	if hash := regexp.MustCompile(`--plan (\w+)`).FindSubmatch(plan); hash != nil {
		args = append(args, "--plan", string(hash[1]))
	}
	return s.run(append(args, "--yes")...)
}

// field returns one text of a command's JSON.
func (s *system) field(name string, args ...string) string {
	s.t.Helper()
	var object map[string]any
	s.must(json.Unmarshal([]byte(s.run(append(args, "-o", "json")...)), &object))
	return fmt.Sprint(object[name])
}

func (s *system) verdict() string {
	var d struct {
		Clusters []struct{ Verdict struct{ Title string } }
	}
	s.must(json.Unmarshal([]byte(s.run("api", "GET", "/v1/tenants/default/diagnosis?summary=true&cluster=shop")), &d))
	return d.Clusters[0].Verdict.Title
}

func (s *system) write(name, text string) string {
	s.must(os.WriteFile(filepath.Join(s.Dir, name), []byte(text), 0o600))
	return name
}

func (s *system) password(role string) string {
	all, err := s.SavedPasswords()
	s.must(err)
	return all[role]
}

// makeLogin declares a role as a login, and sets its password as an administrator would.
func (s *system) makeLogin(role, password string) {
	name := "/v1/tenants/default/clusters/shop/databaseRoles/" + role
	s.run("api", "POST", name+":update", "-d", `{"login": true}`)
	s.eventually(func() error { return expect(s.field("state", "db", "roles", role), "active") })
	s.must(plainring.Exec(s.Login(s.client, "admin", s.password("admin")), "ALTER ROLE "+role+" WITH PASSWORD = '"+password+"'"))
}

// newApplication adds one as securing does, and returns its login from the passwords file.
func (s *system) newApplication(id string) login {
	args := []string{"cluster", "secure", "shop", "--yes", "--app", id}
	if !s.isRelease { // the release grants every keyspace
		args = append(args, "--grant", id+"=shop")
	}
	s.run(args...)
	return login{s.client, id, s.password(id)}
}

type bundleFile struct {
	bundlefile.Config
	own tls.Certificate
}

func (f bundleFile) login() login {
	return login{&tls.Config{Certificates: []tls.Certificate{f.own}}, f.Username, f.Password}
}

func (f bundleFile) fingerprint() string {
	return fmt.Sprintf("%x", sha256.Sum256(f.own.Certificate[0]))
}

func (s *system) newBundle(id string, flags ...string) bundleFile {
	s.run("app", "create", id)
	s.run("db", "grant", "--role", id, "--keyspace", "shop", "--permission", "SELECT")
	s.run(append([]string{"bundle", "create", id, "--out", id + ".zip", "--yes"}, flags...)...)
	return s.readBundle(id + ".zip")
}

func (s *system) readBundle(name string) (f bundleFile) {
	archive, err := os.ReadFile(filepath.Join(s.Dir, name))
	s.must(err)
	files, _, err := bundlefile.Unpack(archive)
	s.must(err)

	s.must(json.Unmarshal(files["config.json"], &f.Config))
	f.own, err = tls.X509KeyPair(files["cert"], files["key"])
	s.must(err)
	return f
}
