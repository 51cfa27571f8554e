//go:build components

package commands_test

import (
	"crypto/x509"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestANodeRenewsWhenItOrders(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	leaf := n.issuing.Sign(n.mustOrder(), n.w.Log.Clock.Now(), func(c *x509.Certificate) { c.NotAfter = c.NotBefore.AddDate(0, 0, 150) })
	n.prints(0, "ca answer corp "+n.file("n1.pem", string(certificate.EncodePEM(leaf, n.issuing.Certificate))))
	n.install(leaf)

	// The agent's client certificate is renewed after about 60 days.
	n.prints(0, "node get prod/n1", "in 90d")

	n.prints(0, "cluster set-cql-ca prod --own --reason test --yes", "SWITCHED", "0 of 1", "keeps its present certificate")
	if out := n.prints(0, "node get prod/n1"); strings.Contains(out, "in 90d") {
		t.Errorf("got the time of the next order, want a renewal now:\n%s", out)
	}
}

func TestTheRootsForAClusterIncludeItsCQLCA(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	own, company := n.prints(0, "ca export internal"), string(certificate.EncodePEM(n.root.Certificate))

	if strings.Contains(own, company) {
		t.Error("without --cluster: got the company's root, want only CSM's")
	}
	n.prints(0, "ca export internal -c prod", own, company)
	n.prints(4, "ca export internal -c missing")
}
