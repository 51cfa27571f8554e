//go:build linux && components

package handover

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// appFile is the bundle that securing gives the application.
const appFile = "shop-shop-app.zip"

// later is past the usual life of a node's certificate.
const later = 100 * 24 * time.Hour

// system is a secured ring of two with the table shop.counts, and the application shop.
type system struct {
	*plainring.System
	t   *testing.T
	ctx context.Context
	// ahead is how far the clock of the nodes and clients is set forward.
	ahead time.Duration
}

// handoverFile is the part of the hand-over that the new owner's scripts read.
type handoverFile struct {
	Complete bool
	Nodes    []struct {
		Name  string
		Names struct{ DNS, IPs []string }
	}
	Expiries []struct {
		Node, Keystore, Truststore string
		Ports                      []string
		NotAfter                   time.Time
	}
	Bundles      []struct{ Bundle, Role, File string }
	Files        []struct{ Node, Path, Purpose string }
	UnawareNodes []string
}

// altNames returns the names of a node as OpenSSL takes them.
func (h handoverFile) altNames(node string) string {
	var names []string
	for _, n := range h.Nodes {
		if n.Name == node {
			names = []string{"DNS:" + strings.Join(n.Names.DNS, ",DNS:"), "IP:" + strings.Join(n.Names.IPs, ",IP:")}
		}
	}
	return strings.Join(names, ",")
}

func start(t *testing.T, flags ...string) *system {
	tier.Full(t)
	began := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Minute)
	t.Cleanup(cancel)

	started, err := plainring.Start(ctx, plainring.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Cache: "../../../build/cassandra",
		Nodes: 2, Seeds: 2, Controllers: 1, Env: true, JVM: ring.QuickRestarts,
		Say: func(text string) { t.Logf("%4.0f s %s", time.Since(began).Seconds(), text) }})
	if err != nil {
		t.Fatal(err)
	}
	s := &system{System: started, t: t, ctx: ctx}
	t.Cleanup(s.Close)

	s.must(plainring.Exec(s.Driver(nil), `CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}`,
		`CREATE TABLE shop.counts (worker int PRIMARY KEY, n int)`))
	_, err = s.Secure(ctx, append(flags, "--app", "shop", "--quiet-period", "0s")...).Wait()
	s.must(err)
	s.Say("secured")
	return s
}

func (s *system) must(err error) {
	s.t.Helper()
	if err == nil {
		return
	}

	s.t.Log(s.Plane.Tails(6))
	for _, a := range s.Agents {
		s.t.Logf("agent of %s:\n%s", a.Node.Name, a.Process.Tail(6))
	}
	s.t.Fatal(err)
}

func (s *system) eventually(try func() error) {
	s.t.Helper()
	s.must(controllers.Eventually(s.ctx, 2*time.Minute, try))
}

// run returns all that a command prints.
func (s *system) run(args ...string) string {
	s.t.Helper()
	out, err := s.Command(s.ctx, args...).CombinedOutput()
	s.Say(fmt.Sprintf("csm %s\n%s", strings.Join(args, " "), out))
	s.must(err)
	return string(out)
}

func (s *system) release(flags ...string) (h handoverFile) {
	s.t.Helper()
	args := append([]string{"cluster", "release", "shop", "--reason", "goes to team B"}, flags...)
	hash := regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(s.run(append(slices.Clone(args), "--dry-run")...))
	s.run(append(args, "--plan", hash[1])...)

	s.must(json.Unmarshal(s.read("shop-handover.json"), &h))
	if !h.Complete || len(h.UnawareNodes) > 0 {
		s.t.Fatalf("got the hand-over %+v, want a complete one that all agents have confirmed", h)
	}
	return h
}

func (s *system) read(name string) []byte {
	s.t.Helper()
	data, err := os.ReadFile(filepath.Join(s.Dir, name))
	s.must(err)
	return data
}

// client is what an application has.
type client struct {
	chain, key, roots []byte
	role, password    string
}

func (s *system) clientOf(bundle string) client {
	s.t.Helper()
	files, _, err := bundlefile.Unpack(s.read(bundle))
	s.must(err)
	return client{files["cert"], files["key"], files["ca.crt"], strings.TrimSpace(string(files["username"])), strings.TrimSpace(string(files["password"]))}
}

func (s *system) asAdmin(c client) client {
	s.t.Helper()
	passwords, err := s.SavedPasswords()
	s.must(err)
	c.role, c.password = "admin", passwords["admin"]
	return c
}

func (s *system) driver(c client) *gocql.ClusterConfig {
	s.t.Helper()
	own, err := tls.X509KeyPair(c.chain, c.key)
	s.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(c.roots)

	now := func() time.Time { return time.Now().Add(s.ahead) }
	return s.Login(&tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots, Time: now}, c.role, c.password)
}

// writes needs both nodes, and so their link.
func (s *system) writes(c client) error {
	driver := s.driver(c)
	driver.Consistency = gocql.All
	return plainring.Exec(driver, `INSERT INTO shop.counts (worker, n) VALUES (99, 1)`)
}

func (s *system) refuses(name string, c client) {
	s.t.Helper()
	s.must(plainring.Stranger{Name: name, Driver: s.driver(c)}.CheckRefused())
}

// query returns the first column of each row, as text.
func (s *system) query(c client, cql string) (values []string) {
	s.t.Helper()
	session, err := s.driver(c).CreateSession()
	s.must(err)
	defer session.Close()

	rows := session.Query(cql).IterContext(s.ctx)
	for value := ""; rows.Scan(&value); {
		values = append(values, value)
	}
	s.must(rows.Close())
	return values
}

// leave removes CSM as the guide says.
func (s *system) leave(h handoverFile) {
	s.t.Helper()
	s.Plane.Stop()
	for _, a := range s.Agents {
		a.Process.Kill()
	}

	for _, f := range h.Files {
		if isDeleted := f.Purpose == "note" || f.Purpose == "agent"; isDeleted && strings.HasPrefix(f.Path, s.Dir) {
			s.must(os.RemoveAll(f.Path))
		}
	}
}

// restartLater starts both nodes on a later clock, so that they read all their files and connect again.
func (s *system) restartLater(admin client) {
	s.t.Helper()
	s.ahead = later
	for _, n := range s.Ring.Nodes {
		s.must(n.Stop(s.ctx))
		n.Enter = []string{"env", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "faketime", "-m", "-f", "+100d"}
	}
	s.must(s.Ring.Start(s.ctx))
	s.eventually(func() error { return s.writes(admin) })

	got := s.query(admin, `SELECT CAST(currentDate() AS text) FROM system.local`)
	if earliest := time.Now().Add(later - 24*time.Hour).Format(time.DateOnly); cmp.Less(got[0], earliest) {
		s.t.Fatalf("Cassandra's date: got %s, want %s or later", got[0], earliest)
	}
}
