//go:build linux && components

package signers_test

import (
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringtls"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestACompanyKeepsItsCA(t *testing.T) {
	tier.Full(t)
	vault := startVault(t)
	lego, pebbleRoot := startPebble(t)
	s := startWith(t, plainring.Options{Nodes: 3, Config: vault.Config + fmt.Sprintf("signer: {commands: [{name: lego, path: %q}]}\n", lego)})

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

	s.prints(0, "cluster set-cql-ca shop --ca corp --reason test --yes", "keystore of its own")
	s.prints(0, secureCommand, "every node refused the CA of applications")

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

func (s *system) movesToAPerson(ca opensslCA) {
	s.prints(0, "ca set-signer desk --signer person --root desk-root.pem --subject C=DE,O=Acme")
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
	if got := s.served(0).Chain[0].Subject.String(); !strings.HasSuffix(got, ",O=Acme,C=DE") {
		s.t.Errorf("got the subject %s, want the signer's", got)
	}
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
