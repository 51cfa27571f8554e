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
	ada.prints(0, "role create night --allow node:renew")
	ada.prints(0, "access grant viewer certificate:sam") // a rule for certificates holds nothing else
	ada.prints(0, "cluster join-command prod/n8 --dns n8.example")
	ada.prints(0, "approval require --action grant-role,import-ca,add-node --yes")
	pods := idtokentest.New(t)
	cert, key, crl := ada.foreignCA(0)
	importCA := "ca import ring --region eu --key-file " + ada.joined(key) + " --chain " + ada.joined(cert) + " --crl " + ada.joined(crl)
	for _, c := range [][2]string{
		{"access grant night certificate:sam", "node:renew"},
		{"access grant operator certificate:sam -c prod", "role: operator"},
		{"role update night --allow node:suspend", "node:suspend"},
		{"trust-rule create ci --issuer https://127.0.0.1:1 --claim repository=acme/orders --role operator", "acme/orders"},
		{importCA, "CN=foreign"},
		{"trust anchor-add prod --owner dba --expires 720h --reason old --file " + ada.joined(cert), "CN=foreign"},
		{"cluster join-command prod/n9 --dns payments.example", "payments.example"},
		{"pod-rule set dc1 -c prod --yes --namespace db --service-account cassandra --network 10.244.0.0/16 --issuer " + pods.URL +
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
	ada.prints(0, "app register orders")
	ada.prints(0, "approval require --action reach-data,revoke --yes")
	for _, c := range [][2]string{
		{"db apply --yes -f " + ada.file("more.yaml", strings.Replace(shopRoles, "name: carl", "name: otto", 1)), "otto"},
		{`api POST /v1/tenants/default/clusters/prod/databaseRoles -d {"role":"extra"}`, "role: extra"},
		{"db access request --role shop_reader --for 2h --reason incident --out ~/access.zip", "shop_reader"},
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
		ada.prints(0, "template set report -f "+ada.file("report.yaml", "base: application\nsubject: {organizational_unit: ["+unit+"]}\n"))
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
	ada.prints(0, "certificate revoke --issuer internal/eu-1 --dry-run", " 1 certificates")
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
