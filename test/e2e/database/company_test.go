//go:build linux && components

package database_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// company is a cluster whose application trusts only an RSA-2048 root from OpenSSL.
type company struct {
	*rolering.System
	t *testing.T
}

func (c company) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c company) shell(script string) string {
	c.t.Helper()
	command := exec.CommandContext(c.t.Context(), "bash", "-ec", script)
	command.Dir, command.Env = c.Dir, append(os.Environ(), "HOME="+c.Dir, "CSM_CLUSTER=prod", "PATH="+c.Bin+":"+os.Getenv("PATH"))

	out, err := command.CombinedOutput()
	c.t.Logf("$ %s\n%s", script, out)
	c.must(err)
	return string(out)
}

// carryOut confirms the plan of one command with another, and waits for the end.
func (c company) carryOut(plan, start string) {
	c.t.Helper()
	var planned struct{ Hash, PlanHash string }
	c.must(controllers.Eventually(c.t.Context(), rolering.Patience, func() error {
		out, err := c.CSM(c.t.Context(), strings.Fields(plan+" -o json")...)
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(out), &planned)
	}))
	c.shell("csm " + start + " --reason test --wait --timeout 8m --plan " + planned.Hash + planned.PlanHash)
}

// expect connects to each node with a client certificate of the authority, and with one root.
func (c company) expect(authority, rootFile string, want bool) {
	c.t.Helper()
	c.shell("rm -f app.*; csm certificate issue -q --ca " + authority + " --server-key P-384 --subject app --out app.pem --key-out app.key")
	own, err := tls.LoadX509KeyPair(filepath.Join(c.Dir, "app.pem"), filepath.Join(c.Dir, "app.key"))
	c.must(err)

	roots := x509.NewCertPool()
	roots.AddCert(c.read(rootFile))
	for _, n := range c.Ring.Nodes {
		client := rolering.Client(n)
		client.SslOpts = &gocql.SslOptions{Config: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}}, EnableHostVerification: true}
		if err := plainring.Connects(client); (err == nil) != want {
			c.t.Fatalf("a client of %s that trusts %s: got %v, want success: %t", n.Name, rootFile, err, want)
		}
	}
}

func (c company) read(file string) *x509.Certificate {
	data, err := os.ReadFile(filepath.Join(c.Dir, file))
	c.must(err)
	certs, err := certificate.DecodePEM(data)
	c.must(err)
	return certs[0]
}

// expectSiblingRefused uses TLS 1.2, in which the handshake itself shows whether the server accepts the client.
func (c company) expectSiblingRefused() {
	c.t.Helper()
	c.shell("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=web -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE " +
		"-CA company.pem -CAkey company.key -keyout web.key -out web.pem 2>/dev/null")

	for _, n := range c.Ring.Nodes {
		connect := "openssl s_client -brief -tls1_2 -verify_return_error </dev/null -CAfile company.pem -connect " + n.Address.String()
		c.shell(connect + ":9042 -cert app.pem -cert_chain app.pem -key app.key")
		c.shell("! " + connect + ":9042 -cert web.pem -key web.key")
		c.shell("! " + connect + ":7000 -cert web.pem -key web.key")
	}
}

func startCompany(ctx context.Context, t *testing.T) company {
	c := company{t: t}
	dist, err := ring.Release{Version: ring.Version}.Prepare(ctx, "../../../build/cassandra", false, func(string) {})
	c.must(err)

	c.System, err = rolering.Start(ctx, rolering.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Distribution: dist,
		Datacenters: []string{"dc1", "dc1"}})
	t.Cleanup(c.Stop)
	c.must(err)
	c.must(c.Ring.WaitUp(ctx))
	c.must(c.Connect(ctx))
	return c
}

func TestClientsOfAnOrdinaryCompanyRootConnect(t *testing.T) {
	tier.Full(t)
	c := startCompany(t.Context(), t)
	c.shell("openssl req -x509 -newkey rsa:2048 -nodes -subj '/CN=Company Root' -days 3650 -keyout company.key -out company.pem 2>/dev/null")
	c.shell("csm ca create next --region eu; for ca in root next; do csm ca chain $ca --anchors > $ca.pem; done")
	c.expect("root", "company.pem", false)

	setup := manual.Read(t, "guides/company-ca.md").Section(t, "Cross-sign CSM's root").Blocks("sh")[0].Text
	c.shell(setup)
	c.carryOut("rollout plan --bake 0s", "rollout start --bake 0s")
	c.expect("root", "company.pem", true)
	c.expect("root", "root.pem", true)
	c.expectSiblingRefused()
	c.shell("csm status || true; csm status -o json | grep cross-certificate-weak")

	c.shell("csm rotation plan --to next 2>&1 | grep 'cross-signed root but not next'")
	c.shell(strings.ReplaceAll(setup, " root", " next"))
	c.carryOut("rotation plan --to next", "rotation start --to next --bake 0s --except seen --except unseen --except closing")
	c.expect("next", "company.pem", true)
	c.expect("next", "next.pem", true)

	c.shell("csm ca cross-remove root $(csm ca chain root --cross | openssl x509 -outform der | sha256sum | cut -c-12) --reason test")
	c.shell("csm rotation rollback --reason test --yes --wait --timeout 8m")
	c.expect("root", "company.pem", false)
	c.expect("root", "root.pem", true)
}
