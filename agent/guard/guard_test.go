//go:build unix

package guard_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/guard"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const stock = `listen_address: 127.0.0.1
concurrent_reads: 17 # tuned
authenticator:
  class_name : AllowAllAuthenticator
server_encryption_options:
  internode_encryption: none
  legacy_ssl_storage_port_enabled: false
  keystore: conf/.keystore
client_encryption_options:
  enabled: false
audit_logging_options:
  enabled: false
  logger:
    - class_name: BinAuditLogger
`

const securedByHand = `listen_address: 127.0.0.1
authenticator: {class_name: com.example.LDAP, parameters: {url: "ldaps://a:636"}}
authorizer: CassandraAuthorizer
client_encryption_options: &tls
  enabled: true
  optional: false
  require_client_auth: true
  keystore: DIR/own.jks
  keystore_password: 'se: #cret'
  truststore: DIR/trust.jks
  truststore_password: 007007
  cipher_suites:
    - TLS_AES_256_GCM_SHA384
server_encryption_options:
  <<: *tls
  internode_encryption: all
audit_logging_options:
  enabled: true
  logger:
    - class_name: FileAuditLogger
`

// node has a real cassandra.yaml and the real helper code. The test plays Cassandra and the controllers.
type node struct {
	*guard.Guard
	t       *testing.T
	site    restart.Site
	runner  *restart.Runner
	target  *agentv1.Target
	view    guard.View
	process cassandra.Process
}

func newNode(t *testing.T, automatic bool) *node {
	dir := t.TempDir()
	n := &node{t: t, view: guard.View{Now: time.Now()}, site: restart.Site{Config: filepath.Join(dir, "cassandra.yaml"), StoreFolder: dir,
		ManageYAML: true, Read: cassandra.Options{Roots: []string{dir}, Proc: dir, WorkDir: dir}}}

	model := nodeconfig.Settings{Authenticator: nodeconfig.Passwords,
		Access: nodeconfig.Access{Authorizer: nodeconfig.Permissions, AuditLog: true}}.After(nodeconfig.Require, false)
	n.target = &agentv1.Target{Protection: &agentv1.ProtectionTarget{Required: model.Protections(), Model: model.Proto(),
		DeclareTime: timestamppb.New(n.view.Now)}}
	n.startAgent("uid", automatic)
	return n
}

func newSecuredNode(t *testing.T, automatic bool) *node {
	n := newNode(t, automatic)
	n.startCassandra("1")
	n.write(securedByHand)
	return n
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) startAgent(uid string, automatic bool) {
	n.runner = restart.Open(restart.Options{Site: n.site, Host: n.site, Dir: n.site.StoreFolder, Logger: slog.New(slog.DiscardHandler)})
	g, err := guard.Open(n.runner, uid, automatic)
	n.must(err)
	n.Guard = g
}

func (n *node) startCassandra(id string) {
	n.process, n.view.Listens = cassandra.Process{ID: id, Started: time.Now()}, true
}

func (n *node) write(yaml string) {
	n.must(os.WriteFile(n.site.Config, []byte(strings.ReplaceAll(yaml, "DIR", n.site.StoreFolder)), 0o600))
	n.run()
}

// run is the agent's main loop.
func (n *node) run() {
	for again := true; again; again = n.Advance(n.t.Context(), n.view) {
		n.must(os.Chtimes(n.site.Config, time.Time{}, time.Now().Add(-time.Hour)))
		file, _, err := n.site.Read.Read(n.site.Config)
		if err == nil {
			file.Process = n.process
		}
		n.runner.Observe(file)
		n.Observe(file)

		if n.view.Request = n.target.GetProtection(); n.target != nil {
			n.Accept("uid", n.target)
		}
	}
}

func (n *node) request() {
	n.t.Helper()
	n.target.Protection.Repair++
	n.target.Protection.RepairUntil = timestamppb.New(n.view.Now.Add(time.Minute))
	n.run()

	if got, want := n.Facts().Repair, n.target.Protection.Repair; got != want {
		n.t.Fatalf("answered request: got %d, want %d", got, want)
	}
}

func (n *node) yaml() string {
	data, err := os.ReadFile(n.site.Config)
	n.must(err)
	return string(data)
}

func (n *node) expectRepaired(want bool) {
	n.t.Helper()
	if got := n.yaml() != stock && len(n.Lacking()) == 0; got != want {
		n.t.Fatalf("repaired: got %t, want %t; status %+v", got, want, n.Status())
	}
}

func TestARequestAndAMigrationStepBringBackTheNodesOwnOptions(t *testing.T) {
	step := func(n *node) {
		n.runner.Advance(t.Context(), restart.View{Informed: true, Target: &agentv1.MigrationTarget{Step: 1, Settings: n.runner.Loaded.Proto()}})
		n.run()
	}
	for _, raise := range []func(*node){(*node).request, step} {
		n := newSecuredNode(t, false)
		before := n.runner.Keys().Digest()
		n.write(stock)
		n.expectRepaired(false)

		raise(n)
		n.expectRepaired(true)
		if n.runner.Keys().Digest() != before || !strings.Contains(n.yaml(), "17 # tuned") {
			t.Errorf("got\n%s\nwant the unrelated edit, and the options of\n%s", n.yaml(), securedByHand)
		}
		if _, err := os.Stat(n.site.Config + ".csm-way-back"); err == nil {
			t.Error("the controllers may now turn off logins that the operator turned on")
		}
	}
}

func TestARevertedFileCountsOnlyOnceCassandraRunsWithIt(t *testing.T) {
	n := newSecuredNode(t, false)
	n.write(stock)
	if got := n.InForce(n.site.Read); len(got.Stores) != 1 || !got.Client.Enabled {
		t.Errorf("before the restart: got %d stores and client TLS %t, want 1 and true", len(got.Stores), got.Client.Enabled)
	}

	n.startCassandra("2")
	if n.run(); n.InForce(n.site.Read).Client.Enabled {
		t.Error("after the restart: got client TLS, want none")
	}
}

func TestRepairsGoOnWithoutControllersUntilTheFileIsContested(t *testing.T) {
	n := newSecuredNode(t, true)
	n.target = nil
	for i := range 4 {
		n.startAgent("uid", true)
		n.write(stock)
		n.expectRepaired(i < 3)
	}
	if f := n.Facts(); !f.Contested || !slices.Contains(f.RepairedKeys, "authenticator") {
		t.Errorf("got %v, want a contested file and the repaired keys", f)
	}

	started := n.view.Now.Add(time.Minute)
	n.BeforeStart(t.Context(), started, nil)
	n.startAgent("uid", true)
	if n.run(); !n.Facts().RepairTime.AsTime().Equal(started) {
		t.Errorf("repair time: got %v, want that of the start, %v", n.Facts().RepairTime.AsTime(), started)
	}

	n.view.Now = n.view.Now.Add(7 * time.Hour)
	n.run()
	n.write(stock)
	n.expectRepaired(true)
}

func TestARefusedRepairIsAnsweredAndWritesNothing(t *testing.T) {
	for problem, prepare := range map[string]func(*node) string{
		"frozen":         func(n *node) string { n.view.Held = errors.New("frozen"); return stock },
		"--allow edit":   func(n *node) string { n.runner.Site.ManageYAML = false; return stock },
		"a migration":    func(n *node) string { n.runner.Step.Want = n.runner.Loaded; return stock },
		"is missing":     func(n *node) string { n.must(os.Remove(n.site.Config + ".csm-protected")); return stock },
		"cassandra.yaml": func(*node) string { return stock + "a: [" },
	} {
		n := newSecuredNode(t, true)
		yaml := prepare(n)
		n.write(yaml)
		n.request()
		n.BeforeStart(t.Context(), n.view.Now, n.view.Held)

		if got := n.Facts().Problem; !strings.Contains(got, problem) || n.yaml() != yaml {
			t.Errorf("got problem %q and changed file %t, want %q and false", got, n.yaml() != yaml, problem)
		}
	}
}

func TestALiveMigrationOwnsANodeThatRunsWithoutItsProtections(t *testing.T) {
	n := newSecuredNode(t, true)
	n.target.Migration = &agentv1.MigrationTarget{}
	n.write(stock)
	n.expectRepaired(true)

	n.startCassandra("2")
	n.write(stock)
	n.expectRepaired(false)
}

func TestOnlyANewNodesFirstWriteNeedsNoOptIn(t *testing.T) {
	n := newNode(t, false)
	n.write(stock)
	n.expectRepaired(true)
	if got := n.Facts().RepairTime; got != nil {
		t.Errorf("repair time: got %v, want none", got)
	}

	first := n.yaml()
	n.write(stock)
	n.expectRepaired(false)

	n.must(os.Remove(n.site.Config + ".csm-protected"))
	if n.request(); n.yaml() != first {
		t.Errorf("without the helper's copy: got\n%s\nwant\n%s", n.yaml(), first)
	}
}

func TestOnlyADeliberateChangeEndsTheList(t *testing.T) {
	lower := func(by time.Duration) func(*node) {
		return func(n *node) {
			n.target.Protection.Required, n.target.Protection.DeclareTime = nil, timestamppb.New(n.view.Now.Add(by))
		}
	}
	for name, c := range map[string]struct {
		change func(*node)
		keeps  bool
	}{
		"absent target":   {func(n *node) { n.target.Protection = nil }, true},
		"restored backup": {lower(-time.Hour), true},
		"lowered":         {lower(time.Hour), false},
		"released":        {func(n *node) { n.target.Released = "released" }, false},
		"another cluster": {func(n *node) { n.target.Protection = nil; n.startAgent("other", true) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, true)
			c.change(n)
			n.write(stock)
			n.expectRepaired(c.keeps)

			if _, err := os.Stat(n.site.Config + ".csm-protected"); name == "lowered" && err == nil {
				t.Error("the helper still keeps the store passwords")
			}
		})
	}
}

func TestAFileThatWasRevertedBeforeTheListArrivedGetsOnlyStoresThatExist(t *testing.T) {
	n := newNode(t, false)
	target := n.target
	n.target = nil
	n.startCassandra("1")
	n.write(securedByHand)
	n.write(stock)

	n.target = target
	n.request()
	n.expectRepaired(false)

	n.must(os.WriteFile(filepath.Join(n.site.StoreFolder, "node-keystore.p12"), nil, 0o600))
	n.request()
	n.expectRepaired(true)
}

func TestAPasswordThatOpensNoStoreIsNotSaved(t *testing.T) {
	n := newSecuredNode(t, true)
	n.view.WrongPassword = true
	n.write(strings.ReplaceAll(securedByHand, "007007", "from-ansible"))

	if n.write(stock); !strings.Contains(n.yaml(), "007007") {
		t.Errorf("got\n%s\nwant the password of the truststore", n.yaml())
	}
}

func TestANewNodeReportsNoListBeforeItsFirstWrite(t *testing.T) {
	n := newNode(t, false)
	n.Accept("uid", n.target)
	if got := n.Facts(); got != nil {
		t.Errorf("got %v, want no facts, because they would page for the stock file", got)
	}
}

func TestALoggerThatDiscardsEverythingIsRepaired(t *testing.T) {
	n := newSecuredNode(t, true)
	n.write(strings.Replace(securedByHand, "FileAuditLogger", "NoOpAuditLogger", 1))
	if got, _ := os.ReadFile(n.site.Config); !strings.Contains(string(got), "FileAuditLogger") {
		t.Errorf("got %s, want the previous logger", got)
	}
}
