//go:build linux && components

package securing_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// on returns a driver that asks only one node.
func on(n *ring.Node, c *gocql.ClusterConfig, level gocql.Consistency) *gocql.ClusterConfig {
	c.HostFilter, c.Consistency, c.RetryPolicy = gocql.WhiteListHostFilter(n.Address.String()), level, nil
	return c
}

// Two nodes with Cassandra's most tokens ask for as many rounds as 50 nodes with 256 do on eight cores.
func TestSystemAuthIsRepairedInSlicesWhereOnePageTimesOut(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 2, Datacenters: []string{"dc1", "dc2"}, Relayed: true,
		JVM:  []string{"-Dcassandra.max_concurrent_range_requests=10", "-Dcassandra.superuser_setup_delay_ms=0"},
		Edit: strings.NewReplacer("num_tokens: 1\ninitial_token:", "num_tokens: 1536\n# initial_token:")})
	s.Relay.Delay.Store(int64(80 * time.Millisecond))

	err := plainring.Exec(on(s.Ring.Nodes[0], s.Driver(nil), gocql.All), `SELECT * FROM system_auth.roles`)
	if answer, ok := errors.AsType[gocql.RequestError](err); !ok || answer.Code() != gocql.ErrCodeReadTimeout {
		t.Fatalf("one page of the roles: got %v, want a timeout", err)
	}

	command := s.Command(s.ctx, "cluster", "secure", "shop", "--yes", "--quiet-period", "0s", "--skip", "endpoints")
	out, err := command.CombinedOutput()
	t.Logf("%s", out)
	s.must(err)

	if got := regexp.MustCompile(`repaired \d+ % of system_auth`).FindAll(out, -1); len(got) < 2 {
		t.Errorf("got the progress %q, want it to advance", got)
	}

	// Only the first replica had this row, which Cassandra wrote before the second existed.
	passwords, err := s.SavedPasswords()
	s.must(err)
	for _, n := range s.Ring.Nodes {
		session, err := on(n, s.Login(s.clientTLS(), "admin", passwords["admin"]), gocql.LocalOne).CreateSession()
		s.must(err)
		s.must(session.Query(`SELECT role FROM system_auth.roles WHERE role = 'cassandra'`).Scan(new(string)))
		session.Close()
	}
}

func TestADatacenterThatOutgrowsTwoNodesReadsAQuorumAgain(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 2, Seeds: 2, Spares: 1, JVM: ring.QuickRestarts})
	passwords := s.secured("--quiet-period", "0s")
	s.addNode()

	s.awaitCondition("logins-read-one-replica", true)
	restarts := len(s.Restarts())
	_, err := s.Secure(s.ctx, "--quiet-period", "0s").Wait()
	s.must(err)

	if got := len(s.Restarts()) - restarts; got != 2 {
		t.Errorf("restarts: got %d, want those of the first two nodes", got)
	}
	for _, n := range s.Ring.Nodes {
		session, err := on(n, s.Login(s.clientTLS(), "admin", passwords["admin"]), gocql.One).CreateSession()
		s.must(err)

		var level string
		s.must(session.Query(`SELECT value FROM system_views.settings WHERE name = 'auth_read_consistency_level'`).Scan(&level))
		if session.Close(); level != "LOCAL_QUORUM" {
			t.Errorf("%s: got %s, want LOCAL_QUORUM", n.Name, level)
		}
	}
	s.awaitCondition("logins-read-one-replica", false)
}

// addNode joins an agent, and starts its Cassandra when it has the cluster's settings.
func (s system) addNode() {
	n, err := s.Ring.Add(s.Unused[0], "dc1")
	s.must(err)

	var joining struct{ Token string }
	out, err := s.CSM(s.ctx, "cluster", "join-command", "shop/"+n.Name, "--ip", n.Address.String()+",127.0.0.1", "-o", "json")
	s.must(errors.Join(err, json.Unmarshal([]byte(out), &joining)))

	a := controllers.NewAgent(filepath.Join(s.Dir, "agent-"+n.Name), s.Bin, n)
	a.Plain, a.Local = true, "manage_yaml: true"
	s.must(errors.Join(a.Write(s.Plane.Fleet("shop"), "manage"), os.WriteFile(a.Token, []byte(joining.Token), 0o600), a.Start()))
	s.t.Cleanup(a.Process.Kill)

	s.must(controllers.Eventually(s.ctx, 2*time.Minute, func() error {
		yaml, err := os.ReadFile(n.Config)
		stores, _ := filepath.Glob(filepath.Join(n.Stores, "*.p12")) // the pattern is valid
		if err == nil && (len(stores) < 4 || !strings.Contains(string(yaml), "PasswordAuthenticator")) {
			err = fmt.Errorf("got the stores %q, want four and the settings of the cluster", stores)
		}
		return err
	}))

	n.JVM = []string{"-Dcassandra.ring_delay_ms=10000", "-Dcassandra.broadcast_interval_ms=10000"}
	s.must(n.Start())
	s.must(n.WaitReady(s.ctx))
}

func (s system) awaitCondition(name string, want bool) {
	s.t.Helper()
	s.must(controllers.Eventually(s.ctx, 3*time.Minute, func() error {
		out, err := s.CSM(s.ctx, "db", "status")
		if err == nil && strings.Contains(out, name) != want {
			err = fmt.Errorf("got %s, want %s: %t", out, name, want)
		}
		return err
	}))
}
