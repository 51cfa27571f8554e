//go:build linux && components

package firstday

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/workload"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// machine is the computer of a new user: a home folder, the programs on the path, and Cassandra unpacked from a tarball.
type machine struct {
	t       *testing.T
	home    string
	env     []string
	ring    *ring.Ring
	keytool string
	// controller and agent are those of the last startTrial.
	controller, agent *terminal
}

// newMachine has TLS turned on in each cassandra.yaml, and no stores yet.
func newMachine(t *testing.T, nodes int) *machine {
	m := newStockMachine(t, nodes)
	for _, n := range m.ring.Nodes {
		m.configure(n)
	}
	return m
}

// newStockMachine has Apache's security options. Only addresses and memory differ from its file.
func newStockMachine(t *testing.T, nodes int) *machine {
	t.Helper()
	home, err := os.MkdirTemp("", "firstday") // t.TempDir is too long for the controller's socket
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(home) })
	m := &machine{t: t, home: home, env: []string{"HOME=" + home, "TERM=dumb", "PATH=" + programs.Dir(t) + ":" + os.Getenv("PATH")}}
	if os.Geteuid() == 0 { // root's agent would write to /etc/csm of the real machine
		m.env = append(m.env, "CSM_AGENT_CONFIG="+filepath.Join(home, "agent.yaml"))
	}
	dist, err := ring.Prepare(t.Context(), "../../../build/cassandra/"+ring.Version, false, func(s string) { t.Log(s) })
	must(t, err)
	m.keytool = filepath.Join(filepath.Dir(dist.Java), "keytool")
	hosts, err := process.Claim(140, nodes, ring.StoragePort, ring.NativePort)
	must(t, err)
	t.Cleanup(hosts.Release)
	o := ring.Options{Dir: home, Cluster: "Test Cluster", Formats: []string{"JKS"}, Plaintext: true}
	for i := range nodes {
		o.Addresses = append(o.Addresses, hosts.Host(i+1))
	}
	m.ring, err = ring.New(dist, o)
	must(t, err)
	t.Cleanup(m.ring.Kill)
	return m
}

// configure turns on TLS as a newcomer does: paths relative to the tarball's folder, and no other options.
func (m *machine) configure(n *ring.Node) {
	text, err := os.ReadFile(n.Config)
	must(m.t, err)
	rest, _, _ := strings.Cut(string(text), "server_encryption_options:")
	must(m.t, os.WriteFile(n.Config, []byte(rest+`server_encryption_options:
  internode_encryption: all
  keystore: conf/keystore.jks
  keystore_password: cassandra
  truststore: conf/truststore.jks
  truststore_password: cassandra
client_encryption_options:
  enabled: true
  keystore: conf/keystore.jks
  keystore_password: cassandra
`), 0o644))
	n.Keystore, n.Truststore = filepath.Join(n.Dir, "conf", "keystore.jks"), filepath.Join(n.Dir, "conf", "truststore.jks")
}

// makeStores returns each node a self-signed certificate with keytool's defaults, and returns the certificates.
func (m *machine) makeStores(commonName string) *x509.CertPool {
	keytool := func(args ...string) {
		args = append(args, "-storepass", "cassandra", "-noprompt", "-J-XX:TieredStopAtLevel=1")
		if out, err := exec.CommandContext(m.t.Context(), m.keytool, args...).CombinedOutput(); err != nil {
			m.t.Fatalf("keytool %v: %v: %s", args, err, out)
		}
	}
	trusted := x509.NewCertPool()
	for _, n := range m.ring.Nodes {
		pem := filepath.Join(m.home, n.Name+".pem")
		keytool("-genkeypair", "-keyalg", "RSA", "-keystore", n.Keystore, "-dname", "CN="+commonName)
		keytool("-exportcert", "-rfc", "-keystore", n.Keystore, "-file", pem)
		for _, peer := range m.ring.Nodes {
			keytool("-importcert", "-alias", n.Name, "-file", pem, "-keystore", peer.Truststore)
		}
		m.trust(trusted, pem)
	}
	return trusted
}

func (m *machine) trust(pool *x509.CertPool, file string) *x509.CertPool {
	text, err := os.ReadFile(file)
	must(m.t, err)
	if !pool.AppendCertsFromPEM(text) {
		m.t.Fatalf("%s has no certificate", file)
	}
	return pool
}

func (m *machine) startCassandra() {
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	must(m.t, m.ring.Start(ctx))
}

// open types a command into a new terminal, in the folder of the first Cassandra.
func (m *machine) open(command string) *terminal { return m.openAt(m.ring.Nodes[0], command) }

func (m *machine) openAt(n *ring.Node, command string) *terminal {
	m.t.Helper()
	return openTerminal(m.t, n.Dir, m.env, command)
}

// exportCA runs the command that a plan printed, and adds the CA to a pool.
func (m *machine) exportCA(command string, pool *x509.CertPool) *x509.CertPool {
	m.open(command).exits(0)
	words := strings.Fields(command)
	return m.trust(pool, filepath.Join(m.ring.Nodes[0].Dir, words[len(words)-1]))
}

// startLoad runs an application that verifies the nodes' chains. It checks no name, because keytool writes none.
func (m *machine) startLoad(trusted *x509.CertPool) *workload.Load {
	config := &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(cs tls.ConnectionState) error {
		issuers := x509.NewCertPool()
		for _, c := range cs.PeerCertificates[1:] {
			issuers.AddCert(c)
		}
		_, err := cs.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: trusted, Intermediates: issuers})
		return err
	}}
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	load, err := workload.Start(ctx, workload.Options{Hosts: m.ring.Hosts(), TLS: config.Clone, Workers: 2, Rate: 50})
	must(m.t, err)
	m.t.Cleanup(load.Stop)
	return load
}

func (m *machine) noQueryFailed(load *workload.Load) {
	m.t.Helper()
	r := load.Since(load.Begin())
	m.t.Logf("%d queries and %d connections in %s", r.Queries, r.Connections, r.Took)
	if r.Failed > 0 || r.Queries == 0 || r.Connections == 0 {
		m.t.Errorf("%d of %d queries and %d connections failed: %v", r.Failed, r.Queries, r.Connections, r.Errors)
	}
}

// served returns the SHA-256 of the certificate that both ports of a node serve, verified with these roots for this name.
func (m *machine) served(n *ring.Node, roots *x509.CertPool, name string) string {
	m.t.Helper()
	var sums []string
	for _, port := range []uint16{ring.StoragePort, ring.NativePort} {
		c, err := tls.Dial("tcp", netip.AddrPortFrom(n.Address, port).String(), &tls.Config{RootCAs: roots, ServerName: name})
		must(m.t, err)
		sums = append(sums, fmt.Sprintf("%x", sha256.Sum256(c.ConnectionState().PeerCertificates[0].Raw)))
		c.Close()
	}
	if sums[0] != sums[1] {
		m.t.Fatalf("the ports of %s serve different certificates: %v", n.Name, sums)
	}
	return sums[0]
}

// proved returns the SHA-256 of the certificate that the controller holds as proved.
func (m *machine) proved(n *ring.Node) string {
	m.t.Helper()
	var node struct {
		Stores []struct{ State, ProvenSha256 string }
	}
	c := exec.CommandContext(m.t.Context(), filepath.Join(programs.Dir(m.t), "csm"), "node", "get", n.Name, "-o", "json")
	c.Env = m.env
	out, err := c.Output()
	must(m.t, err)
	must(m.t, json.Unmarshal(out, &node))
	if len(node.Stores) == 0 || node.Stores[0].State != "proven" {
		m.t.Fatalf("%s is not proved: %s", n.Name, out)
	}
	return node.Stores[0].ProvenSha256
}
