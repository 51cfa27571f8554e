//go:build components

package commands_test

import (
	"bytes"
	"crypto/x509"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func (n orderingNode) answers(code int, want string, certs ...*x509.Certificate) {
	n.t.Helper()
	n.prints(code, "ca answer corp "+n.file("answer.pem", string(certificate.EncodePEM(certs...))), want)
}

// underEndingCA returns an accepted leaf of 90 days, whose intermediate has two days left.
func (n *orderingNode) underEndingCA() *x509.Certificate {
	n.t.Helper()
	now := n.w.Log.Clock.Now()
	n.issuing = n.root.Below("Ending", func(c *x509.Certificate) { c.NotAfter = now.Add(49 * time.Hour) })

	leaf := n.issuing.Sign(n.mustOrder(), now, nil)
	n.answers(0, "accepted, expires in 2d", leaf, n.issuing.Certificate)
	return leaf
}

func (n orderingNode) ordersNow() bool {
	at := n.signing().OrderAt
	return at != nil && !at.AsTime().After(n.w.Log.Clock.Now())
}

func TestARenewedIntermediateIsInstalled(t *testing.T) {
	t.Parallel()
	for name, withLeaf := range map[string]bool{"alone": false, "with the leaf": true} {
		n := newOrderingNode(newUser(t), "person")
		leaf := n.underEndingCA()
		n.install(leaf)

		answer := []*x509.Certificate{n.root.Certify(n.issuing, nil).Certificate}
		if withLeaf {
			answer = append(answer, leaf)
		}
		n.answers(0, "prod/n1: accepted, expires in 90d", answer...)
		n.answers(0, "prod/n1: accepted, expires in 90d", leaf, n.issuing.Certificate) // the shorter chain does not return

		store, now := n.targetOf(n.agent).Stores[0], n.w.Log.Clock.Now()
		if chain := store.Signing.Chain; len(chain) != 2 || !bytes.Equal(chain[1], answer[0].Raw) {
			t.Errorf("%s: got a target without the renewed intermediate", name)
		}
		if got := store.RenewAt.AsTime(); got.After(now) {
			t.Errorf("%s: got a move at %s, want one now", name, got)
		}
		if got := store.Signing.OrderAt.AsTime().Sub(now); got < 40*24*time.Hour {
			t.Errorf("%s: got the next order in %s, want it in 45 days", name, got)
		}
	}
}

func TestAnIntermediateThatEndsSoonIsReportedWithItsRemedy(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	leaf := n.underEndingCA()
	n.installUntil(leaf, n.issuing.Certificate.NotAfter)

	n.wantCondition("cql-ca-expires", "critical")
	n.wantText(n.finding("cql-ca-expires").Next, "csm ca answer corp issuing.pem")

	n.answers(0, "accepted, expires in 90d", n.root.Certify(n.issuing, nil).Certificate)
	n.wantCondition("cql-ca-expires", "critical")
	n.install(leaf)
	n.wantCondition("cql-ca-expires", "")
}

func TestALeafThatEndsWithItsIntermediateIsReported(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	now := n.w.Log.Clock.Now()
	n.issuing = n.root.Below("Ending", func(c *x509.Certificate) { c.NotAfter = now.Add(49 * time.Hour) })

	leaf := n.issuing.Sign(n.mustOrder(), now, func(c *x509.Certificate) { c.NotAfter = n.issuing.Certificate.NotAfter })
	n.answers(0, "accepted", leaf, n.issuing.Certificate)
	n.install(leaf)
	n.wantCondition("cql-ca-expires", "critical")
}

func TestAnAnswerWhoseChainHasEndedIsOrderedAgain(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.underEndingCA()

	n.w.Pass(50 * time.Hour)
	if g := n.signing(); len(g.Chain) > 0 || !n.ordersNow() {
		t.Errorf("got %d certificates to install and an order at %v, want only an order now", len(g.Chain), g.OrderAt)
	}
}

func TestARevokedCAIsReportedUntilNoNodeServesIt(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	leaf := n.issuing.Sign(n.mustOrder(), n.w.Log.Clock.Now(), nil)
	n.answers(0, "accepted", leaf, n.issuing.Certificate)
	n.install(leaf)

	n.revokeCertificateOf(n.issuing.Certificate)
	n.wantText(n.finding("authority-revoked").Next, "csm ca orders corp")
	n.follow("ca retire")
	n.wantCondition("cql-ca-revoked", "critical")
	if !n.ordersNow() {
		t.Fatal("got no order after the revocation of the intermediate")
	}

	n.run("ca", "answer", "corp", n.file("renewed.pem", string(certificate.EncodePEM(n.root.Certify(n.issuing, func(c *x509.Certificate) {
		c.NotAfter = n.issuing.Certificate.NotAfter.Add(time.Hour)
	}).Certificate))))
	n.wantCondition("cql-ca-revoked", "critical")

	next := n.root.Below("Servers 2", nil)
	leaf = next.Sign(n.mustOrder(), n.w.Log.Clock.Now(), nil)
	n.answers(0, "accepted", leaf, next.Certificate)
	n.wantCondition("cql-ca-revoked", "critical")
	n.install(leaf)
	n.wantCondition("cql-ca-revoked", "")

	n.revokeCertificateOf(n.root.Certificate)
	n.wantText(n.finding("authority-revoked").Next, "set-cql-ca")
	n.wantText(n.finding("cql-ca-revoked").Next, "csm cluster set-cql-ca prod")
	n.confirms("cluster set-cql-ca prod --own --reason test")
	n.wantCondition("cql-ca-revoked", "critical")

	root := signertest.NewRoot(t, "Next", n.w.Log.Clock.Now())
	n.prints(0, "ca set-signer corp2 --signer person --root "+n.file("next.pem", string(certificate.EncodePEM(root.Certificate))))
	n.confirms("cluster set-cql-ca prod --ca corp2 --reason test")
	next = root.Below("Servers 3", nil)
	leaf = next.Sign(n.mustOrder(), n.w.Log.Clock.Now(), nil)
	n.prints(0, "ca answer corp2 "+n.file("answer.pem", string(certificate.EncodePEM(leaf, next.Certificate))), "accepted")
	n.install(leaf)
	n.wantCondition("cql-ca-revoked", "")
	n.follow("ca retire")
	n.wantCondition("authority-revoked", "")
}

func TestClientsGetNoRevokedRootThatNoNodeServes(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.revokeCertificateOf(n.root.Certificate)
	if n.clientsTrustRoot() {
		t.Error("got the revoked root among the anchors of clients")
	}
}

func TestTheCertificateOfTheManagementAPIIsWatched(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	serves := func(service string, left time.Duration) {
		now := n.w.Log.Clock.Now()
		n.agent.Instance.PortCertificates = []*agentv1.PortCertificate{{Port: 8080, Service: service, NotBefore: timestamppb.New(now.Add(-time.Hour)),
			NotAfter: timestamppb.New(now.Add(left))}}
		n.agent.Report()
	}

	const day = 24 * time.Hour
	for _, c := range []struct {
		service, want string
		left          time.Duration
	}{
		{"management-api", "", 300 * day}, {"management-api", "warning", 20 * day}, {"management-api", "critical", day},
		{"management-api", "critical", -9 * day}, {"sidecar", "", day}, {"sidecar", "critical", -time.Minute},
	} {
		serves(c.service, c.left)
		if got := n.finding("expires-soon").Severity; got != c.want {
			t.Errorf("%s with %s left: got the severity %q, want %q", c.service, c.left, got, c.want)
		}
	}
	n.prints(0, "inventory expiries", "node-port", "port 8080")
}
