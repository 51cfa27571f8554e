//go:build linux && components

package signers_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestClientsOfAnAdoptedRingSeeOnlyTheCompanysCA(t *testing.T) {
	tier.Full(t)
	ca := newDeskCA(t)
	s := startWith(t, plainring.Options{Nodes: 1, Equip: ca.equip})
	node := s.Ring.Nodes[0]
	s.client = ca.client()
	original := s.served(0).Served
	stopWatching := s.watchHandshakes()

	s.prints(0, "ca set-signer corp --signer person --root "+ca.path("root.pem"))
	s.prints(0, "cluster set-cql-ca shop --ca corp --reason test --yes")
	s.await("cluster adopt shop --dry-run", "cql-store-shared", 1)
	s.prints(3, "cluster adopt shop", "name the copies in client_encryption_options", "nothing was changed")

	t.Log("== the operator follows the remedy, but forgets the restart")
	splitStores(t, node)
	s.await("cluster adopt shop --dry-run", "must also trust the CA corp", 1)
	adopt := "cluster adopt shop --bake 0s --plan " + s.hashOf("cluster adopt shop --dry-run")
	s.await(adopt+" --timeout 15s", "in phase sign: n1: waits for a certificate from corp", 1)
	s.answerByHand(ca)

	s.await(adopt+" --timeout 30s", "halted", 1)
	if got := s.served(0).Served; got != original {
		t.Fatalf("got %x on the CQL port, want the original certificate", got)
	}

	t.Log("== the operator restarts Cassandra")
	must(t, s.Restart(s.ctx, node))
	s.prints(0, "rotation resume --reason test --yes")
	s.prints(0, adopt+" --timeout 5m", "shop is managed")
	s.awaitLeaf(ca.certificate("last.pem"))
	s.wantInternodeOfCSM()

	t.Log("== the adoption ends, and the internode port gets the peer CA")
	s.prints(0, secureCommand, "every node refused the CA of applications")
	s.awaitLeaf(ca.certificate("last.pem"))
	must(t, plainring.Connects(s.Driver(s.client)))

	stopWatching()
	ca.want("signed", 1)
}

// splitStores gives the CQL port copies of both stores, as the guide says.
func splitStores(t *testing.T, n *ring.Node) {
	before, client, _ := strings.Cut(string(read(t, n.Config)), "client_encryption_options")
	for _, file := range []string{n.Keystore, n.Truststore} {
		copied := filepath.Join(n.Stores, "cql-"+filepath.Base(file))
		must(t, os.WriteFile(copied, read(t, file), 0o600))
		client = strings.Replace(client, file, copied, 1)
	}
	must(t, os.WriteFile(n.Config, []byte(before+"client_encryption_options"+client), 0o640))
}

// watchHandshakes connects five times a second. stop fails the test if s.client has ever refused what the CQL port served.
func (s *system) watchHandshakes() (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	address := net.JoinHostPort(s.Ring.Hosts()[0], strconv.Itoa(ring.NativePort))
	dialer := tls.Dialer{Config: s.client, NetDialer: &net.Dialer{Timeout: 10 * time.Second}}

	var accepted int
	var refusal *tls.CertificateVerificationError
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			conn, err := dialer.DialContext(ctx, "tcp", address)
			if errors.As(err, &refusal) {
				return
			}
			if err == nil { // other errors come from the restarts
				accepted++
				_ = conn.Close()
			}
		}
	}()

	return func() {
		cancel()
		<-done
		s.t.Logf("handshakes: %d", accepted)
		if refusal != nil || accepted == 0 {
			s.t.Errorf("got %v after %d handshakes, want only certificates of the company", refusal, accepted)
		}
	}
}

func (s *system) wantInternodeOfCSM() {
	s.t.Helper()
	r := probe.Probe(s.ctx, probe.Request{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: s.Ring.Hosts()[0], Port: ring.StoragePort,
		Certificate: &s.client.Certificates[0], Timeout: time.Minute})
	if len(r.Chain) == 0 || r.Chain[0].Issuer.CommonName == deskRoot {
		s.t.Errorf("got no certificate of CSM on the internode port: %s", r.Detail)
	}
}
