//go:build linux && components

package securing_test

import (
	"crypto/tls"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

// A story is an application on two nodes. It uses consistency ONE, so that one node may be down.
type story struct {
	system
	load     *plainring.Load
	password string
}

// TestTwoNodesAreSecuredReopenedAndRotated guards the main promises of the README in every run of CI.
func TestTwoNodesAreSecuredReopenedAndRotated(t *testing.T) {
	s := story{system: launch(t, plainring.Options{Nodes: 2})}
	pages, err := s.ConnectPager(s.ctx)
	s.must(err)
	s.load, err = plainring.StartLoad(s.ctx, atOne(s.Driver(nil)))
	s.must(err)

	config := s.secureUnderLoad()
	s.reopen(pages)
	s.replaceRoot(config)

	tally := s.load.Stop()
	t.Logf("%d queries, of which the driver retried %d", tally.Sent, tally.Retried)
	if tally.Failed > 0 || tally.Sent == 0 {
		t.Errorf("failed queries: got %d of %d, want none: %q", tally.Failed, tally.Sent, tally.Errors)
	}
}

func atOne(c *gocql.ClusterConfig) *gocql.ClusterConfig {
	c.Consistency = gocql.One
	return c
}

func (s *story) deploy(config *tls.Config) {
	s.t.Helper()
	s.must(s.load.MoveTo(atOne(s.Login(config, "shop", s.password))))
}

// secureUnderLoad returns the application's TLS settings.
func (s *story) secureUnderLoad() *tls.Config {
	command := s.Secure(s.ctx, "--app", "shop", "--quiet-period", "0s")
	_, err := s.Until(command.Context, func(m plainring.Status) bool { return m.In(3, "gated") && m.Waiting("plaintext-client") != "" })
	s.must(err)

	passwords, err := s.SavedPasswords()
	s.must(err)
	s.password = passwords["shop"]
	config := s.clientTLS()
	s.deploy(config)

	_, err = command.Wait()
	s.must(err)
	s.refuses("a client in plaintext", s.Login(nil, "shop", s.password))
	s.refuses("a client without a login", s.Driver(config))
	s.refuses("the default password", s.Login(config, "cassandra", "cassandra"))
	return config
}

func (s *story) refuses(whom string, c *gocql.ClusterConfig) {
	s.t.Helper()
	if plainring.Connects(c) == nil {
		s.t.Errorf("%s: got a session, want a refusal", whom)
	}
}

// reopen restarts a node without logins, and follows the remedy of the page.
func (s *story) reopen(pages <-chan plainring.Page) {
	if len(pages) > 0 {
		s.t.Errorf("while securing: got the page %+v, want none", <-pages)
	}

	n := s.Ring.Nodes[1]
	secured, err := os.ReadFile(n.Config)
	s.must(err)
	open := strings.NewReplacer("PasswordAuthenticator", "AllowAllAuthenticator", "CassandraAuthorizer", "AllowAllAuthorizer")
	s.must(os.WriteFile(n.Config, []byte(open.Replace(string(secured))), 0o640))
	s.must(s.Restart(s.ctx, n))

	var page plainring.Page
	for limit := time.After(5 * time.Minute); page.Details.AlertType != "protection-lost"; {
		select {
		case page = <-pages:
		case <-limit:
			s.t.Fatal("got no page, want protection-lost")
		}
	}

	s.succeeds(strings.TrimPrefix(page.Command(), "csm ") + " --yes")

	withoutLogin := s.Driver(s.clientTLS())
	withoutLogin.HostFilter = gocql.WhiteListHostFilter(n.Address.String())
	s.refuses("a client without a login on the repaired node", withoutLogin)
}

func (s *story) replaceRoot(old *tls.Config) {
	s.succeeds("bundle revoke shop-shop-app --reason unused --yes") // the application has its own certificate
	s.succeeds("ca create next --region eu")
	next := s.clientOf("next")

	both := old.Clone()
	both.RootCAs = old.RootCAs.Clone()
	both.RootCAs.AppendCertsFromPEM([]byte(s.awaitOutput("ca chain next --anchors")))
	s.deploy(both)
	s.succeeds("rotation start --to next --bake 0s --except seen --reason test --wait --timeout 5m --plan " + s.hashOf("rotation plan --to next"))

	s.deploy(next)
	s.revokeClients("root")
	s.succeeds("rotation retire --reason test --wait --timeout 5m --plan " + s.hashOf("rotation retire --dry-run --wait"))

	s.refuses("a certificate of the old root", s.Login(both, "shop", s.password))
	s.must(plainring.Connects(s.Login(next, "shop", s.password)))
}

func (s system) hashOf(command string) string {
	s.t.Helper()
	var plan struct{ Hash string }
	s.must(json.Unmarshal([]byte(s.awaitOutput(command+" -o json")), &plan))
	return plan.Hash
}
