//go:build linux && components

// Package examine_test runs `csm examine` against real Cassandra nodes, in a network of its own.
package examine_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestMain(m *testing.M) {
	netlab.Enter()
	os.Exit(m.Run())
}

// eachRelease runs test on 5.0, and with CSM_TEST_FULL on every supported line.
func eachRelease(t *testing.T, test func(*testing.T, ring.Release)) {
	for _, r := range ring.Examined {
		if r.Version == ring.Version || tier.IsFull() {
			t.Run(r.Version, func(t *testing.T) { test(t, r) })
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startNode returns once the node has its first role. Its JMX is remote, and asks for a password if CQL does.
func startNode(t *testing.T, r ring.Release, o ring.Options, ca *handmade.CA) *ring.Node {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	dist, err := r.Prepare(ctx, "../../../build/cassandra", false, func(s string) { t.Log(s) })
	must(t, err)

	lab, err := netlab.New("node")
	must(t, err)
	t.Cleanup(lab.Close)

	o.Dir, o.Cluster, o.Addresses, o.Formats = t.TempDir(), "shop", []netip.Addr{netip.MustParseAddr("127.0.0.2")}, []string{"JKS"}
	cluster, err := ring.New(dist, o)
	must(t, err)
	t.Cleanup(cluster.Kill)

	n, passwords := cluster.Nodes[0], filepath.Join(o.Dir, "jmx.password")
	n.Enter = lab.Host(1).Enter()
	ca.Equip(n)
	must(t, os.WriteFile(passwords, []byte("operator "+rand.Text()+"\n"), 0o600))
	n.JVM = append(n.JVM, "-Dcassandra.superuser_setup_delay_ms=500", "-Dcassandra.ring_delay_ms=1000",
		fmt.Sprint("-Dcassandra.jmx.remote.port=", n.JMX), fmt.Sprint("-Dcom.sun.management.jmxremote.authenticate=", o.Passwords),
		"-Dcom.sun.management.jmxremote.password.file="+passwords)

	must(t, cluster.Start(ctx))
	must(t, n.Process().Settle(ctx, 100*time.Millisecond, func() bool { return len(n.Lines(0, "Created default superuser")) > 0 }))
	return n
}

// expect runs csm, and checks its exit code and its output. A wanted text that begins with ! must not appear.
func expect(t *testing.T, n *ring.Node, flags string, exit int, wanted ...string) {
	t.Helper()
	args := strings.Fields(fmt.Sprintf("examine %s --jmx-port %d --probe-timeout 20s -o wide %s", n.Address, n.JMX, flags))
	args = slices.Concat(n.Enter, []string{filepath.Join(programs.Dir(t), "csm")}, args)
	c := exec.CommandContext(t.Context(), args[0], args[1:]...)
	c.Dir = n.Dir

	mark := n.Mark()
	out, err := c.CombinedOutput()
	t.Logf("csm examine %s\n%sCassandra logged %d errors", flags, out, len(n.Errors(mark)))
	if got := c.ProcessState.ExitCode(); got != exit {
		t.Errorf("got exit code %d (%v), want %d", got, err, exit)
	}

	text := strings.Join(strings.Fields(string(out)), " ")
	for _, want := range wanted {
		if part, absent := strings.CutPrefix(want, "!"); strings.Contains(text, part) == absent {
			t.Errorf("got the output above, want %q", want)
		}
	}
}

func TestAStockNodeIsNotSafe(t *testing.T) {
	tier.Full(t)

	eachRelease(t, func(t *testing.T, r ring.Release) {
		n := startNode(t, r, ring.Options{Plaintext: true}, handmade.New(t))
		expect(t, n, "--fail-on critical", 10, "anyone who can reach it", "1 node with Cassandra "+r.Version, "!warning",
			"port 9042 opened a session without asking", "port 9042 has no TLS", "port 7000 has no TLS", "it can stop the node")

		must(t, n.Stall())
		expect(t, n, "--probe-timeout 1s", 5, "port 9042 is open, but silent")
	})
}

func TestANodeWithTLSShowsMoreWithEachCredential(t *testing.T) {
	eachRelease(t, func(t *testing.T, r ring.Release) {
		ca := handmade.New(t)
		n := startNode(t, r, ring.Options{Passwords: true}, ca)

		key, leaf := ca.Leaf("auditor")
		keyPEM, err := certificate.EncodeKeyPEM(key)
		must(t, err)
		for name, content := range map[string][]byte{
			"ca.pem": certificate.EncodePEM(ca.Root()), "me.pem": append(certificate.EncodePEM(leaf), keyPEM...), "wrong": []byte("wrong"),
			"cqlshrc": []byte("[authentication]\nusername = cassandra\npassword = cassandra\n[ssl]\ncertfile = ca.pem\nusercert = me.pem\n"),
		} {
			must(t, os.WriteFile(filepath.Join(n.Dir, name), content, 0o600))
		}

		expect(t, n, "--fail-on critical", 8, "add a client certificate", "internode: TLS 1.", "asks for a password without TLS",
			"!ended early", "!plaintext", "!without client certificates", "!optional client certificates")
		expect(t, n, "--cqlshrc cqlshrc --password-file wrong", 0, "the login as cassandra failed", "CQL: TLS 1.", "!critical")
		expect(t, n, "--cert me.pem --try-default-password", 0, "critical The role cassandra still has the default password")

		settings := []string{"audit_logging_options.enabled is false", "!does not show", "!every role do everything"}
		if r.Version < "4" {
			settings = []string{"Cassandra before 4.0 does not show its settings", "version before 4.0"}
		}
		expect(t, n, "--cqlshrc cqlshrc --fail-on critical", 10, append(settings, "Cassandra "+r.Version, "!warning", "!system_auth", "!trust")...)
	})
}
