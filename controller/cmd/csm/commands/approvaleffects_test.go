//go:build components

package commands_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
)

// approves checks what an approval shows, and approves it.
func (u user) approves(id string, shown ...string) string {
	u.t.Helper()
	u.prints(0, "approval get "+id, shown...)
	u.prints(0, "approval approve --yes "+id)
	return id
}

func (u user) asks(line string) string {
	u.t.Helper()
	return u.pending(u.run(u.words(line)...))
}

func TestEachWayToAnEffectWaitsForItsRuleAndThenRuns(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "*")
	ada.ring()
	ada.prints(0, "access role create night --allow node:renew")
	ada.prints(0, "access grant viewer certificate:sam") // a rule for certificates holds nothing else
	ada.prints(0, "cluster join-command prod/n8 --dns n8.example")
	ada.prints(0, "approval require --action grant-role,import-ca,add-node --yes")
	pods := idtokentest.New(t)
	cert, key, crl := ada.foreignCA(0)
	importCA := "ca import ring --region eu --key-file " + ada.joined(key) + " --chain " + ada.joined(cert) + " --crl " + ada.joined(crl)
	for _, c := range [][2]string{
		{"access grant night certificate:sam", "node:renew"},
		{"access grant operator certificate:sam -c prod", "role: operator"},
		{"access role update night --allow node:suspend", "node:suspend"},
		{"access trust-rule create ci --issuer https://127.0.0.1:1 --claim repository=acme/orders --role operator", "acme/orders"},
		{"access trust-rule update ci --claim repository=acme/billing", "the role operator on tenants/default"},
		{importCA, "CN=foreign"},
		{"cluster trust add-anchor prod --owner dba --until 720h --reason old --file " + ada.joined(cert), "CN=foreign"},
		{"cluster join-command prod/n9 --dns payments.example", "payments.example"},
		{"cluster pod-rule set dc1 -c prod --yes --namespace db --service-account cassandra --network 10.244.0.0/16 --issuer " + pods.URL +
			" --keys " + ada.file("keys.json", pods.JWKS), "namespace: db"},
		{"node rejoin prod/n1", "the node has the names"},
		{"node set-names prod/n2 --dns payments.example --yes", "payments.example"},
		{"gateway create prod/main --host cql.example", "usages: serverAuth\n"},
		{"gateway update prod/main --host orders.example --yes", "names: orders.example"},
	} {
		id := sam.approves(ada.asks(c[0]), c[1])
		if c[0] == importCA {
			sam.omits("approval get -o json "+id, `"key"`)
			ada.prints(2, "approval fetch "+id, "repeat the command")
		}
		ada.prints(0, c[0])
		sam.prints(0, "approval get "+id, "used")
	}
}

func TestAccessToDataWaitsForItsRuleAndThenRuns(t *testing.T) {
	t.Parallel()
	ada, _ := withDatabase(t)
	sam := ada.holding("sam", "security-officer", "tenants/default")
	ada.w.StartLoop("end bundles")
	ada.prints(0, "app create orders")
	ada.prints(0, "approval require --action reach-data,revoke --yes")
	many := shopRoles
	for i := range 150 {
		many += fmt.Sprintf("  - {name: role%03d}\n", i)
	}
	sam.prints(0, "approval get "+ada.asks("db apply --yes -f "+ada.file("many.yaml", many)), "role000", "role149")
	for _, c := range [][2]string{
		{"db apply --yes -f " + ada.file("more.yaml", strings.Replace(shopRoles, "name: carl", "name: otto", 1)), "otto"},
		{`api POST /v1/tenants/default/clusters/prod/databaseRoles -d {"role":"extra"}`, "role: extra"},
		{"db access request --role shop_reader --ttl 2h --reason incident --out ~/access.zip", "shop_reader"},
		{"bundle create orders --role shop_reader --link", "shop_reader"},
		{"bundle revoke orders-prod --reason done --yes", "version 1"},
	} {
		ada.prints(0, "approval fetch "+sam.approves(ada.asks(c[0]), c[1]))
	}
	delete(ada.env, "CSM_CLUSTER") // the certificate of a bundle belongs to no cluster
	ada.awaits("certificate list --filter state=revoked -o json", "bundle_orders")
}

func TestTheApproverSeesTheWholeCertificateAndGetsExactlyThat(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "*")
	setUnit := func(unit string) {
		ada.prints(0, "certificate template set report -f "+ada.file("report.yaml", "base: application\nsubject: {organizational_unit: ["+unit+"]}\n"))
	}
	issue := "certificate issue --ca internal --template report --csr " + ada.csrFile("report.example")
	for _, begun := range []bool{false, true} {
		setUnit("readers")
		id := sam.approves(ada.asks(issue), "OU=readers", "usages: clientAuth", "validity: ", "key: P-384")
		if begun { // an attempt that failed before it had an effect
			ada.must(approval.New(ada.w.Log.Store, ada.w.Log, ada.w.Log.Clock).Begin(t.Context(), approval.Name("default", id), "test"))
		}
		setUnit("superusers")
		ada.prints(6, "approval fetch "+id, "plan has changed")
		ada.prints(0, "approval cancel "+id)
	}
}

func TestOneApprovalRevokesAllThatItsPlanCounted(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "revoke")
	_, one := ada.issued(ada.w.CSR("one.example"))
	ada.prints(0, "approval fetch "+sam.approves(ada.asks("certificate revoke --yes "+one["name"].(string)), "one.example"))

	csr := ada.w.CSR()
	for batch := range 3 {
		var requests []issuanceapi.BatchIssueRequest
		for i := range 85 {
			requests = append(requests,
				issuanceapi.BatchIssueRequest{CSR: csr, Authority: "internal", DNS: []string{fmt.Sprintf("a%d-%d.example", batch, i)}})
		}
		ada.batchIssue(requests...)
	}
	id := sam.approves(ada.pending(ada.byPlan("certificate", "revoke", "--issuer", "internal/eu-1")), "255 certificates")
	ada.w.LoseAnswer(2) // that of the first batch
	ada.run("approval", "fetch", id)
	ada.w.Pass(time.Second)
	ada.issued(ada.w.CSR("later.example"))
	ada.prints(0, "approval fetch "+id)
	ada.prints(0, "certificate revoke --issuer internal/eu-1 --dry-run", " 1 certificate")
}

func TestTwoApproversAreTwoPeople(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "*", "--approvers", "2")
	sue := ada.holding("sue", "security-officer", "tenants/default")
	ada.prints(2, "approval require --approvers 3 --yes", "1 or 2")
	ada.prints(0, "approval require --action shred --yes") // it keeps the number
	for _, id := range []string{ada.pending(ada.issueIn("default", "internal")), ada.asks("approval waive --approvers 1 --yes")} {
		sam.prints(0, "approval approve --yes "+id, "one more approver")
		sam.prints(3, "approval approve --yes "+id, "already approved")
		ada.prints(3, "approval approve --yes "+id, "your own request")
		ada.prints(9, "approval fetch "+id, "besides certificate:sam")
		ada.prints(0, "approval fetch "+sue.approves(id, "certificate:sam"))
	}
	ada.prints(0, "approval fetch "+sam.approves(ada.pending(ada.issueIn("default", "internal"))))
}

func TestAnApprovalEndsWithItsApprovers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ change, refusal string }{
		{"user disable bob", "cancelled"},
		{"user delete bob --yes", "cancelled"},
		{"user update bob --same-person certificate:ada", "are one person"},
		{"user update bob --same-person certificate:sam", "are one person"},
	} {
		ada, bob := withBob(t)
		sam := ada.holding("sam", "security-officer", "tenants/default")
		ada.prints(0, "access grant security-officer bob")
		ada.prints(0, "approval require --action grant-role --approvers 2 --yes")
		bob.logsIn(0, password)
		first := sam.approves(bob.approves(ada.asks("access grant viewer certificate:sam --ttl 2h"), "ttl: 2h"))
		last := bob.approves(sam.approves(ada.asks("access grant auditor certificate:sam")))
		ada.prints(0, c.change)
		ada.prints(3, "approval fetch "+first, c.refusal)
		ada.prints(3, "approval fetch "+last, c.refusal)
	}
}

func TestTheApproverSeesTheWholeChange(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "change-policy")
	long := "base: application\n" + strings.Repeat("# padding\n", 3000) + "subject: {organizational_unit: [superusers]}\n"
	sam.approves(ada.asks("certificate template set long --yes -f "+ada.file("long.yaml", long)), "superusers")
	profile := ada.file("ours.yaml", "{title: Ours, controls: [{id: a, title: MFA, rules: [access-mfa]}]}")
	sam.approves(ada.asks("compliance profile set ours --yes -f "+profile), "access-mfa")
	ada.ring()
	ada.prints(0, "approval require --action add-node --yes")
	sam.approves(ada.pending(ada.byPlan(ada.words("node replace prod/n3 --ttl 20h --reason lost")...)), "token lifetime: 20h")
}

func TestNodesAndIssuersRenewUnderEveryRule(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	u.prints(0, "approval require --template * --yes --action "+strings.Join(approval.Actions, ","))
	agent.Install()
	u.w.Pass(700 * 24 * time.Hour)
	u.must(u.w.Authorities.Upkeep(t.Context())) // creates the successor
	u.must(u.w.Authorities.Upkeep(t.Context()))
	old, err := u.w.Authorities.Issuer(t.Context(), "tenants/default/authorities/internal/issuers/eu-1")
	u.must(err)
	if old.State != "retired" {
		t.Errorf("the previous issuer is %s", old.State)
	}
}
