//go:build linux && components

package securing_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

const (
	createShop  = `CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}`
	createTable = `CREATE TABLE shop.orders (id int PRIMARY KEY)`
	writeOrder  = `INSERT INTO shop.orders (id) VALUES (1)`
)

// secured runs the command to its end, and checks the logins.
func (s system) secured(flags ...string) (passwords map[string]string) {
	s.t.Helper()
	out, err := s.Secure(s.ctx, flags...).Wait()
	if s.t.Log(out); err != nil || strings.Count(out, "every node refused") != 9 {
		s.t.Fatalf("the command did not end with nine proofs: %v", err)
	}
	passwords, err = s.SavedPasswords()
	s.must(err)
	for role, password := range passwords {
		s.must(plainring.Connects(s.Login(s.clientTLS(), role, password)))
	}
	if plainring.Connects(s.Login(s.clientTLS(), "cassandra", "cassandra")) == nil {
		s.t.Error("the default password works")
	}
	return passwords
}

// secureUntil runs the command until the migration has come so far, and kills it.
func (s system) secureUntil(reached func(plainring.Status) bool, flags ...string) {
	s.t.Helper()
	command := s.Secure(s.ctx, flags...)
	defer command.Interrupt()
	_, err := s.Until(command.Context, reached)
	s.must(err)
}

func (s system) secureFails(text string, flags ...string) {
	s.t.Helper()
	if _, err := s.Secure(s.ctx, flags...).Wait(); err == nil || !strings.Contains(err.Error(), text) {
		s.t.Fatalf("got %v; want %q", err, text)
	}
}

func inPass(number int) func(plainring.Status) bool {
	return func(m plainring.Status) bool { return m.In(number, "running") }
}

func TestALostPasswordAndTheWayBack(t *testing.T) {
	for _, release := range ring.Releases {
		if release.Version != "4.1.10" && release.Version != ring.Version {
			continue
		}
		t.Run(release.Version, func(t *testing.T) {
			s := start(t, plainring.Options{Nodes: 1, Release: release})
			s.awaitDefaultRole()
			s.secureUntil(inPass(3), "--app", "shop")
			s.waitsFor("passwords-needed")
			lost, err := s.SavedPasswords()
			s.must(errors.Join(err, os.Remove(s.PasswordFile())))
			s.secured("--app", "shop")
			s.must(plainring.Exec(s.Login(s.clientTLS(), "shop", lost["shop"]), createShop, createTable, writeOrder))
			if plainring.Connects(s.Login(s.clientTLS(), "admin", lost["admin"])) == nil {
				t.Error("the lost password still works")
			}
			if s.secured(); len(s.Restarts()) != 2 {
				t.Errorf("%d restarts; want 2", len(s.Restarts()))
			}
			s.must(s.Control(s.ctx, "rollback"))
			s.until(plainring.State("rolled-back"))
			s.must(plainring.Exec(s.Driver(nil), writeOrder))
		})
	}
}

// awaitDefaultRole waits for the role cassandra. A new node creates it ten seconds after its start, and only if no role exists.
// It reads the log, because securing would wait for a client that has asked in plaintext.
func (s system) awaitDefaultRole() {
	s.t.Helper()
	node := s.Ring.Nodes[0]
	s.must(node.Process().Settle(s.ctx, time.Second, func() bool { return len(node.Lines(0, "Created default superuser")) > 0 }))
}

func TestALostPasswordNeedsNoDefaultRole(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 1, JVM: []string{"-Dcassandra.superuser_setup_delay_ms=3600000"}})
	s.secureUntil(inPass(3), "--app", "shop")
	s.waitsFor("passwords-needed")
	lost, err := s.SavedPasswords()
	s.must(errors.Join(err, os.Remove(s.PasswordFile())))

	s.secured("--app", "shop")
	s.must(plainring.Exec(s.Login(s.clientTLS(), "shop", lost["shop"]), createShop, createTable, writeOrder))
}

func TestExistingRolesKeepTheirPasswordsAndAccess(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 1, Passwords: true, Edit: strings.NewReplacer("CassandraAuthorizer", "AllowAllAuthorizer")})
	s.must(controllers.Eventually(s.ctx, time.Minute, func() error { return plainring.Connects(s.Login(nil, "cassandra", "cassandra")) }))
	s.must(plainring.Exec(s.Login(nil, "cassandra", "cassandra"), createShop, createTable,
		`CREATE ROLE admin WITH LOGIN = true AND PASSWORD = 'theirs'`, `ALTER ROLE cassandra WITH PASSWORD = 'changed'`))
	s.secureFails("--superuser ROLE", "--quiet-period", "0s")
	s.must(os.WriteFile(filepath.Join(s.Dir, "current"), []byte("changed\n"), 0o600))
	s.secureFails(`the name "admin" is taken`, "--password-file", "current")
	s.secured("--password-file", "current", "--new-superuser", "dba")
	s.must(plainring.Exec(s.Login(s.clientTLS(), "admin", "theirs"), writeOrder))
}

func TestTwoDatacentersADownNodeAndARestore(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 2, Datacenters: []string{"dc1", "dc2"}})
	flags := []string{"--quiet-period", "0s", "--app", "shop"}
	s.secureUntil(inPass(1), flags...)
	s.waitsFor("passwords-needed")
	s.Ring.Nodes[1].Kill()
	s.waitsFor("not-running")
	s.must(s.Restart(s.ctx, s.Ring.Nodes[1]))

	backup := s.backup() // it knows neither the roles nor CSM's own password
	s.secureUntil(func(m plainring.Status) bool { return m.In(3, "running") && m.Waiting("restarting") != "" })
	s.until(func(m plainring.Status) bool { return strings.Contains(m.Waiting("restarting"), "the hook runs") })
	s.must(s.Control(s.ctx, "pause"))
	s.restore(backup)
	s.must(controllers.Eventually(s.ctx, 5*time.Minute, func() error {
		_, err := s.CSM(s.ctx, "cluster", "secure", "shop", "--dry-run")
		return err
	}))
	s.secured(flags...)
}

func (s system) backup() string {
	s.t.Helper()
	s.must(os.MkdirAll(filepath.Join(s.Dir, "backups"), 0o700))
	_, err := s.CSM(s.ctx, "backup", "create", "--wait")
	s.must(err)
	var page struct{ Items []struct{ Location string } }
	s.must(s.Plane.API.Do(s.ctx, http.MethodGet, "/v1/system/backups", nil, &page))
	return slices.MaxFunc(page.Items, func(a, b struct{ Location string }) int { return strings.Compare(a.Location, b.Location) }).Location
}

func (s system) restore(backup string) {
	s.t.Helper()
	c := s.Plane.Controllers[0]
	c.Kill()
	s.must(os.RemoveAll(c.Data()))
	_, err := c.Command(s.ctx, "backup", "restore", backup, "--recovery-share", s.Plane.Recovery())
	s.must(errors.Join(err, c.Start(), s.Plane.Ready(s.ctx)))
	s.must(controllers.Eventually(s.ctx, 3*time.Minute, func() error {
		return s.Plane.API.Do(s.ctx, http.MethodPost, "/v1/system/restore:resume", nil, nil)
	}))
}
