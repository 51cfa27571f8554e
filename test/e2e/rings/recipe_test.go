//go:build linux && components

package rings_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/cassandra/workload"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// recipe makes stores as DataStax's page "Preparing SSL certificates for production" (Apache Cassandra 3.x) tells it, and leaves
// the rest to the defaults of keytool and openssl. That gives a root of X.509 v1, leaves without the names of their hosts, the
// root in each keystore too, and PKCS#12 in files named .jks.
type recipe struct {
	e            *deployment
	dir, keytool string
	root         *x509.Certificate
}

const recipeConf = `[req]
distinguished_name = name
prompt = no
default_bits = 2048
[name]
O = YourCompany
OU = TestCluster
CN = rootCa
`

func (e *deployment) recipe() *recipe {
	e.t.Helper()
	tools, err := ring.Setup(e.t.Context(), false, func(string) {})
	e.must(err)
	r := &recipe{e: e, dir: filepath.Join(e.dir, "recipe"), keytool: filepath.Join(filepath.Dir(tools.Java), "keytool")}
	e.must(os.MkdirAll(r.dir, 0o700))
	e.must(os.WriteFile(filepath.Join(r.dir, "rootCa.conf"), []byte(recipeConf), 0o600))
	r.run("openssl", "req", "-config", "rootCa.conf", "-new", "-x509", "-nodes", "-keyout", "rootCa.key", "-out",
		"rootCa.crt", "-days", "365")
	r.root = r.read("rootCa.crt")[0]
	return r
}

func (r *recipe) run(program string, args ...string) {
	r.e.t.Helper()
	c := exec.CommandContext(r.e.t.Context(), program, args...)
	c.Dir = r.dir
	if out, err := c.CombinedOutput(); err != nil {
		r.e.must(fmt.Errorf("%s %s: %w: %s", filepath.Base(program), strings.Join(args, " "), err, out))
	}
}

func (r *recipe) read(name string) []*x509.Certificate {
	r.e.t.Helper()
	data, err := os.ReadFile(filepath.Join(r.dir, name))
	r.e.must(err)
	all, err := certificate.DecodePEM(data)
	r.e.must(err)
	return all
}

// equip makes the two stores of a node.
func (r *recipe) equip(n *ring.Node) {
	r.e.t.Helper()
	key := []string{"-keystore", n.Keystore, "-storepass", n.Password, "-alias", n.Name}
	r.run(r.keytool, append([]string{"-genkeypair", "-keyalg", "RSA", "-validity", "365", "-dname",
		"CN=" + n.Name + ", OU=TestCluster, O=YourCompany, C=US"}, key...)...)
	r.run(r.keytool, append([]string{"-certreq", "-file", n.Name + ".csr"}, key...)...)
	r.sign(n.Name)
	for _, store := range []string{n.Keystore, n.Truststore} {
		r.run(r.keytool, "-importcert", "-noprompt", "-keystore", store, "-storepass", n.Password, "-alias", "rootCa",
			"-file", "rootCa.crt")
	}
	r.run(r.keytool, append([]string{"-importcert", "-noprompt", "-file", n.Name + ".crt"}, key...)...)
}

func (r *recipe) sign(name string) {
	r.e.t.Helper()
	r.run("openssl", "x509", "-req", "-CA", "rootCa.crt", "-CAkey", "rootCa.key", "-in", name+".csr", "-out", name+".crt",
		"-days", "365", "-CAcreateserial")
}

// client is what an application has. It checks the chain of a node and no host name, because these certificates have none.
func (r *recipe) client(roots ...*x509.Certificate) *tls.Config {
	r.e.t.Helper()
	r.run("openssl", "req", "-new", "-newkey", "rsa:2048", "-nodes", "-subj", "/O=YourCompany/CN=client", "-keyout",
		"client.key", "-out", "client.csr")
	r.sign("client")
	own, err := tls.LoadX509KeyPair(filepath.Join(r.dir, "client.crt"), filepath.Join(r.dir, "client.key"))
	r.e.must(err)
	trusted := pool(append(roots, r.root)...)
	return &tls.Config{Certificates: []tls.Certificate{own}, InsecureSkipVerify: true, VerifyConnection: func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 {
			return errors.New("the node showed no certificate")
		}
		_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: trusted, Intermediates: pool(s.PeerCertificates[1:]...)})
		return err
	}}
}

// withoutNames configures a node as the recipe's certificates need it: they do not name their hosts.
func (e *deployment) withoutNames(n *ring.Node) {
	e.t.Helper()
	conf, err := os.ReadFile(n.Config)
	e.must(err)
	const verify = "require_endpoint_verification: true"
	if !bytes.Contains(conf, []byte(verify)) {
		e.t.Fatalf("%s does not say %q", n.Config, verify)
	}
	e.must(os.WriteFile(n.Config, bytes.ReplaceAll(conf, []byte(verify), []byte("require_endpoint_verification: false")), 0o600))
}

// TestARingOfTheKnownRecipeIsAdoptedAndRenewedUnderLoad is the way of most rings to CSM, from the first look to a renewal.
func TestARingOfTheKnownRecipeIsAdoptedAndRenewedUnderLoad(t *testing.T) {
	tier.Full(t)

	for _, size := range []int{1, 2, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) { adoptAndRenew(t, size) })
	}
}

func adoptAndRenew(t *testing.T, size int) {
	e := layRing(t, size, controllers.Options{}, "JKS")
	r := e.recipe()
	for _, n := range e.r.Nodes {
		e.withoutNames(n)
		r.equip(n)
	}
	e.must(e.r.Start(t.Context()))
	client := r.client(e.root("root"))
	load, err := workload.Start(t.Context(), workload.Options{Hosts: e.r.Hosts(), TLS: func() *tls.Config { return client }})
	e.must(err)
	t.Cleanup(load.Stop)

	e.observed()
	for _, n := range e.r.Nodes {
		e.must(e.agents[n.Name].Write(e.p.Fleet("prod"), "manage"))
		e.must(e.agents[n.Name].Restart(t.Context()))
	}
	e.costsNothing(load, "adopted", func() { e.adopted(load) })
	e.costsNothing(load, "renewed", e.renewed)
}

// observed lets agents look that may change nothing.
func (e *deployment) observed() {
	e.t.Helper()
	before := map[string][]byte{}
	for _, n := range e.r.Nodes {
		before[n.Name] = e.keystore(n)
		e.enrolAs("observe", n)
	}
	for _, n := range e.r.Nodes {
		e.until(n.Name, "seen as another CA's", func(v registry.Node) bool {
			return len(v.Stores) == 1 && v.Stores[0].State == "foreign" && v.Instance.HostID != ""
		})
		if !bytes.Equal(e.keystore(n), before[n.Name]) {
			e.t.Errorf("the keystore of %s changed while its agent observed", n.Name)
		}
	}
}

// adopted spreads trust first and then takes the leaves over.
func (e *deployment) adopted(load *workload.Load) {
	e.t.Helper()
	e.planned("cluster", "onboard", "prod", "--reason", "trust first")
	for _, n := range e.r.Nodes {
		e.until(n.Name, "trusting both", func(v registry.Node) bool {
			return v.Stores[0].State == "foreign" && v.Stores[0].Installed > 0 && v.Stores[0].Proven == v.Stores[0].Leaf
		})
	}
	e.takeOver("0s")
	e.follow(load, phases.Reissued)
	if len(e.r.Nodes) == 1 { // no canary has made the clients reconnect, and the retire waits for that
		e.must(load.Reconnect())
		e.must(controllers.Eventually(e.t.Context(), patience, func() error {
			if plan := e.csm("rotation", "retire", "--dry-run", "-o", "json"); strings.Contains(plan, `"seen-`) {
				return fmt.Errorf("a client has not reconnected: %s", plan)
			}
			return nil
		}))
	}
	e.planned("rotation", "retire", "--except", "links", "--reason", "nothing is withdrawn", "--wait", "--timeout", "4m")
	for _, n := range e.r.Nodes {
		e.until(n.Name, "proved", proved)
	}
}

func (e *deployment) renewed() {
	e.t.Helper()
	hash := planHash.FindStringSubmatch(e.csm("rollout", "plan", "--bake", "0s"))
	if hash == nil {
		e.t.Fatal("the plan has no hash")
	}
	e.csm("rollout", "start", "--bake", "0s", "--reason", "a test", "--plan", hash[1], "--wait", "--timeout", "4m")
}

// costsNothing does something and fails if a query did meanwhile.
func (e *deployment) costsNothing(load *workload.Load, what string, do func()) {
	e.t.Helper()
	mark, began := load.Mark(), time.Now()
	do()
	r := load.Since(mark)
	e.t.Logf("%s in %s under %d queries and %d new connections: %d failed, p99 %s", what, time.Since(began).Round(time.Second),
		r.Queries, r.Connections, r.Failed, r.P99)
	if r.Failed > 0 || r.Wrong > 0 || r.Queries < 200 {
		e.t.Errorf("%s: %d queries, %d failed, %d wrong: %v", what, r.Queries, r.Failed, r.Wrong, r.Errors)
	}
}
