//go:build components

package commands_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringtls"
)

func TestAClustersStatusShowsItsWorkAndWaits(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ring()
	u.prints(0, quickAlerts)
	u.prints(0, "ca create next --region eu")
	u.begun("rotation", "--to", "next")
	u.prints(0, "rotation pause prod --reason lunch")

	resume := u.find(`next: csm (rotation resume .*)`, u.prints(0, "cluster get prod", "of 3 running", "rotation (paused", "logins:"))
	u.prints(0, "why prod", "the rotation is paused")
	if got := u.run("status").out; !strings.HasPrefix(got, "CLUSTER") {
		t.Errorf("got the status\n%s\nwant the clusters first", got)
	}
	u.settleAlerts()
	u.prints(0, "notify alerts", "rotation-paused")

	u.w.Cluster("dev")
	neighbour := u.holding("olga", "operator", "tenants/default/clusters/dev")
	neighbour.omits("api GET /v1/tenants/-/diagnosis?summary=true", "prod")

	u.prints(0, resume+" --except unseen --dry-run", "for all clients that CSM cannot see")
	u.prints(0, resume+" --yes")
	u.omits("cluster get prod", "paused")
}

func TestCommandsTakeTheClusterAsArgumentOrFlag(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Join(u.w.Cluster("prod-1"), "n1")
	u.w.Cluster("dev")
	u.env["CSM_CLUSTER"] = "dev"

	for _, cluster := range []string{"prod-1", "-c prod-1", "tenants/default/clusters/prod-1"} {
		u.prints(0, "node list "+cluster, "prod-1/n1")
		u.prints(0, "cluster freeze --reason test --dry-run "+cluster, "prod-1")
		for _, noun := range []string{"rotation", "rollout", "migration"} {
			u.prints(4, noun+" status "+cluster, "prod-1 has")
		}
	}

	u.prints(2, "node list prod-1 -c dev", "contradicts")
	u.prints(2, "cluster freeze --reason test --dry-run")
	u.exits(2, u.run("rollout", "plan", ""))
}

func TestAnEmptyClusterRemovesTheContextsDefault(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "context set work --cluster shop")
	u.prints(0, "context set work --tenant acme")
	u.prints(0, "context list", "shop", "acme")

	u.ok(u.run("context", "set", "work", "--cluster", ""))
	u.omits("context list", "shop")
}

func TestAWaitingApprovalBecomesAnAlertThatDefaultRulesSend(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "server")
	ada.prints(0, quickAlerts)
	id := ada.pending(ada.run("certificate", "issue", "--ca", "internal", "--csr", ada.csrFile("orders.example"), "--template", "server"))

	wantAlert := func(kind string) {
		t.Helper()
		ada.settleAlerts()

		_, got := ada.judgements()
		maps.DeleteFunc(got, func(alert string, _ bool) bool { return !strings.HasSuffix(alert, id) })
		if want := map[string]bool{kind + " tenants/default/approvals/" + id: false}; !maps.Equal(got, want) {
			t.Errorf("alerts, and whether they page: got %v, want %v", got, want)
		}
	}

	wantAlert("approval-pending")
	sam.prints(0, "approval approve --yes "+id)
	wantAlert("approval-unused")
}

func TestAListCanLeaveOutTheControllersLogins(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.run("certificate", "issue", "--ca", "internal", "--csr", u.csrFile("orders.example")))
	_, err := new(ringtls.Client).Certificate(t.Context(), u.w.Issuance, u.w.Log.Clock.Now(), ringtls.Request{Tenant: "default",
		Authority: "tenants/default/authorities/internal", Identity: "spiffe://x.csm/database/default/shop", Subject: "csm-db.shop"})
	u.must(err)

	u.omits("certificate list", "csm-db.shop")
	u.prints(0, "certificate list -o wide", "csm-db.shop")
	u.prints(0, "certificate list --filter internal=false", "orders.example")
	u.omits("certificate list --filter internal=false", "csm-db.shop")
}

func TestARotationDoesNotWaitForTheControllersLogins(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ring()
	u.prints(0, "ca create next --region eu")
	u.ok(u.run("certificate", "issue", "--ca", "internal", "--csr", u.csrFile("orders.example")))
	_, err := new(ringtls.Client).Certificate(t.Context(), u.w.Issuance, u.w.Log.Clock.Now(), ringtls.Request{Tenant: "default",
		Authority: "tenants/default/authorities/internal", Identity: "spiffe://x.csm/database/default/prod", Subject: "csm-db.prod"})
	u.must(err)

	u.prints(0, "rotation plan prod --to next", "orders.example")
	u.omits("rotation plan prod --to next", "csm-db.prod")
}

func TestSuggestedCommandsStayInTheTenantThatWasNamed(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ring()
	u.prints(0, "ca create next --region eu")
	u.prints(0, "tenant create acme")
	u.env["CSM_TENANT"] = "acme"

	u.prints(0, "cluster create dev --ca internal -T default", "--ip ADDRESS -T default")
	u.prints(4, "rollout status dev -T default", "`csm rollout plan -c dev -T default`")

	start := u.find(`to do it: csm (.*)`, u.prints(0, "rotation plan prod --to next -T default"))
	u.prints(0, start)
	pause := u.find(`csm (rotation pause .*)`, u.prints(0, "rotation status prod -T default"))
	u.prints(0, pause)
}

func TestACheckOmitsTheFiguresThatItsCallerCannotSee(t *testing.T) {
	t.Parallel()
	u := newUser(t)

	u.prints(0, "check quorum", "voters=")
	u.holding("tina", "administrator", "tenants/default").omits("check quorum controllers", "=")
}
