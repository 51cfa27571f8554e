//go:build linux && components

package securing_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// productionYAML has stricter guardrails than most clusters, and archives an audit file each minute.
const productionYAML = `materialized_views_enabled: true
user_defined_functions_enabled: true
user_defined_functions_fail_timeout: 60s
allow_filtering_enabled: false
user_timestamps_enabled: false
page_size_fail_threshold: 50
partition_keys_in_select_fail_threshold: 1
in_select_cartesian_product_fail_threshold: 1
auth_read_consistency_level: LOCAL_ONE
read_consistency_levels_disallowed: [ALL, EACH_QUORUM, LOCAL_QUORUM]
write_consistency_levels_disallowed: [ALL, ANY, EACH_QUORUM]
audit_logging_options:
  roll_cycle: MINUTELY
  archive_command: /bin/mv --backup=numbered %%path %s
num_tokens:`

var (
	productionSchema = []string{createShop, createTable, `CREATE TABLE shop.items (id int PRIMARY KEY, kind text)`,
		`CREATE MATERIALIZED VIEW shop.by_kind AS SELECT * FROM shop.items WHERE kind IS NOT NULL AND id IS NOT NULL PRIMARY KEY (kind, id)`,
		`CREATE FUNCTION shop.twice(n int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS 'return 2 * n;'`}
	productionWork = []string{`INSERT INTO shop.items (id, kind) VALUES (1, 'a')`, `SELECT shop.twice(id) FROM shop.by_kind WHERE kind = 'a'`}
)

// production has one node, so the load begins after its restarts. Package gates has a load during them.
type production struct {
	system
	admin, app *gocql.ClusterConfig
}

func TestAProductionClusterIsSecuredNarrowedAndRotated(t *testing.T) {
	archive := t.TempDir()
	p := production{system: start(t, plainring.Options{Nodes: 1, RemoteJMX: true,
		Edit: strings.NewReplacer("num_tokens:", fmt.Sprintf(productionYAML, archive))})}
	open := p.Driver(nil)
	open.Timeout = 2 * time.Minute // Cassandra compiles the function
	p.must(plainring.Exec(open, productionSchema...))
	p.must(plainring.Exec(open, productionWork...))

	p.awaitOutput("cluster secure shop --app shop --dry-run", "allow_filtering_enabled: false", "page_size_fail_threshold: 50",
		"archive_command decides")
	passwords, config := p.secured("--app", "shop", "--quiet-period", "0s"), p.clientTLS()
	p.admin, p.app = p.Login(config, "admin", passwords["admin"]), p.Login(config, "shop", passwords["shop"])
	if plainring.Exec(p.app, productionWork...) == nil {
		t.Fatal("the guardrails do not apply: a page of 5,000 rows was accepted")
	}
	p.app.PageSize, p.app.Timeout = 50, open.Timeout

	stopLoad := p.repeat(p.app, 50*time.Millisecond, func(n int) string { return productionWork[n%len(productionWork)] })
	p.narrow()
	stopRoles := p.repeat(p.admin, 2*time.Second, func(n int) string { return fmt.Sprintf("CREATE ROLE marker_%d", n) })
	p.revoke()
	p.awaitArchiving(archive)
	p.awaitMarkers(stopRoles())
	p.rotate(passwords["shop"])
	t.Logf("%d queries of the application", stopLoad())
}

func (s system) eventually(try func() error) {
	s.t.Helper()
	s.must(controllers.Eventually(s.ctx, 3*time.Minute, try))
}

func (s system) succeeds(command string) string {
	s.t.Helper()
	out, err := s.CSM(s.ctx, strings.Fields(command)...)
	s.Say("csm " + command + "\n" + out)
	s.must(err)
	return out
}

// awaitOutput repeats a command until it succeeds and prints all these texts.
func (s system) awaitOutput(command string, texts ...string) (out string) {
	s.t.Helper()
	s.eventually(func() (err error) {
		out, err = s.CSM(s.ctx, strings.Fields(command)...)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				err = errors.Join(err, fmt.Errorf("want %q", text))
			}
		}
		if err != nil {
			return fmt.Errorf("csm %s: got %.4000s: %w", command, out, err)
		}
		return nil
	})
	return out
}

// repeat sends statements until stop is called, which returns their number. The first failure fails the test.
func (p production) repeat(c *gocql.ClusterConfig, pause time.Duration, statement func(n int) string) (stop func() int) {
	session, err := c.CreateSession()
	p.must(err)

	ctx, cancel := context.WithCancel(p.ctx)
	sent, ended := 0, make(chan struct{})
	go func() {
		defer close(ended)
		defer session.Close()
		for ; ctx.Err() == nil; sent++ {
			if err := session.Query(statement(sent)).RetryPolicy(nil).Exec(); err != nil {
				p.t.Errorf("%s: %v", statement(sent), err)
				return
			}
			time.Sleep(pause)
		}
	}()

	stop = func() int {
		cancel()
		<-ended
		return sent
	}
	p.t.Cleanup(func() { stop() })
	return stop
}

func (p production) narrow() {
	p.succeeds("db observe --for 1h --yes")
	p.awaitOutput("db observe", "table: by_kind")
	p.succeeds("db observe --for 0s --yes")
	p.must(os.WriteFile(filepath.Join(p.Dir, "roles.yaml"), []byte(p.succeeds("db observe")), 0o600))

	out, _ := p.CSM(p.ctx, "db", "plan", "-f", "roles.yaml", "-o", "json") // differences have an exit code
	var plan struct{ Needs []string }
	p.must(json.Unmarshal([]byte(out), &plan))
	p.must(plainring.Exec(p.admin, plan.Needs...))
	p.succeeds("db apply -f roles.yaml --yes --timeout 3m")

	p.eventually(func() error {
		err := plainring.Exec(p.app, writeOrder)
		if answer, ok := errors.AsType[gocql.RequestError](err); ok && answer.Code() == gocql.ErrCodeUnauthorized {
			return nil
		}
		return errors.Join(errors.New("a write to an unused table is not denied"), err)
	})
}

// revoke relies on --wait, which ends only when the node can no longer read the bundle's role.
func (p production) revoke() {
	p.succeeds("app create shop")
	p.succeeds("bundle create shop --out shop.zip --timeout 3m")
	p.succeeds("bundle revoke shop-shop --reason leaked --yes --wait --timeout 3m")
}

// awaitArchiving waits for the file of the present minute.
func (p production) awaitArchiving(archive string) {
	pattern := filepath.Join(archive, time.Now().UTC().Format("20060102-1504")+"*.cq4")
	p.eventually(func() error {
		if files, err := filepath.Glob(pattern); len(files) == 0 {
			return errors.Join(err, fmt.Errorf("no file %s", pattern))
		}
		return nil
	})
}

func (p production) awaitMarkers(count int) {
	var texts []string
	for n := range count {
		texts = append(texts, fmt.Sprintf(`CREATE ROLE marker_%d"`, n))
	}

	p.awaitOutput("audit search --action cassandra.change-role --limit 1000 -o json", texts...)
	p.Say(fmt.Sprintf("all %d new roles are in CSM's audit log", count))
}

func (p production) rotate(password string) {
	p.succeeds("bundle revoke shop-shop-app --reason unused --yes") // the application has its own certificate
	p.succeeds("ca create next --region eu")
	p.succeeds("rotation start --to next --bake 0s --except seen --reason test --wait --timeout 5m --plan " + p.hashOf("rotation plan --to next"))

	moved := p.Login(p.clientOf("next"), "shop", password)
	moved.PageSize = p.app.PageSize
	p.must(plainring.Exec(moved, productionWork...))
}

// clientOf returns the settings of an application that knows only this CA.
func (s system) clientOf(ca string) *tls.Config {
	s.succeeds("certificate issue --ca " + ca + " --server-key P-384 --subject shop --out client.pem --key-out client.key")
	own, err := tls.LoadX509KeyPair(filepath.Join(s.Dir, "client.pem"), filepath.Join(s.Dir, "client.key"))
	s.must(err)

	config := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM([]byte(s.awaitOutput("ca chain " + ca + " --anchors")))
	return config
}

func TestCassandra40GetsEncryptionAndAnAuditLog(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 1, Release: ring.Oldest})
	s.succeeds("cluster secure shop --yes --quiet-period 0s --skip replication,superuser,logins,permissions,retire")
	s.accepts(false, true)
	s.awaitOutput("node get shop/n1 -o json", "about 204 days")

	if plainring.Exec(s.Driver(s.clientTLS()), "CREATE ROLE intruder") == nil {
		t.Fatal("a node without logins has created a role")
	}
	s.awaitOutput("audit search --action cassandra.deny -o json", "CREATE statement")
}
