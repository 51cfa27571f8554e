//go:build linux && components

package released_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// TestAnAgentIsReplacedOnItsFolder upgrades a host: the csm-agent of the release has joined today's controllers and
// written its stores, then today's starts with the same configuration and state folder.
func TestAnAgentIsReplacedOnItsFolder(t *testing.T) {
	t.Parallel()

	hosts, err := process.Claim(240, 1, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hosts.Release)
	dir := t.TempDir()
	p, err := controllers.Start(t.Context(),
		controllers.Options{Dir: dir, Bin: today(t), Host: hosts.Host, Regions: []string{"eu-west"}, Root: "lab"})
	if p != nil {
		t.Cleanup(p.Stop)
	}
	if err != nil {
		t.Fatal(err)
	}
	n := stopped(t, filepath.Join(dir, "n1"), hosts.Host(2))
	was := controllers.NewAgent(filepath.Join(dir, "agent"), old(t), n)
	if err := was.Write(p.Fleet("real"), "manage"); err != nil {
		t.Fatal(err)
	}
	invite(t, p, was)
	before := runs(t, p, was, installed)
	was.Process.Kill()
	var r struct{ Generation uint64 }
	if err := p.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/clusters/real/nodes/n1:renew",
		map[string]string{"reason": "today"}, &r); err != nil {
		t.Fatal(err)
	}
	is := controllers.NewAgent(was.Dir, today(t), n)
	after := runs(t, p, is, func(n released.Node) bool { return installed(n) && n.Store[0].Installed >= r.Generation })
	if after.Incarnation != before.Incarnation || after.Store[0].LeafSha256 == before.Store[0].LeafSha256 {
		t.Errorf("it did not go on as the same node: %+v, then %+v", before, after)
	}
}

// stopped is a node whose Cassandra does not run: its stores are installed for its next start.
func stopped(t *testing.T, dir string, ip netip.Addr) *ring.Node {
	t.Helper()
	n := &ring.Node{Name: "n1", Dir: dir, Address: ip, Config: filepath.Join(dir, "cassandra.yaml"),
		Stores: filepath.Join(dir, "tls"), Nodetool: "/bin/false"}
	n.Keystore, n.Truststore = filepath.Join(n.Stores, "keystore.p12"), filepath.Join(n.Stores, "truststore.p12")
	if err := os.MkdirAll(n.Stores, 0o700); err != nil {
		t.Fatal(err)
	}
	stores := fmt.Sprintf("require_client_auth: true, store_type: PKCS12, keystore: %s, keystore_password: changeit-1, truststore: %s, truststore_password: changeit-1",
		n.Keystore, n.Truststore)
	if err := os.WriteFile(n.Config,
		fmt.Appendf(nil, "cluster_name: ring\nlisten_address: %[1]s\nrpc_address: %[1]s\nserver_encryption_options: {internode_encryption: all, %[2]s}\n"+
			"client_encryption_options: {enabled: true, %[2]s}\n", ip, stores), 0o600); err != nil {
		t.Fatal(err)
	}
	return n
}

// invite makes the cluster and the agent's join token.
func invite(t *testing.T, p *controllers.Plane, a *controllers.Agent) {
	t.Helper()
	if err := p.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/clusters",
		map[string]any{"id": "real", "authority": "root", "cassandraName": "ring"}, nil); err != nil {
		t.Fatal(err)
	}
	var token struct{ Token string }
	if err := p.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/clusters/real/joinTokens",
		map[string]any{"node": "n1", "ips": []string{a.Node.Address.String(), "127.0.0.1"}}, &token); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(a.Token, []byte(token.Token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// runs starts an agent and waits until its node is as wanted.
func runs(t *testing.T, p *controllers.Plane, a *controllers.Agent, ok func(released.Node) bool) (n released.Node) {
	t.Helper()
	if err := a.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Process.Kill)
	if err := controllers.Eventually(t.Context(), patience, func() error {
		n = released.Node{}
		err := p.API.Do(t.Context(), http.MethodGet, "/v1/tenants/default/clusters/real/nodes/n1", nil, &n)
		if err == nil && !ok(n) {
			err = fmt.Errorf("%+v\n%s", n, process.Tail(a.Log(), 6))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return n
}
