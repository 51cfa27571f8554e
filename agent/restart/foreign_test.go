//go:build unix

package restart_test

import (
	"crypto/x509"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// foreignNode has TLS off, and an agent that has installed nothing.
type foreignNode struct {
	*node
	store *cassandra.Store
	ca    *cassandratest.CA
}

// newForeignNode has a working pair of stores at the default paths. cassandra.yaml names them with their password.
func newForeignNode(t *testing.T, ca *cassandratest.CA) foreignNode {
	n := foreignNode{node: newNode(t, head, ""), ca: ca}
	n.store = &cassandra.Store{Format: keystore.PKCS12, KeystorePassword: []byte("secret1"), TruststorePassword: []byte("secret1"),
		KeystorePath: n.StoreFolder + "/node-keystore.p12", TruststorePath: n.StoreFolder + "/node-truststore.p12"}
	n.writeStores()

	n.writeYAML(head + "client_encryption_options:\n  enabled: false\n  optional: false\n" +
		"  keystore: " + nodeconfig.Quote(n.store.KeystorePath) + "\n  keystore_password: secret1\n" +
		"  truststore: " + nodeconfig.Quote(n.store.TruststorePath) + "\n  truststore_password: secret1\n")
	n.runner.HasInstalled = func(string) bool { return false }
	return n
}

func (n foreignNode) writeStores(changes ...func(*x509.Certificate)) {
	cassandratest.Write(n.t, n.store, n.ca.Leaf(changes...), n.ca.Root)
}

func (n foreignNode) blocker() string {
	n.look()
	for _, f := range n.runner.Findings() {
		return f.Message + "; " + f.Remedy
	}
	return ""
}

func ofCSM(leaf *x509.Certificate) {
	leaf.URIs = []*url.URL{identity.NodeID("trial.csm", "default", "dev", "n1").URL()}
}

func TestThePlanAndTheStepRefuseOnlyStoresThatWouldBreakTheNode(t *testing.T) {
	ca, other := cassandratest.NewCA(t, "company"), cassandratest.NewCA(t, "other")

	for name, c := range map[string]struct {
		change  func(n foreignNode)
		blocker string
	}{
		"the operator's": {func(foreignNode) {}, ""},
		"marked as a CA": {func(n foreignNode) {
			n.writeStores(func(leaf *x509.Certificate) { leaf.IsCA, leaf.BasicConstraintsValid = true, true })
		}, ""},
		"of this system, without a record": {func(n foreignNode) {
			n.writeStores(ofCSM)
			n.runner.Anchors = func() [][]byte { return [][]byte{ca.Root.Raw} }
		}, ""},
		"with the agent's password": {func(n foreignNode) {
			n.store.KeystorePassword, n.store.TruststorePassword = []byte(password), []byte(password)
			n.writeStores()
			n.writeYAML(head + "# no stores\n")
			n.writeBeside("store-password", password)
		}, ""},
		"of an earlier trial": {func(n foreignNode) {
			n.writeStores(ofCSM)
			n.runner.Anchors = func() [][]byte { return [][]byte{other.Root.Raw} }
		}, "from another system of CSM"},
		"not named": {func(n foreignNode) { n.writeYAML(head) }, "node-keystore.p12: the password does not open"},
		"another password of the truststore": {func(n foreignNode) {
			n.store.TruststorePassword = []byte("secret2")
			n.writeStores()
		}, "node-truststore.p12: the password does not open"},
		"half a pair": {func(n foreignNode) { n.must(os.Remove(n.store.TruststorePath)) }, "node-truststore.p12 is missing"},
		"untrusted":   {func(n foreignNode) { cassandratest.Write(n.t, n.store, ca.Leaf(), other.Root) }, "does not chain"},
		"expired": {func(n foreignNode) {
			n.runner.Now = func() time.Time { return time.Now().AddDate(50, 0, 0) }
		}, "expired on"},
		"beside a peer store": {func(n foreignNode) {
			n.must(os.WriteFile(nodeconfig.OnlyPeerCA.File(n.store.KeystorePath), nil, 0o600))
		}, "must come from this cluster's peer CA"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newForeignNode(t, ca)
			c.change(n)
			before := n.yaml()

			got := n.blocker()
			if (got == "") != (c.blocker == "") || !strings.Contains(got, c.blocker) {
				t.Errorf("the plan: got the blocker %q, want %q", got, c.blocker)
			}

			n.firstPass()
			if c.blocker == "" {
				n.expect("READY", "")
				return
			}
			n.expect("FAILED", c.blocker)
			n.expectYAML(before)
		})
	}
}

func TestStoresThatBreakAfterTheEditHoldTheRestart(t *testing.T) {
	ca := cassandratest.NewCA(t, "company")
	n := newForeignNode(t, ca)
	n.firstPass()
	n.expect("READY", "")

	cassandratest.Write(t, n.store, ca.Leaf(), cassandratest.NewCA(t, "other").Root)
	n.giveLeave()
	n.expect("INSTALLING", "move these unused files away: "+n.store.KeystorePath+" "+n.store.TruststorePath)

	n.writeStores()
	n.restartNow()
}

func TestAnOperatorWhoEditsTheFileMayStillWriteThePassword(t *testing.T) {
	n := newForeignNode(t, cassandratest.NewCA(t, "company"))
	n.writeYAML(head)
	n.runner.Site.ManageYAML = false
	if got := n.blocker(); got != "" {
		t.Errorf("the plan: got the blocker %q, want none", got)
	}

	n.firstPass()
	n.editByHand()
	n.expect("INSTALLING", "the password does not open")

	n.writeYAML(strings.ReplaceAll(n.yaml(), password, "secret1"))
	n.expect("READY", "")
}

func TestALaterPassDoesNotJudgeTheStoresInService(t *testing.T) {
	n := newForeignNode(t, cassandratest.NewCA(t, "company"))
	n.firstPass()
	n.restartNow()
	n.startCassandra("2")
	n.expect("DONE", "")

	n.writeStores(ofCSM)
	n.view.Target.Step, n.view.Target.RestartUntil = 8, nil
	n.view.Target.Settings = new(n.look().Settings().After(nodeconfig.Encrypt, false)).Proto()
	n.expect("READY", "")
}
