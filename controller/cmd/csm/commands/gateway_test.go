//go:build components

package commands_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// servingNode joins a running node with TLS on its CQL port, whose certificate is from before any gateway.
func (u user) servingNode(cluster, node, datacenter string) *resttest.Agent {
	a := u.w.Join(cluster, node)
	a.Store.Ports = append(a.Store.Ports, &agentv1.Port{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: "10.0.0.1", Port: 9042})
	a.Install()
	a.Instance.Running, a.Instance.Datacenter, a.Instance.HostId = true, datacenter, "11111111-1111-1111-1111-111111111111"
	a.Instance.Ring = &agentv1.RingView{Members: []*agentv1.RingMember{{HostId: bytes.Repeat([]byte{0x11}, 16), Address: []byte{10, 0, 0, 1}}}}
	a.Report()
	return a
}

func TestAGatewayShowsWhatItsRingLacks(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	prod := u.w.Cluster("prod")
	u.wantText(u.ok(u.run("gateway", "create", "prod/main", "--host", "CQL.example.com")).out, "cql.example.com:29042", "noNodes")
	u.wantText(u.exits(3, u.run("cluster", "delete", "prod", "--reason", "test", "--dry-run")).err, "csm gateway delete")

	a := u.servingNode(prod, "n1", "dc1")
	u.wantText(u.ok(u.run("gateway", "get", "main", "-c", "prod")).out, "needsRollout", "10.0.0.1:9042", "csm rollout plan -c prod")
	u.wantText(u.ok(u.run("gateway", "list")).out, "prod/main", "dc1")
	u.wantText(u.ok(u.run("api", "GET", "/v1/"+prod+"/gateways/main/routes")).out, "10.0.0.1:9042")

	a.Store.Ports[1].Address = "192.0.2.1"
	a.Report()
	u.wantText(u.ok(u.run("gateway", "get", "prod/main")).out, "no route", "192.0.2.1")
	if routes := u.ok(u.run("api", "GET", "/v1/"+prod+"/gateways/main/routes")).out; bytes.Contains([]byte(routes), []byte(":9042")) {
		t.Errorf("an address that only the agent reports has a route: %s", routes)
	}

	u.prints(2, "gateway update prod/main --host= --yes")
	u.prints(2, "gateway update prod/main --cql-port 0 --yes", "at least 1")
	u.prints(0, "gateway update prod/main --cql-port 29142 --yes", "cql.example.com:29142", "cql.example.com:29080")
	u.ok(u.run("gateway", "delete", "prod/main", "--yes"))
	u.wantText(u.exits(4, u.run("gateway", "run", "prod/main", "--bind", "127.0.0.1")).err, "there is no gateway")
	u.wantText(u.ok(u.run("events")).out, "gateway.create", "gateway.delete")
}

func TestAGatewayThatCannotWorkIsRefused(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	prod := u.w.Cluster("prod")
	u.servingNode(prod, "n1", "dc1")
	create := func(name, host string, more ...string) result {
		return u.run(append([]string{"gateway", "create", name, "--host", host}, more...)...)
	}
	for _, host := range []string{"10.0.0.9", "::1", "*.example.com", "cql.example.com:29042", "https://cql.example.com", ""} {
		u.wantText(u.exits(2, create("prod/main", host)).err, "not a DNS name")
	}
	u.exits(4, create("test/main", "cql.example"))
	u.exits(2, create("prod/main", "cql.example", "--cql-port", "29080"))
	u.wantText(u.exits(2, create("prod/main", "cql.example", "--datacenter", "DC1")).err, "dc1")
	u.ok(create("prod/main", "cql.example", "--dry-run"))
	u.ok(create("prod/main", "cql.example"))
	u.wantText(create("prod/main", "other.example").err, "exists")
	u.wantText(create("prod/second", "cql.example").err, "uses one of these ports")

	policy := filepath.Join(t.TempDir(), "policy.yaml")
	if err := os.WriteFile(policy, []byte(nodesInExample), 0o600); err != nil {
		t.Fatal(err)
	}
	u.ok(u.run("certificate", "policy", "set", "nodes", "-f", policy, "--yes"))
	u.wantText(u.exits(3, create("prod/public", "cql.example.org")).err, "prod/n1 would get no certificate with the name cql.example.org")
}

const nodesInExample = `rules:
  - name: node-names
    when: node.name != ""
    require: names.dns.all(n, n.endsWith(".example"))
    message: DNS names must end in .example
`

func TestAGatewayServesUntilItIsStopped(t *testing.T) {
	t.Parallel()
	newUser(t).runsAGateway()
}

// runsAGateway starts a gateway, waits until it serves its certificate, and stops it.
func (u user) runsAGateway(flags ...string) {
	t := u.t
	u.servingNode(u.w.Cluster("prod"), "n1", "dc1")
	u.prints(0, "gateway create prod/main --host cql.example")
	metadata, cql := u.freeAddress(), u.freeAddress()
	run := u.words(strings.ReplaceAll("gateway run prod/main --metadata-port "+metadata+" --cql-port "+cql, "127.0.0.1:", ""))
	run = append(run, flags...)
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	done := make(chan result, 1)
	go func() { done <- u.runIn(ctx, append(run, "--bind", "127.0.0.1")...) }()
	var served *x509.Certificate
	client := &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		served = s.PeerCertificates[0]
		return nil
	}}
	for tick := time.Tick(50 * time.Millisecond); served == nil; {
		select {
		case r := <-done:
			t.Fatalf("the gateway has served no certificate: %+v", r)
		case <-tick:
		}
		if conn, err := tls.Dial("tcp", metadata, client); err == nil {
			conn.Close()
		}
	}
	u.must(served.VerifyHostname("cql.example"))
	stop()
	u.says(0, <-done, "listening", "nodes=1")
}
