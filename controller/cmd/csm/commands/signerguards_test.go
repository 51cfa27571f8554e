//go:build components

package commands_test

import (
	"crypto/rand"
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	reviewOrders = "review orders to other CAs"
	onlyDBNames  = `rules: [{name: db, require: 'names.dns.all(n, n.endsWith(".db.example"))', message: only names of databases}]`
)

// withSignerScript returns a user whose controller has the signer command:desk, which runs the script in the returned folder.
func withSignerScript(t *testing.T, script string) (_ user, folder string) {
	folder = t.TempDir()
	path := filepath.Join(folder, "signer")
	u := newUserOf(t, resttest.Start(t, resttest.Options{Configure: func(b *server.Base) {
		b.Config.Signer.Commands = []signer.CommandConfig{{Name: "desk", Path: path}}
	}}))
	u.must(os.WriteFile(path, []byte("#!/bin/sh\ncd "+folder+"\n"+script), 0o700))
	return u, folder
}

// issueOwn asks the cluster's own CA for the names that the node joined with.
func (n orderingNode) issueOwn(generation uint64) error {
	ctx, a := n.t.Context(), n.agent
	claim, _, err := n.w.Fleet.Claim(ctx, a.UID, &agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation, Store: "client",
		Generation: generation, Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text()})
	if err != nil {
		return err
	}

	names := certificate.Names{DNS: []string{"n1.example"}}
	csr, err := certificate.NewRequest(signertest.NewKey(n.t), names)
	n.must(err)
	_, err = n.w.Issue.Issue(ctx, issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default", Region: "eu", Template: "node",
		Authority: "tenants/default/authorities/internal", CSR: csr, Names: names, Node: a.Node, Incarnation: a.Incarnation, Store: "client",
		Claim: claim})
	return err
}

func (n orderingNode) revokeCertificateOf(ca *x509.Certificate) {
	n.t.Helper()
	n.confirms("certificate revoke " + certificate.Describe(ca).SHA256 + " --why cACompromise --reason test")
}

// Each field says whether a request got through that way.
type passage struct{ own, exported, sent, tested bool }

func TestEachGuardStopsOwnAndOutsideIssuing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		guard       func(orderingNode)
		want        passage
		isWithdrawn bool
	}{
		"none":      {func(orderingNode) {}, passage{true, true, true, true}, false},
		"suspended": {func(n orderingNode) { n.confirms("node suspend prod/n1 --reason stolen") }, passage{}, true},
		"frozen":    {func(n orderingNode) { n.confirms("cluster freeze prod --reason audit") }, passage{}, false},
		"policy": {func(n orderingNode) {
			n.prints(0, "certificate policy set db --yes -f "+n.file("db.yaml", onlyDBNames))
		}, passage{}, false},
		"revoked roots": {func(n orderingNode) {
			own, err := n.w.Authorities.Get(n.t.Context(), "tenants/default/authorities/internal")
			n.must(err)
			n.revokeCertificateOf(own.ActiveRoot().Certificate)
			n.revokeCertificateOf(n.root.Certificate)
		}, passage{}, false},
		// A test asks for the present names.
		"other names": {func(n orderingNode) { n.prints(0, "node set-names prod/n1 --ip 10.0.0.1 --dns n2.example --yes") }, passage{tested: true}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u, folder := withSignerScript(t, "touch called; exit 3")
			n := newOrderingNode(u, "command:desk")
			n.mustOrder()
			generation := n.targetOf(n.agent).Stores[0].Generation
			c.guard(n)

			var got passage
			n.prints(0, "ca orders corp --out-dir ~/requests")
			got.exported = os.Remove(n.path("requests/prod_n1.csr")) == nil
			n.w.RunLoop(sendOrders)
			got.sent = os.Remove(filepath.Join(folder, "called")) == nil
			n.run("ca", "test", "corp", "-c", "prod")
			got.tested = os.Remove(filepath.Join(folder, "called")) == nil
			got.own = n.issueOwn(generation) == nil

			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if isWithdrawn := !hasText(n.prints(0, "ca orders corp"), "prod/n1"); isWithdrawn != c.isWithdrawn {
				t.Errorf("withdrawn: got %t, want %t", isWithdrawn, c.isWithdrawn)
			}
		})
	}
}

func TestAnOperatorOfOneClusterCannotChooseACA(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	otto := n.holding("otto", "operator", "tenants/default/clusters/prod")

	for _, line := range []string{"rotation plan -c prod --to internal", "cluster set-cql-ca prod --ca corp --reason test --yes",
		"cluster set-cql-ca prod --ca corp --reason test --dry-run"} {
		otto.prints(3, line, "authority:get")
	}
	otto.prints(3, "ca orders corp")
	otto.prints(3, "ca test corp -c prod")
	otto.confirms("cluster set-cql-ca prod --own --reason test")
}

func TestTheKeyOfASuspendedNodeIsNeverCertified(t *testing.T) {
	t.Parallel()
	for name, isReviewed := range map[string]bool{"by the loop": true, "at the answer": false} {
		n := newOrderingNode(newUser(t), "person")
		ticket := n.signing().Ticket
		leaf := n.issuing.Sign(n.mustOrder(), n.w.Log.Clock.Now(), nil)

		n.confirms("node suspend prod/n1 --reason stolen")
		if isReviewed {
			n.w.RunLoop(reviewOrders)
			n.omits("ca orders corp", "prod/n1")
		}
		n.prints(3, "ca answer corp "+n.file("n1.pem", string(certificate.EncodePEM(leaf, n.issuing.Certificate))), "revoke this certificate")
		n.prints(0, "audit search --action order.withdraw -o json", "is suspended")

		n.confirms("node resume prod/n1 --reason found")
		if g := n.signing(); g.Ticket == ticket || g.OrderAt == nil {
			t.Errorf("%s: got %v, want an order with a new ticket", name, g)
		}
	}
}

func TestAHeldOrderIsReportedAndLeavesOnceItMay(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.mustOrder()

	n.prints(0, "certificate policy set db --yes -f "+n.file("db.yaml", onlyDBNames))
	n.w.RunLoop(reviewOrders)
	n.wantCondition("signer-late", "warning")
	n.prints(0, "ca orders corp --out-dir ~/requests", "only names of databases", "nothing was written")

	n.prints(0, "certificate policy set db --yes -f "+n.file("db.yaml", "rules: []"))
	n.w.Pass(time.Minute)
	n.w.RunLoop(reviewOrders)
	n.wantCondition("signer-late", "")
	n.prints(0, "ca orders corp --out-dir ~/requests", "requests: 1")
}
