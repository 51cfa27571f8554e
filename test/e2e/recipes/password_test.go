//go:build linux && components

package recipes_test

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// managedNode is a ring of one whose stores CSM wrote.
func managedNode(t *testing.T, format string) (*harness, *ring.Node) {
	h := newHarness(t, format)
	n := h.ring.Nodes[0]
	h.join(n)
	h.until(n, "the first install", func(v registry.Node) bool { return len(v.Stores) == 1 && v.Stores[0].Leaf != "" })
	h.start(n)
	h.until(n, "a proven store", proven)
	return h, n
}

// runKeytool runs the keytool commands of docs/reference/stores.md.
func (h *harness) runKeytool(n *ring.Node, password string) {
	h.t.Helper()
	values := strings.NewReplacer("KEYSTORE", n.Keystore, "TRUSTSTORE", n.Truststore, "ALIAS", keystore.Alias)
	for _, line := range h.documented("reference/stores.md", `(?m)^ +keytool (-\w+passwd .*)$`) {
		args := append(strings.Fields(values.Replace(line)), "-new", password)
		switch {
		case args[0] == "-storepasswd":
			h.run("keytool", append(args, "-storepass", n.Password)...)
		case n.Format == "JKS":
			h.run("keytool", append(args, "-storepass", password, "-keypass", n.Password)...)
		}
	}
}

func TestTheStorePasswordIsChangedAsDocumented(t *testing.T) {
	h, n := managedNode(t, "JKS")
	leaf := h.until(n, "a proven store", proven).Stores[0].Leaf

	h.agent(n, "hold", "new store password")
	n.Kill()
	h.editYAML(n, n.Password, "another-one")
	h.runKeytool(n, "another-one")
	h.agent(n, "release")
	h.agent(n, "ensure")
	h.start(n)

	h.until(n, "the same certificate", func(v registry.Node) bool { return proven(v) && v.Stores[0].Leaf == leaf })
	h.renew(n)
	if errors := n.Errors(0); len(errors) > 0 {
		t.Errorf("Cassandra logged %q", errors)
	}
}

func TestAPasswordChangeUnderARunningCassandraIsNotUndone(t *testing.T) {
	h, n := managedNode(t, "PKCS12")
	h.runKeytool(n, "another-one")
	h.finds(n, "store-password")
	h.editYAML(n, n.Password, "another-one")
	h.finds(n, "restart-needed")
	n.Kill()
	h.start(n)
	h.findsNo(n, "restart-needed")
	h.renew(n)
}

func TestAnAnchorIsRemovedAsDocumented(t *testing.T) {
	h, n := managedNode(t, "PKCS12")
	foreign := handmade.New(t).Root()
	h.must(os.WriteFile(filepath.Join(h.dir, "foreign.pem"), certificate.EncodePEM(foreign), 0o600))
	entry := []string{"-keystore", n.Truststore, "-storepass", n.Password, "-alias", "foreign"}
	h.run("keytool", append(entry, "-importcert", "-noprompt", "-file", "foreign.pem")...)
	h.renew(n)
	leaf := h.until(n, "a proven store", proven).Stores[0].Leaf

	h.agent(n, "hold", "remove an anchor")
	h.run("keytool", append(entry, "-delete")...)
	h.agent(n, "release")

	h.until(n, "a renewal", func(v registry.Node) bool { return proven(v) && v.Stores[0].Leaf != leaf })
	if slices.ContainsFunc(h.anchors(n), foreign.Equal) {
		t.Error("the anchor is back")
	}
}

func (h *harness) anchors(n *ring.Node) []*x509.Certificate {
	h.t.Helper()
	data, err := os.ReadFile(n.Truststore)
	h.must(err)
	anchors, err := keystore.DecodeTrustStore(keystore.Format(n.Format), data, []byte(n.Password))
	h.must(err)
	return anchors
}
