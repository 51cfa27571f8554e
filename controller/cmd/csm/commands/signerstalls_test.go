//go:build components

package commands_test

import (
	"bytes"
	"context"
	"crypto/x509"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// serve orders and installs a certificate, whose answer encloses these others.
func (n orderingNode) serve(enclosed ...*x509.Certificate) {
	n.t.Helper()
	leaf := n.issuing.Sign(n.mustOrder(), n.w.Log.Clock.Now(), nil)
	n.answers(0, "accepted", append([]*x509.Certificate{leaf, n.issuing.Certificate}, enclosed...)...)
	n.enclosed = len(enclosed)
	n.install(leaf)
}

func TestAnEnclosedCrossCertificateIsReportedBeforeItExpires(t *testing.T) {
	t.Parallel()
	for days, want := range map[int]string{30: "", 20: "warning", 6: "critical"} {
		n := newOrderingNode(newUser(t), "person")
		now := n.w.Log.Clock.Now()
		cross := signertest.NewRoot(t, "Old", now).Certify(n.root, func(c *x509.Certificate) { c.NotAfter = now.AddDate(0, 0, days) })

		n.serve(cross.Certificate)
		n.wantCondition("cql-cross-expires", want)
		if want == "" {
			continue
		}

		n.prints(0, n.find("`csm ([^`]*)`", n.finding("cql-cross-expires").Next))
		if !n.ordersNow() {
			t.Errorf("%d days: got no order after the remedy, want one", days)
		}
	}
}

func TestARootCanBePinnedInItsLastDays(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	now := u.w.Log.Clock.Now()
	life := signertest.NewRoot(t, "Any", now).Certificate.NotAfter.Sub(now)

	for name, c := range map[string]struct {
		left time.Duration
		code int
	}{"ending": {10 * 24 * time.Hour, 0}, "expired": {-time.Hour, 2}} {
		root := signertest.NewRoot(t, name, now.Add(c.left-life))
		pin := "ca set-signer " + name + " --signer person --root " + u.file("root.pem", string(certificate.EncodePEM(root.Certificate)))
		u.prints(c.code, pin)
		u.prints(c.code, pin+" --dns-only")
	}
}

func TestAGatewayDoesNotHideANodeWithoutAName(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.prints(0, "gateway create prod/main --host cql.example")
	n.prints(0, "ca set-signer corp --signer person --dns-only")
	n.wantCondition("cql-name-missing", "")

	n.confirms("node set-names prod/n1 --ip 10.0.0.1")
	n.wantCondition("cql-name-missing", "warning")
	n.wantText(n.finding("cql-name-missing").Next, "csm node set-names prod/n1")
	if !n.ordersNow() {
		t.Error("got no order, want one for the clients of the gateway")
	}
}

// wantStalled checks what is said of a node that is sound until its renewal is due.
func (n orderingNode) wantStalled(remedy string) {
	n.t.Helper()
	n.prints(0, "why prod/n1 -o json", "store client is not renewed", remedy)
	n.prints(0, "inventory expiries --renewed-by person", "certificate of node n1")
	n.omits("inventory expiries --renewed-by csm", "certificate of node n1")
}

func TestANodeThatCannotOrderSaysSoBeforeItsRenewalIsDue(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.serve()
	n.prints(0, "inventory expiries --renewed-by csm", "certificate of node n1")

	n.confirms("node set-names prod/n1 --ip 10.0.0.1")
	n.prints(0, "ca set-signer corp --signer person --dns-only")
	n.wantStalled("csm node set-names prod/n1")
}

// restoreBefore restores a backup from before the agent's present certificate.
func (u user) restoreBefore(a *resttest.Agent) {
	u.beginEra(restored.FromBackup)
	a.Store.Generation, a.Store.LeafSha256 = 1000, bytes.Repeat([]byte{7}, 32)
	a.Store.State, a.Store.NotAfter = agentv1.InstallState_INSTALL_STATE_PROVEN, timestamppb.New(u.w.Log.Clock.Now().AddDate(0, 0, 90))
	a.Reconnect()
}

func TestANodeUnderAForgottenCASaysSoBeforeItsRenewalIsDue(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.serve()

	later := certificate.Fingerprint([]byte("a root that was pinned after the backup"))
	n.agent.Store.OtherCa.RootSha256 = later[:]
	n.restoreBefore(n.agent)
	n.confirms("backup resume")
	n.wantStalled("csm cluster set-cql-ca prod")
}

func TestARestoreLeavesAGatewayReady(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	a := u.servingNode(u.w.Cluster("prod"), "n1", "dc1")
	u.prints(0, "gateway create prod/main --host cql.example", "needsRollout")

	u.restoreBefore(a)
	u.omits("gateway get prod/main", "needsRollout")
	u.omits("api GET /v1/tenants/default/clusters/prod/gateways/main/routes", "lacksName")

	u.w.Pass(time.Minute)
	u.prints(0, "gateway create prod/later --host later.example", "needsRollout")
}

func TestTheOrdersOfADeletedClusterArePruned(t *testing.T) {
	t.Parallel()
	w := resttest.Start(t, resttest.Options{})
	n := newOrderingNode(newUserOf(t, w), "person")
	w.Cluster("other")
	n.mustOrder()
	wantOrders := func(when string, want int) {
		got, err := state.Read(t.Context(), w.Log.Store, func(ctx context.Context, q state.Querier) (count int, err error) {
			err = q.QueryRowContext(ctx, `SELECT count(*) FROM signer_orders`).Scan(&count)
			return count, err
		})
		n.must(err)
		if got != want {
			t.Errorf("%s: got %d orders, want %d", when, got, want)
		}
	}

	n.confirms("node remove prod/n1 --reason gone")
	n.confirms("node delete prod/n1 --reason gone")
	n.confirms("cluster delete prod --reason gone")
	wantOrders("on the same day", 1)

	w.Pass(25 * time.Hour)
	n.confirms("cluster delete other --reason gone")
	wantOrders("a day later", 0)
}
