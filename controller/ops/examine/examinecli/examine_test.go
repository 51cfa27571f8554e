//go:build linux

package examinecli

import (
	"bytes"
	"crypto/tls"
	"net"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/standin"
)

// login has all that a sound stand-in needs.
const login = "--user admin --password-file password --ca-file ca.pem "

type fixture struct {
	*standin.Cluster
	t *testing.T
	// jmx is a closed port.
	jmx int
	// host is examined first.
	host string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start runs three sound nodes after change, in a working directory with their credentials.
func start(t *testing.T, change func(*standin.Cluster)) *fixture {
	ca := handmade.New(t)
	c, err := standin.New(3, func() (tls.Certificate, error) {
		key, leaf := ca.Leaf("node", net.IPv4(127, 0, 0, 1))
		return tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}, nil
	})
	must(t, err)
	t.Cleanup(c.Close)
	change(c)
	c.Start()

	t.Chdir(t.TempDir())
	for name, content := range map[string][]byte{"ca.pem": certificate.EncodePEM(ca.Root()), "wrong": []byte("wrong"),
		"other.pem": certificate.EncodePEM(handmade.New(t).Root()), "password": []byte(standin.Password + "\r\n")} {
		must(t, os.WriteFile(name, content, 0o600))
	}

	closed, err := port.Free()
	must(t, err)
	return &fixture{c, t, closed, c.Nodes[0].Address()}
}

func sound(*standin.Cluster) {}

// expect examines the first node, and returns stdout. A wanted text that begins with ! must not appear. $2 stands for the second node.
func (f *fixture) expect(flags string, exit int, wanted ...string) string {
	f.t.Helper()
	var out, progress bytes.Buffer
	root := cli.Root(Command)
	g := term.Of(root)
	g.In, g.Out, g.Err = strings.NewReader(""), &out, &progress

	expand := strings.NewReplacer("$1", f.Nodes[0].Address(), "$2", f.Nodes[1].Address(), "$3", f.Nodes[2].Address(),
		"$closed", strconv.Itoa(f.jmx)).Replace
	if got := term.Run(f.t.Context(), root, strings.Fields(expand("examine "+f.host+" --jmx-port $closed --probe-timeout 30s "+flags))); got != exit {
		f.t.Errorf("%s: got exit code %d, want %d\n%s%s", flags, got, exit, &progress, &out)
	}

	text := strings.Join(strings.Fields(progress.String()+out.String()), " ")
	for _, want := range append(wanted, "!"+standin.Password, "!\x1b") {
		if part, absent := strings.CutPrefix(expand(want), "!"); strings.Contains(text, part) == absent {
			f.t.Errorf("%s: got\n%s%swant %q", flags, &progress, &out, want)
		}
	}
	return out.String()
}

func (f *fixture) expectLogins(want int) {
	f.t.Helper()
	if got := f.Nodes[0].Logins() + f.Nodes[1].Logins() + f.Nodes[2].Logins(); got != want {
		f.t.Errorf("got %d login attempts, want %d", got, want)
	}
}

func TestASoundClusterIsFoundFromOneNodeAndOnlyRead(t *testing.T) {
	f := start(t, sound)
	f.expect(login+"--fail-on low", 0, "contacting 127.0.0.1", "shop shows no problem", "Examined 3 nodes", "0 not met", "revocation:", "key files")
	f.expectLogins(3)

	for _, statement := range f.Nodes[0].Asked() {
		if !strings.HasPrefix(statement, "SELECT ") {
			t.Errorf("got the statement %q, want only SELECT", statement)
		}
	}
	f.expect(login+"$1,$2", 0, "Examined 3 nodes", "no problem")
}

func TestAnOpenClusterFitsOnAScreenWithCausesOnly(t *testing.T) {
	f := start(t, func(c *standin.Cluster) {
		c.Name, c.Replicas = "shop\x1b[2J", 1
		for _, n := range c.Nodes {
			n.TLS, n.Authenticator, n.Settings = nil, "", map[string]string{"audit_logging_options_enabled": "false"}
		}
	})

	out := f.expect("--fail-on critical", 10, "anyone who can reach it", "without a login (all 3 nodes)", "or: csm cluster secure",
		"1 for 3 nodes in dc1", "!every role do everything", "!peers without a certificate")
	if got := strings.Count(out, "\n"); got > 40 {
		t.Errorf("got %d lines, want at most 40", got)
	}
}

func TestTheOddNodeIsNamed(t *testing.T) {
	f := start(t, func(c *standin.Cluster) {
		c.Nodes[2].Settings["authorizer"], c.Nodes[1].TLS = "AllowAllAuthorizer", c.Nodes[0].TLS
	})
	f.expect(login+"--fail-on critical", 0, "is at risk", "do everything ($3)", "can read it ($1, $2)",
		"authorizer is AllowAllAuthorizer on $3, and CassandraAuthorizer on 2 nodes")
}

func TestADeadNodeGetsOneLineAndNoControlOfNodesIsMet(t *testing.T) {
	f := start(t, func(c *standin.Cluster) { c.Nodes[1].Down = true })
	f.expect(login+"--fail-on low", 8, "2 of 3 nodes", "warning $2: port", "the node is down", "too much is unknown", "benchmark: 2 met")
}

func TestPeersAreLeftAloneOnRequest(t *testing.T) {
	f := start(t, sound)
	f.expect(login+"--dry-run", 0, "Would contact $1 as admin")
	f.expectLogins(0)

	f.expect(login+"--no-peers --fail-on low", 0, "1 of 3 nodes", "leaves out $2, $3")
	f.expectLogins(1)
}

func TestPasswordsAreSentSparingly(t *testing.T) {
	for name, c := range map[string]struct {
		flags, want string
		logins      int
	}{
		"none given":      {"", "add a login with --user", 0},
		"wrong":           {login + "--password-file wrong", "the login as admin failed", 1},
		"default":         {"--try-default-password", "!default password", 1},
		"unknown CA":      {login + "--ca-file other.pem", "the password was not sent", 0},
		"no CA":           {login + "--ca-file system", "add --ca-file, or --insecure", 0},
		"allowed by flag": {login + "--ca-file other.pem --insecure", "leads to no trusted root", 3},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, sound)
			f.expect("$2 $3 --internode-port $closed "+c.flags, 0, c.want)
			f.expectLogins(c.logins)
		})
	}
}

func TestAPortOfAnotherServiceGetsOneLine(t *testing.T) {
	web := httptest.NewServer(nil)
	defer web.Close()
	start(t, sound).expect(login+web.Listener.Addr().String(), 0, "does not speak CQL", "3 of 4 nodes", "!plaintext")
}

func TestMistakesAreRefusedBeforeAnyConnection(t *testing.T) {
	f := start(t, sound)
	for flags, want := range map[string]string{"--fail-on severe": "critical", "--out r.doc": ".pdf", "127.0.0.0/24": "not a host",
		"127.0.0.1:99999": "not a host", "--user admin": "--password-file", "--password-file wrong": "--user", "--key wrong": "--cert",
		"9042 --dry-run": "10.0.0.1:9042", "127.1 --dry-run": "not a host",
		"--cert ca.pem": "unencrypted key", "--ca-file wrong": "PEM", "--cqlshrc password": "password:1",
		"--show ciphers": "certificates, cis"} {
		f.expect(flags, 2, want, "!contacting")
	}
}
