//go:build linux

package examinecli

import (
	"io"
	"maps"
	"net"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety/safetytest"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/standin"
)

func withSettings(settings map[string]string) func(*standin.Cluster) {
	return func(c *standin.Cluster) {
		for _, n := range c.Nodes {
			delete(n.Settings, "authenticator.class_name")
			n.Settings["authenticator"] = "PasswordAuthenticator"
			maps.Copy(n.Settings, settings)
		}
	}
}

func portOf(address string) string { return address[strings.LastIndex(address, ":")+1:] }

// The handshakes stay sound for a weak setting, so this also shows that the worse of the two counts.
func TestExamineGivesTheVerdictOfTheOtherViews(t *testing.T) {
	for _, w := range safetytest.Weaknesses {
		if w.Settings == nil && w.TLS == nil { // other tests have JMX and the default password
			continue
		}

		t.Run(w.Rule, func(t *testing.T) {
			f := start(t, func(c *standin.Cluster) {
				withSettings(w.Settings)(c)
				if w.TLS != nil {
					w.TLS(c.Nodes[0].TLS)
				}
			})
			f.expect(login+"--fail-on high -o json", 10, "shop "+w.Verdict, `"level": "`+w.Level)
		})
	}
}

func TestASecondCQLPortLeavesTheFirstInPlaintext(t *testing.T) {
	f := start(t, func(c *standin.Cluster) {
		for _, n := range c.Nodes {
			n.Settings["native_transport_port"], n.Settings["native_transport_port_ssl"] = "9042", "9142"
			n.Settings[cql.ClientOptions+"enabled"] = "true"
		}
	})
	f.expect(login+"--fail-on high --show cis", 10, "so port 9042 has no TLS", "fix: remove native_transport_port_ssl", "not-met CIS 5.2",
		"!or: csm cluster secure")
}

func TestALoggerThatDiscardsIsNoAuditLog(t *testing.T) {
	for _, name := range []string{"audit_logging_options.logger.class_name", "audit_logging_options_logger"} {
		f := start(t, withSettings(map[string]string{name: "NoOpAuditLogger"}))
		f.expect(login+"--show cis", 0, "its logger is NoOpAuditLogger", "BinAuditLogger", "not-met CIS 4.2", "!disableauditlog")
	}
}

func TestNodesThatWereLeftOutAreUnknown(t *testing.T) {
	f := start(t, sound)
	f.expect(login+"--no-peers --show cis --fail-on low", 0, "too much is unknown", "unknown CIS 2.1", "unknown CIS 5.1")
	f.expect(login+"--no-peers --fail-on-unknown", 8)
	f.expect(login+"--fail-on-unknown --show certificates", 0, "issued by", "disableauditlog")
}

func TestAWebServerIsNoInternodePort(t *testing.T) {
	web := httptest.NewServer(nil)
	defer web.Close()

	flags := "--fail-on critical --internode-port " + portOf(web.Listener.Addr().String())
	start(t, sound).expect(login+flags, 0, "does not answer like Cassandra's internode port", "!plaintext")
}

// forward returns the port of a proxy to address.
func forward(t *testing.T, address string) string {
	l, err := port.Listen()
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })

	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			if server, err := net.Dial("tcp", address); err == nil {
				go pipe(client, server)
				go pipe(server, client)
			}
		}
	}()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

func TestBehindAPortForwardTheOwnMachineIsNotJudged(t *testing.T) {
	f := start(t, func(c *standin.Cluster) { c.Nodes[0].Settings["native_transport_port"] = "9042" })
	f.host = "localhost:" + forward(t, f.Nodes[0].Address())

	f.expect(login+"--no-peers --fail-on high", 0, "seems to be forwarded", "too much is unknown", "!another name", "!TCP 7000")
}

func TestTheCSVHasTheProblemsAfterTheControls(t *testing.T) {
	f := start(t, func(c *standin.Cluster) { c.Replicas = 1 })
	f.expect(login+"--out r.csv", 0)

	got, err := os.ReadFile("r.csv")
	must(t, err)
	for _, want := range []string{"\ncis-cassandra,2.1,", "\nproblems,auth-replication-weak,One node that is down can stop logins,not-met,"} {
		if !strings.Contains(string(got), want) {
			t.Errorf("got %s, want %q in it", got, want)
		}
	}
}
