//go:build linux

// Package signers_test lets real CAs sign for the CQL ports of a real ring.
package signers_test

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/controller/apps/database/ringtls"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const patience = 5 * time.Minute

type system struct {
	*plainring.System
	t   *testing.T
	ctx context.Context
	// client is an application's certificate from CSM, and trusts the root of every CA that the test has announced.
	client *tls.Config
}

func start(t *testing.T, nodes int, config string) *system {
	began := time.Now()
	started, err := plainring.Start(t.Context(), plainring.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Cache: "../../../build/cassandra",
		Nodes: nodes, Controllers: 1, Env: true, Say: func(text string) { t.Logf("%4.0f s %s", time.Since(began).Seconds(), text) }})
	must(t, err)
	t.Cleanup(func() {
		started.Close()
		for _, a := range started.Agents {
			if t.Failed() {
				t.Logf("agent of %s:\n%s", a.Node.Name, a.Process.Tail(20))
			}
		}
	})

	s := &system{System: started, t: t, ctx: t.Context()}
	must(t, s.Plane.Controllers[0].Configure(config))
	s.restartController()
	return s
}

func (s *system) restartController() {
	s.Plane.Controllers[0].Kill()
	must(s.t, s.Plane.Controllers[0].Start())
	must(s.t, s.Plane.Ready(s.ctx))
}

// prints runs csm, and requires an exit code and some texts in its output.
func (s *system) prints(code int, command string, want ...string) string {
	s.t.Helper()
	c := s.Command(s.ctx, strings.Fields(command)...)
	out, _ := c.CombinedOutput()
	s.t.Logf("$ csm %s\n%s", command, out)

	if got := c.ProcessState.ExitCode(); got != code {
		s.t.Fatalf("got the exit code %d, want %d", got, code)
	}
	for _, text := range want {
		if !strings.Contains(string(out), text) {
			s.t.Fatalf("got no %q in the output", text)
		}
	}
	return string(out)
}

// await repeats a command until its output has a text count times.
func (s *system) await(command, text string, count int) {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		out, _ := s.Command(s.ctx, strings.Fields(command)...).CombinedOutput()
		if got := strings.Count(string(out), text); got < count {
			time.Sleep(time.Second)
			return fmt.Errorf("csm %s: got %q %d times, want %d:\n%s", command, text, got, count, out)
		}
		return nil
	}))
}

func (s *system) driver() *gocql.ClusterConfig {
	c := s.Driver(s.client)
	c.SslOpts.EnableHostVerification = !s.client.InsecureSkipVerify
	return c
}

func (s *system) trust(file string) {
	pem, err := os.ReadFile(file)
	must(s.t, err)
	s.client.RootCAs.AppendCertsFromPEM(pem)
}

func (s *system) probeCQL(node int, with *tls.Certificate) probe.Result {
	return probe.Probe(s.ctx, probe.Request{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: s.Ring.Hosts()[node], Port: ring.NativePort,
		Certificate: with, Timeout: time.Minute})
}

func (s *system) served(node int) probe.Result {
	s.t.Helper()
	r := s.probeCQL(node, &s.client.Certificates[0])
	if len(r.Chain) == 0 {
		s.t.Fatalf("node %d serves nothing: %s", node+1, r.Detail)
	}
	return r
}

func (s *system) wantIssuer(node int, want string) {
	s.t.Helper()
	if got := s.served(node).Chain[0].Issuer.String(); !strings.Contains(got, want) {
		s.t.Fatalf("node %d: got the issuer %s, want %s", node+1, got, want)
	}
}

// awaitServing waits until a neighbour has proved that each node serves a certificate of the chosen CA.
func (s *system) awaitServing(issuer string) {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		var x struct{ Serving int }
		if err := s.Plane.API.Do(s.ctx, http.MethodGet, "/v1/tenants/default/clusters/shop/cqlAuthority", nil, &x); err != nil || x.Serving < s.Nodes {
			return errors.Join(err, fmt.Errorf("got %d serving nodes, want %d", x.Serving, s.Nodes))
		}
		return nil
	}))
	for node := range s.Nodes {
		s.wantIssuer(node, issuer)
	}
}

func (s *system) pythonQueries(root string) {
	s.t.Helper()
	own := s.client.Certificates[0]
	key, err := certificate.EncodeKeyPEM(own.PrivateKey.(crypto.Signer))
	must(s.t, err)
	client := write(s.t, s.Dir, "client.pem", string(key)+string(certificate.EncodeDER(own.Certificate...)))

	python := filepath.Join(thirdparty.Python(s.t, "cqlsh==6.2.2", "cassandra-driver==3.30.1"), "bin", "python")
	if out := thirdparty.Run(s.t, "testdata", python, append([]string{"query.py", root, client}, s.Ring.Hosts()...)...); !strings.Contains(out, "queried 3") {
		s.t.Fatalf("the Python driver: got %s, want three nodes", out)
	}
}

// resetBudgets lets the test reload more often than the six times an hour that an agent allows.
func (s *system) resetBudgets() {
	for _, a := range s.Agents {
		files, err := filepath.Glob(filepath.Join(a.State, "*", "*reloads.json"))
		must(s.t, err)
		for _, file := range files {
			must(s.t, os.Remove(file))
		}
	}
}

func TestACompanyKeepsItsCA(t *testing.T) {
	tier.Full(t)
	vault := startVault(t)
	lego, pebbleRoot := startPebble(t)
	s := start(t, 3, vault.Config+fmt.Sprintf("signer: {commands: [{name: lego, path: %q}]}\n", lego))

	s.securesWith(vault)
	s.trust(pebbleRoot)
	desk := newOpensslCA(t, s.Dir)
	s.trust(filepath.Join(s.Dir, "desk-root.pem"))

	load, err := plainring.StartLoad(s.ctx, s.Driver(s.client))
	must(t, err)
	defer load.Stop()

	for _, step := range []struct {
		name string
		run  func()
	}{
		{"Vault signs", func() {
			s.awaitServing("Company Servers 1")
			s.pythonQueries(vault.RootFile)
			s.refusesTheCompany(vault)
		}},
		{"Vault fails and changes", func() { s.renewsThroughVault(vault) }},
		{"a person signs", func() { s.movesToAPerson(desk) }},
		{"lego signs", func() { s.movesToACME(pebbleRoot) }},
		{"back to CSM", func() {
			s.prints(0, "cluster set-cql-ca shop --own --reason test --yes")
			s.awaitServing("Cassandra Security Manager")
		}},
	} {
		t.Log("==", step.name)
		s.resetBudgets()
		step.run()
		must(t, load.MoveTo(s.driver()))
	}

	r := load.Stop()
	if t.Logf("queries: %d", r.Sent); r.Sent == 0 || r.Failed > 0 {
		t.Errorf("got %d failed queries of %d, want none: %v", r.Failed, r.Sent, r.Errors)
	}
}

// securesWith names Vault for the plaintext ring, and then secures it.
func (s *system) securesWith(v companyVault) {
	pin := "ca set-signer corp --signer vault:pki/sign/cassandra --root " + v.RootFile
	s.prints(3, pin, "--allow-weak")
	s.prints(0, pin+" --allow-weak --reason test")
	s.prints(10, "ca test corp -c shop", "key_type=ec key_bits=384", "allowed_domains=shop.example allow_subdomains=true")

	v.Write("pki/roles/cassandra", map[string]any{"key_type": "ec", "key_bits": 384, "allowed_domains": "shop.example", "allow_subdomains": true,
		"client_flag": false, "ttl": "24h"})
	s.prints(0, "ca test corp -c shop", "passes every check")

	s.prints(0, "cluster set-cql-ca shop --ca corp --reason test --yes", "--add nodes-only")
	s.prints(0, "cluster secure shop --yes --quiet-period 0s --skip replication,superuser,logins,audit", "every node refused the CA of applications")

	var err error
	s.client, err = s.ClientTLS(s.ctx)
	must(s.t, err)
	s.trust(v.RootFile)
}

// refusesTheCompany offers both ports another certificate under the company's root, with all usages and a node's names.
func (s *system) refusesTheCompany(v companyVault) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(s.t, err)
	csr, err := certificate.NewRequest(key, certificate.OfCertificate(s.served(0).Chain[0]))
	must(s.t, err)
	signed := v.Write("pki/sign-verbatim", map[string]any{"csr": string(certificate.EncodeRequest(csr)), "ttl": "1h", "format": "pem_bundle",
		"ext_key_usage": "ServerAuth,ClientAuth"})
	chain, err := certificate.ReadCertificates([]byte(signed.Data["certificate"].(string)))
	must(s.t, err)

	other := &tls.Certificate{PrivateKey: key, Certificate: certificate.Raw(chain)}
	if got := s.Answering(s.ctx, other, agentv1.Verdict_VERDICT_REFUSED); got != s.Nodes {
		s.t.Errorf("got %d internode ports that refuse it, want %d", got, s.Nodes)
	}
	for node := range s.Nodes {
		if got := s.probeCQL(node, other).Verdict; got != agentv1.Verdict_VERDICT_REFUSED {
			s.t.Errorf("the CQL port of node %d: got %s, want a refusal", node+1, got)
		}
	}
	s.prints(0, "protection prove shop", "nodes-only")
}

func (s *system) renewsThroughVault(v companyVault) {
	before := s.served(0).Served
	v.Kill()
	s.prints(0, "node renew shop/n1 --reason test")
	s.await("doctor", "failed to reach Vault", 1)
	s.restartController()
	if s.served(0).Served != before {
		s.t.Fatal("got another certificate while Vault was down, want the same")
	}

	v.Restart()
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		if time.Sleep(time.Second); s.served(0).Served == before {
			return fmt.Errorf("n1 still serves %x", before)
		}
		return nil
	}))

	v.newIntermediate("Company Servers 2")
	s.prints(0, "node renew shop/n2 --reason test --wait")
	s.wantIssuer(1, "Company Servers 2")
	s.pythonQueries(v.RootFile)

	revoked := s.served(2)
	s.prints(0, "certificate revoke "+certificate.Hex(revoked.Served)+" --why superseded --reason test --yes")
	s.await("audit search --action order.revoke -o json", `"forwarded"`, 1)
	serial := strings.ReplaceAll(fmt.Sprintf("% x", revoked.Chain[0].SerialNumber.Bytes()), " ", "-")
	atVault, err := v.Root().Logical().Read("pki/cert/" + serial)
	must(s.t, err)
	if fmt.Sprint(atVault.Data["revocation_time"]) == "0" {
		s.t.Error("got a valid certificate in Vault, want a revoked one")
	}
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		if time.Sleep(time.Second); s.served(2).Served == revoked.Served {
			return fmt.Errorf("n3 still serves the revoked certificate")
		}
		return nil
	}))
	s.awaitServing("Company Servers")

	// One trial, three first certificates, one for the ports to refuse, and three renewals: no order was sent twice.
	signed, err := v.Root().Logical().List("pki/certs")
	must(s.t, err)
	if got := len(signed.Data["keys"].([]any)); got != 8 {
		s.t.Errorf("got %d certificates in Vault, want 8", got)
	}
}

func TestCSMsRootRotatesWhileTheCompanysCAIsDown(t *testing.T) {
	tier.Full(t)
	vault := startVault(t)
	s := start(t, 1, vault.Config)
	s.securesWith(vault)
	s.awaitServing("Company Servers 1")
	vault.Kill()

	before := s.served(0).Served
	s.prints(0, "ca create next --region eu")
	s.prints(0, "certificate revoke "+certificate.Hex(certificate.Fingerprint(s.client.Certificates[0].Leaf.Raw))+" --why superseded --reason test --yes")

	var plan struct{ Hash string }
	out, err := s.CSM(s.ctx, "rotation", "plan", "--to", "next", "--emergency", "-o", "json")
	must(s.t, err)
	must(s.t, json.Unmarshal([]byte(out), &plan))
	s.prints(0, "rotation start --to next --emergency --reason test --wait --timeout 8m --plan "+plan.Hash)

	next, err := s.ClientTLSFrom(s.ctx, "next")
	must(s.t, err)
	s.client = &tls.Config{RootCAs: s.client.RootCAs, Certificates: next.Certificates}
	if r := s.served(0); r.Served != before || !r.Accepted {
		s.t.Errorf("got %x and %s, want the same certificate, and the client accepted", r.Served, r.Verdict)
	}
}

func (s *system) movesToAPerson(ca opensslCA) {
	s.prints(0, "ca set-signer desk --signer person --root desk-root.pem")
	s.prints(0, "cluster set-cql-ca shop --ca desk --reason test --yes")
	s.await("ca orders desk -o json", `"open"`, 3)
	s.await("doctor -o json", `"order:answer"`, 1)
	must(s.t, s.Agents[0].Restart(s.ctx))
	s.prints(0, "ca orders desk --out-dir requests", "written to requests: 3")

	ca.sign("requests/shop_n1.csr", "wrong.pem", "-extfile client.ext")
	s.prints(3, "ca answer desk wrong.pem desk.pem", "lacks the names", "not for servers")

	const right = "-extfile server.ext -copy_extensions copy"
	ca.sign("requests/shop_n3.csr", "n3.pem", right)
	ca.run("crl2pkcs7 -nocrl -certfile desk.pem -certfile n3.pem -outform DER -out n3.p7b")
	s.prints(0, "ca answer desk n3.p7b", "shop/n3: accepted")
	s.await("ca orders desk -o json", `"installed"`, 1)
	s.wantIssuer(0, "Company Servers")

	ca.sign("requests/shop_n1.csr", "requests/one.cer", right+" -outform DER")
	ca.sign("requests/shop_n2.csr", "requests/two.pem", right)
	s.prints(0, "ca answer desk requests", "shop/n1: accepted", "shop/n2: accepted")
	s.awaitServing("Desk-Servers")
	s.pythonQueries(filepath.Join(s.Dir, "desk-root.pem"))
}

func (s *system) movesToACME(root string) {
	s.prints(0, "ca set-signer acme --signer command:lego --dns-only --allow-weak --reason test --root "+root)
	if out := s.prints(0, "ca test acme -c shop", "passes every check"); strings.Contains(out, "not revoked") {
		s.t.Error("got a trial certificate that is not revoked, want lego to revoke it")
	}

	s.verifyChainsOnly()
	s.prints(0, "cluster set-cql-ca shop --ca acme --reason test --yes")
	s.awaitServing("Pebble")

	before := s.served(0).Served
	s.prints(0, "node renew shop/n1 --reason test --wait")
	if s.served(0).Served == before {
		s.t.Error("got the same certificate after the renewal, want another")
	}
}

// verifyChainsOnly is for certificates without addresses, because the driver dials the nodes by address.
func (s *system) verifyChainsOnly() {
	roots := s.client.RootCAs
	s.client = &tls.Config{Certificates: s.client.Certificates, InsecureSkipVerify: true, VerifyConnection: func(c tls.ConnectionState) error {
		return ringtls.Verify(c.PeerCertificates, roots, time.Now(), c.PeerCertificates[0].DNSNames...)
	}}
}
