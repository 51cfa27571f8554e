//go:build components

package commands_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// These tests check that an answer claims only what has happened.

func TestAPolicyIsTriedOnAllCertificatesOrSaysThatItWasNot(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.issued(u.w.CSR("oldest.test"))
	csr := u.w.CSR()
	for batch := range 2 {
		var requests []issuanceapi.BatchIssueRequest
		for i := range 60 {
			requests = append(requests, issuanceapi.BatchIssueRequest{CSR: csr, Authority: "internal", DNS: []string{fmt.Sprintf("a%d-%d.example", batch, i)}})
		}
		u.batchIssue(requests...)
	}

	test := "certificate policy test names -f " + u.file("names.yaml", "rules:\n  - {name: own, message: foreign, require: 'names.dns.all(n, n.endsWith(\".example\"))'}\n")
	u.prints(10, test, "120 allowed, 1 refused", "oldest.test")
	u.prints(0, test+" --limit 5", "5 allowed", "older certificates were not tried")
}

func TestThePlanOfARevokedCASaysWhetherClientsLearnOfIt(t *testing.T) {
	t.Parallel()
	u, company := newUser(t), newUser(t)
	csr := u.file("ext.csr", u.prints(0, "ca csr ext --region eu"))
	u.prints(0, "ca install ext --chain "+u.file("ext.pem", company.prints(0, "ca sign internal --yes --csr "+csr)))

	for _, c := range []struct{ ca, issuer, want string }{
		{"internal", "eu-1", "refuse every certificate below it"},
		{"internal", "root", "no list can revoke"},
		{"ext", "eu-1", "until the signer revokes it"},
	} {
		sum, _ := u.caCertificate(c.ca, c.issuer)
		u.prints(0, "certificate revoke --dry-run "+sum, c.want)
	}
}

func TestASigningRequestIsListedUntilItsAnswerIsInstalled(t *testing.T) {
	t.Parallel()
	u, company := newUser(t), newUser(t)
	const list = "api GET /v1/tenants/default/issuerRequests"
	first := u.file("ext.csr", u.prints(0, "ca csr ext --region eu"))
	u.prints(0, "ca csr ext --region eu")
	u.prints(0, "ca csr ext_2 --region eu")

	u.prints(0, "ca list", "the request for ext in eu waits", "csm ca install ext_2")
	if got := strings.Count(u.prints(0, list), "/issuers/"); got != 2 {
		t.Errorf("got %d requests, want one for each authority", got)
	}

	u.prints(0, "ca install ext --chain "+u.file("ext.pem", company.prints(0, "ca sign internal --yes --csr "+first)))
	if got := u.prints(0, list, "authorities/ext_2/"); strings.Contains(got, "authorities/ext/") {
		t.Errorf("the answered request is still listed: %s", got)
	}
}

func TestTodaysFiguresCountACertificateAtOnce(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	count := func() int {
		var list struct{ Days []struct{ Certificates int } }
		if err := json.Unmarshal([]byte(u.prints(0, "api GET /v1/tenants/default/dailyFigures")), &list); err != nil {
			t.Fatal(err)
		}
		return list.Days[len(list.Days)-1].Certificates
	}

	want := count() + 1
	u.issued(u.w.CSR("one.example"))
	if got := count(); got != want {
		t.Errorf("got %d certificates, want %d", got, want)
	}
}

func TestAnApprovedRequestIsLoggedWithItsReasonAndItsApprover(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "revoke")
	_, c := ada.issued(ada.w.CSR("one.example"))
	id := sam.approves(ada.asks(fmt.Sprint("certificate revoke --yes --why keyCompromise --reason laptop-lost ", c["name"])))
	ada.prints(0, "approval fetch "+id)

	got := ada.oneAuditEntry("--action", "certificate.revoke", "--filter", "result=ok").Reason
	if want := "laptop-lost (approval " + resource.Last(id) + " by certificate:sam)"; got != want {
		t.Errorf("got the reason %q, want %q", got, want)
	}
}

func TestARenewalSaysThatAFreezeHoldsIt(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ringOf("prod", "n1")
	u.confirms("cluster freeze prod --reason audit")
	u.prints(0, "node renew prod/n1 --yes --reason test", "waits until the freeze of prod is lifted")
}

func TestTheInventoryFindsASerialAndAReportTheRevokedCertificates(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	_, c := u.issued(u.w.CSR("one.example"))
	u.prints(0, fmt.Sprint("inventory list ", c["serial"]), "one.example")

	u.prints(0, fmt.Sprint("certificate revoke --yes ", c["name"]))
	u.prints(0, "report preview --filter state=revoked", "one.example")
	u.omits("report preview", "one.example")
}

func TestARefusalNamesItsFieldOrTheOperationThatComesFirst(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	_, text := u.rest("system/channels", `{"id": "hook", "type": "webhook", "url": "https://hook.invalid"}`)
	u.wantText(text, `"field":"secret"`)

	_, text = u.rest("tenants/default/channels", `{"id": "hook", "type": "webhook", "url": "https://hook.invalid", "token": "t"}`)
	u.wantText(text, `"operation":"updateNotificationSettings"`)
}

func TestARunningRolloutIsAbortedByAPlanFromBeforeItsLastStep(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	nodes := u.runningRing((*resttest.Agent).Install)
	line := startLine.FindStringSubmatch(u.prints(0, "rollout plan -c prod"))
	u.prints(0, line[1]+" --reason test --plan "+line[2])

	const abort = "rollout abort -c prod --reason test"
	revision := func() string { return u.find(`"revision": (\d+)`, u.prints(0, "rollout list -c prod -o json")) }
	hash, before := u.find(`plan ([0-9a-f]{16})`, u.run(u.words(abort+" --dry-run")...).err), revision()

	nodes[1].Instance.Running = false
	nodes[1].Report()
	u.w.Pass(time.Minute)
	u.w.RunLoop("carry on rollouts")
	if revision() == before {
		t.Fatal("the rollout has taken no step")
	}
	u.prints(0, abort+" --plan "+hash)
}
