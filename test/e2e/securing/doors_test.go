//go:build linux && components

package securing_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

const (
	accepted, refused = agentv1.Verdict_VERDICT_ACCEPTED, agentv1.Verdict_VERDICT_REFUSED
	withoutRoles      = "cluster secure shop --yes --quiet-period 0s --skip replication,superuser,logins,audit"
)

func (s system) prints(command, want string) string {
	s.t.Helper()
	out, err := s.CSM(s.ctx, strings.Fields(command)...)
	if s.t.Logf("$ csm %s\n%s", command, out); err != nil || !strings.Contains(out, want) {
		s.t.Fatalf("got %v, want %q in the output", err, want)
	}
	return out
}

func (s system) allAnswer(whose string, c *tls.Certificate, want agentv1.Verdict) {
	s.t.Helper()
	if got := s.Answering(s.ctx, c, want); got != s.Nodes {
		s.t.Errorf("the certificate of %s: got %s from %d internode ports, want %d", whose, want, got, s.Nodes)
	}
}

func (s system) certificateOf(store string) *tls.Certificate {
	inst, _, err := cassandra.Read(s.Ring.Nodes[0].Config)
	s.must(err)
	c, err := install.Certificate(inst.Store(store))
	s.must(err)
	return c
}

func TestDoorsCloseUnderLoadAndReopen(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 3, Env: true})
	s.prints(withoutRoles+",nodes-only,jmx,post-quantum", "Still open")
	client := s.clientTLS()
	load, err := plainring.StartLoad(s.ctx, s.Driver(client))
	s.must(err)
	defer load.Stop()

	s.prints(withoutRoles+",nodes-only --dry-run", "restarts: none")
	s.allAnswer("an application", &client.Certificates[0], accepted)
	s.prints(withoutRoles+" --add endpoints,jmx,post-quantum", "every node chose X25519MLKEM768")
	s.prints(withoutRoles, "every node refused a node's certificate from another address")
	s.allAnswer("the CQL port", s.certificateOf("node"), refused)
	s.replacePeerCA()

	s.must(s.Control(s.ctx, "rollback"))
	s.until(plainring.State("rolled-back"))
	s.allAnswer("an application", &client.Certificates[0], accepted)
	if r := load.Stop(); r.Sent == 0 || r.Failed > 0 {
		t.Errorf("got %d failed queries of %d, want none: %v", r.Failed, r.Sent, r.Errors)
	}
}

// replacePeerCA rotates the CA of the internode ports alone.
func (s system) replacePeerCA() {
	old, ofClients := s.certificateOf("peers"), s.certificateOf("node")

	var plan struct{ Hash string }
	s.must(json.Unmarshal([]byte(s.prints("rotation plan --internode -o json", "")), &plan))
	s.prints("rotation start --internode --bake 0s --reason test --wait --timeout 8m --plan "+plan.Hash, "")
	s.allAnswer("a node before the retire", old, accepted)

	s.must(json.Unmarshal([]byte(s.prints("rotation retire --reason test --wait --dry-run -o json", "")), &plan))
	s.prints("rotation retire --reason test --wait --timeout 8m --plan "+plan.Hash, "")
	s.allAnswer("a node under the previous peer CA", old, refused)
	s.allAnswer("a node", s.certificateOf("peers"), accepted)
	if got, want := s.certificateOf("node").Certificate[0], ofClients.Certificate[0]; !bytes.Equal(got, want) {
		s.t.Error("got another certificate on the CQL port, want the same")
	}
}

func TestOnlyNodesPassAfterARotation(t *testing.T) {
	for _, release := range ring.Examined[1:] { // 4.0, 4.1 and 5.0
		t.Run(release.Version, func(t *testing.T) {
			s := start(t, plainring.Options{Nodes: 2, Release: release, Env: true})
			s.prints(withoutRoles, "every node refused the CA of applications")
			s.prints("node renew shop/n1 --reason test --wait", "")
			if release.Version == ring.Version { // Maven's jars of 4.x lack the driver that sstableloader needs
				s.loadsSSTables()
			}

			old := s.certificateOf("peers")
			s.allAnswer("a node", old, accepted)
			s.rotate()
			s.allAnswer("a node before the rotation", old, refused)
			s.allAnswer("the CQL port", s.certificateOf("node"), refused)
			s.allAnswer("a node", s.certificateOf("peers"), accepted)
			s.must(s.Ring.WaitUp(s.ctx))
			s.prints("protection prove shop", "nodes-only")
		})
	}
}

func (s system) loadsSSTables() {
	client := s.clientTLS()
	s.must(plainring.Exec(s.Driver(client), strings.Replace(createShop, ": 1", ": 2", 1), `CREATE TABLE shop.counts (id int PRIMARY KEY)`,
		`INSERT INTO shop.counts (id) VALUES (1)`))

	s.prints("cluster loader-credential shop --ip 127.0.0.1 --out-dir loader --reason test", "Valid until")
	if err := s.RunLoader(s.ctx, client, "none", "loader/sstableloader.yaml"); err != nil {
		s.t.Errorf("with the credential: %v", err)
	}

	// Medusa runs sstableloader on a node, with its cassandra.yaml, and takes the port from ssl_storage_port.
	yaml, err := os.ReadFile(s.Ring.Nodes[0].Config)
	s.must(err)
	for port, works := range map[string]bool{"7001": false, "7000": true} {
		s.must(os.WriteFile(filepath.Join(s.Dir, "medusa.yaml"), append(yaml, "\nssl_storage_port: "+port+"\n"...), 0o600))
		if err := s.RunLoader(s.ctx, client, "none", "medusa.yaml", "--storage-port", port); (err == nil) != works {
			s.t.Errorf("with ssl_storage_port %s: got %v, want success: %t", port, err, works)
		}
	}
}

// revokeClients revokes the certificates that would hold the retirement of a CA.
func (s system) revokeClients(ca string) {
	var issued struct {
		Items []struct{ Name, Template, Issuer string }
	}
	s.must(s.Plane.API.Do(s.ctx, http.MethodGet, "/v1/tenants/default/certificates", nil, &issued))
	for _, c := range issued.Items {
		if c.Template == "application" && strings.Contains(c.Issuer, "/authorities/"+ca+"/") || c.Template == "sstableloader" {
			s.prints("certificate revoke --yes --why superseded "+c.Name, "")
		}
	}
}

// rotate uses an emergency, which retires the old root without waiting for clients.
func (s system) rotate() {
	s.prints("ca create next --region eu", "")
	s.revokeClients("root")

	var plan struct{ Hash string }
	s.must(json.Unmarshal([]byte(s.prints("rotation plan --to next --emergency -o json", "")), &plan))
	s.prints("rotation start --to next --emergency --reason test --wait --timeout 8m --plan "+plan.Hash, "")
}
