//go:build linux && components

package securing_test

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

type system struct {
	*plainring.System
	t   *testing.T
	ctx context.Context
}

func start(t *testing.T, o plainring.Options) system {
	tier.Full(t)
	return launch(t, o)
}

func launch(t *testing.T, o plainring.Options) system {
	o.Dir, o.Bin, o.Cache, o.Controllers = t.TempDir(), cmp.Or(o.Bin, programs.Dir(t)), "../../../build/cassandra", 1
	began := time.Now()
	o.Say = func(text string) { t.Logf("%4.0f s %s", time.Since(began).Seconds(), text) }
	ctx, cancel := context.WithTimeout(t.Context(), 45*time.Minute)
	t.Cleanup(cancel)
	started, err := plainring.Start(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		started.Close()
		for _, a := range started.Agents {
			if t.Failed() {
				t.Logf("agent of %s:\n%s", a.Node.Name, a.Process.Tail(30))
			}
		}
	})
	return system{started, t, ctx}
}

func (s system) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s system) until(reached func(plainring.Status) bool) plainring.Status {
	s.t.Helper()
	m, err := s.Until(s.ctx, reached)
	s.must(err)
	return m
}

func (s system) waitsFor(code string) string {
	s.t.Helper()
	return s.until(func(m plainring.Status) bool { return m.Waiting(code) != "" }).Waiting(code)
}

func (s system) yaml() string {
	data, err := os.ReadFile(s.Ring.Nodes[0].Config)
	s.must(err)
	return string(data)
}

func (s system) clientTLS() *tls.Config {
	config, err := s.ClientTLS(s.ctx)
	s.must(err)
	return config
}

// accepts checks which kinds of clients can connect.
func (s system) accepts(plaintext, mutual bool) {
	s.t.Helper()
	if err := plainring.Connects(s.Driver(nil)); (err == nil) != plaintext {
		s.t.Errorf("a plaintext client: %v", err)
	}
	if err := plainring.Connects(s.Driver(s.clientTLS())); (err == nil) != mutual {
		s.t.Errorf("a client with a certificate: %v", err)
	}
}

func TestARingGoesToMutualTLSAndBack(t *testing.T) {
	for _, release := range ring.Releases {
		if release.Version != "4.1.10" && release.Version != ring.Version && release != ring.Oldest {
			continue
		}
		t.Run(release.Version, func(t *testing.T) {
			s := start(t, plainring.Options{Release: release, Nodes: 2})
			s.must(s.Begin(s.ctx, "--quiet-period", "0s", "--verify-endpoints"))
			s.until(plainring.State("done"))
			t.Logf("between restarts: %v", plainring.Gaps(s.Restarts()))
			s.accepts(false, true)

			app, err := s.Driver(s.clientTLS()).CreateSession()
			s.must(err)
			s.must(s.Control(s.ctx, "rollback"))
			t.Log(s.waitsFor("tls-client"))
			app.Close()
			s.until(plainring.State("rolled-back"))
			s.accepts(true, false)
			s.must(s.Ring.WaitUp(s.ctx))
			if n := len(s.Restarts()); n != 12 {
				t.Errorf("%d restarts, not 2 nodes times 6 passes", n)
			}
		})
	}
}

func TestANodeThatDoesNotComeBackGetsItsOldFile(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 1})
	before := s.yaml()
	s.FailNextStart("n1")
	s.must(s.Begin(s.ctx, "--quiet-period", "0s"))
	if note := s.until(plainring.State("halted")).Note; !strings.Contains(note, "and Cassandra runs with it") || s.yaml() != before {
		t.Fatalf("halted with %q, and cassandra.yaml is\n%s", note, s.yaml())
	}
	s.accepts(true, false)

	s.must(s.Control(s.ctx, "resume"))
	s.until(plainring.State("done"))
	s.accepts(false, true)

	t.Log("a new store password needs only the restart step")
	const password = "new-store-password"
	setting := regexp.MustCompile(`store_password: "(\w+)"`)
	s.must(os.WriteFile(s.Agents[0].Hold, nil, 0o600))
	for _, file := range []string{"node-keystore.p12", "node-truststore.p12"} {
		if out, err := exec.Command("keytool", "-storepasswd", "-keystore", filepath.Join(s.Ring.Nodes[0].Stores, file),
			"-storepass", setting.FindStringSubmatch(s.yaml())[1], "-new", password).CombinedOutput(); err != nil {
			t.Fatalf("keytool: %v: %s", err, out)
		}
	}
	s.must(os.WriteFile(s.Ring.Nodes[0].Config, []byte(setting.ReplaceAllString(s.yaml(), "store_password: "+password)), 0o640))
	s.must(os.Remove(s.Agents[0].Hold))
	s.must(controllers.Eventually(s.ctx, time.Minute, func() error { return s.Begin(s.ctx, "--goal", "restart") }))
	s.until(plainring.State("done"))
	_, err := s.CSM(s.ctx, "node", "renew", "shop/n1", "--reason", "test", "--wait", "--timeout", "2m")
	s.must(err)
}

func TestOneWayTLSIsMigratedByHand(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 1, Local: "manage_yaml: false"})
	n := s.Ring.Nodes[0]
	if out, _ := s.CSM(s.ctx, "cluster", "adopt", "shop", "--dry-run"); !strings.Contains(out, "csm migration plan -c shop") {
		t.Errorf("adopt does not offer a migration:\n%s", out)
	}
	rest, _, _ := strings.Cut(s.yaml(), "server_encryption_options")
	write := func(node, client string) {
		keystore := fmt.Sprintf("keystore: %s/own.p12, keystore_password: secret1, store_type: PKCS12", n.Stores)
		s.must(os.WriteFile(n.Config, fmt.Appendf(nil, "%sserver_encryption_options: {%s, %s, %s}\nclient_encryption_options: {%s, %s}\n",
			rest, keystore, trust(n), node, keystore, client), 0o640))
	}
	restart := func() {
		s.waitsFor("restart-by-hand")
		s.must(s.Restart(s.ctx, n))
	}
	write("internode_encryption: all", "enabled: true, optional: true")
	s.must(controllers.Eventually(s.ctx, time.Minute, func() error { return s.Begin(s.ctx, "--goal", "restart") }))
	restart()
	s.until(plainring.State("done"))

	s.must(s.Begin(s.ctx, "--quiet-period", "20s"))
	if needs := s.waitsFor("edit-by-hand"); !strings.HasSuffix(needs, "needs server_encryption_options.require_client_auth: false -> true") {
		t.Errorf("pass 1: %s", needs)
	}
	write("internode_encryption: all, require_client_auth: true", "enabled: true, optional: true")
	restart()
	app, err := s.Driver(&tls.Config{RootCAs: s.clientTLS().RootCAs}).CreateSession()
	s.must(err)
	t.Log(s.waitsFor("tls-client"))
	app.Close()
	if needs := s.waitsFor("edit-by-hand"); !strings.Contains(needs, "client_encryption_options.truststore: ") {
		t.Errorf("pass 3: %s", needs)
	}
	write("internode_encryption: all, require_client_auth: true, optional: false",
		"enabled: true, optional: false, require_client_auth: true, "+trust(n))
	restart()
	s.until(plainring.State("done"))
	s.accepts(false, true)
}

func trust(n *ring.Node) string {
	return fmt.Sprintf("truststore: %s/trust.p12, truststore_password: secret1", n.Stores)
}

func TestLoginsMoveToCertificates(t *testing.T) {
	t.Setenv("CQL_PASSWORD", "cassandra")
	s := start(t, plainring.Options{Nodes: 1, Passwords: true, Local: "manage_yaml: true\n    hooks: {restart: restart-cassandra}\n" +
		"    cql: {username: cassandra, password: 'env:CQL_PASSWORD'}"})
	s.must(s.Begin(s.ctx, "--goal", "logins", "--quiet-period", "0s"))
	s.until(func(m plainring.Status) bool { return m.In(2, "running") })
	config := s.clientTLS()
	login := func(password string) *gocql.ClusterConfig {
		c := s.Driver(config)
		c.Authenticator = gocql.PasswordAuthenticator{Username: "cassandra", Password: password}
		return c
	}
	var app *gocql.Session
	s.must(controllers.Eventually(s.ctx, 5*time.Minute, func() (err error) {
		app, err = login("cassandra").CreateSession()
		return err
	}))
	defer func() { go app.Close() }() // it may never return

	// The gate may open before the driver has reconnected after pass 3, so the identities are added first.
	var csm struct{ TrustDomain string }
	s.must(s.Plane.API.Do(s.ctx, http.MethodGet, "/v1/system", nil, &csm))
	for _, identity := range []string{config.Certificates[0].Leaf.URIs[0].String(), "spiffe://" + csm.TrustDomain + "/node/default/shop/n1"} {
		s.must(controllers.Eventually(s.ctx, 5*time.Minute, func() error {
			return app.Query(fmt.Sprintf("ADD IDENTITY IF NOT EXISTS '%s' TO ROLE 'cassandra'", identity)).Exec()
		}))
	}
	if plainring.Connects(login("wrong")) == nil {
		t.Error("a wrong password was accepted before the last pass")
	}
	if m := s.until(func(m plainring.Status) bool { return m.Waiting("tls-client") != "" || m.State == "done" }); m.State != "done" {
		s.must(s.Control(s.ctx, "resume", "--allow-client", "127.0.0.0/8"))
	}
	s.until(plainring.State("done"))
	s.must(plainring.Connects(login("wrong"))) // the certificate is the login now
}
