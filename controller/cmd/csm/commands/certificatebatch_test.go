//go:build components

package commands_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// batchIssue posts requests for the authority internal, and returns the reason of each error or "".
func (u user) batchIssue(requests ...issuanceapi.BatchIssueRequest) (results []issuanceapi.BatchIssueResult, reasons []string) {
	u.t.Helper()
	for i := range requests {
		requests[i].Authority = "internal"
	}
	body, _ := json.Marshal(issuanceapi.BatchIssueBody{Requests: requests})
	var answer issuanceapi.BatchIssued
	r := u.ok(u.run("api", "POST", "/v1/tenants/default/certificates:batchIssue", "-d", string(body)))
	if err := json.Unmarshal([]byte(r.out), &answer); err != nil {
		u.t.Fatal(err)
	}
	for i, r := range answer.Results {
		if reasons = append(reasons, ""); r.Error != nil {
			reasons[i] = r.Error.Reason
		}
		if (r.Error == nil) == (r.Certificate == nil) || r.RequestID != requests[i].RequestID {
			u.t.Errorf("result %d: %+v", i, r)
		}
	}
	return answer.Results, reasons
}

func TestEachRequestOfABatchMeetsTheRulesOfASingleOne(t *testing.T) {
	t.Parallel()
	ada, _ := withApprover(t, "--template", "server")
	dana := ada.holding("dana", "developer", "tenants/default")
	ada.ok(ada.run("app", "create", "orders", "--owner", "certificate:dana", "--dns", "*.orders.example"))
	ada.ok(ada.run("tenant", "set-quota", "default", "--max-certificates-per-day", "2"))
	csr := func(host string) string { return ada.w.CSR(host + ".orders.example") }
	requests := []issuanceapi.BatchIssueRequest{{RequestID: "a", CSR: csr("a")}, {CSR: "not a request"},
		{CSR: ada.w.CSR("billing.example")}, {CSR: csr("b"), Template: "server"}, {RequestID: "c", CSR: csr("c")}, {CSR: csr("d")}}
	first, reasons := dana.batchIssue(requests...)
	if want := []string{"", "bad-csr", "not-allowed", "approval-needed", "", "tenant-quota"}; !slices.Equal(reasons, want) {
		t.Fatalf("reasons = %q, want %q", reasons, want)
	}
	if a, c := first[0].Certificate, first[4].Certificate; a.Revision != c.Revision || c.DNS[0] != "c.orders.example" {
		t.Errorf("revisions %d and %d, names %v", a.Revision, c.Revision, c.DNS)
	}
	ada.sealAudit()
	var audited []string
	for _, e := range ada.auditEntries("--actor", "dana") {
		audited = append(audited, e.Action+" "+e.Result)
	}
	if slices.Sort(audited); !slices.Equal(audited, []string{"certificate.issue ok", "certificate.issue ok",
		"certificate.issue refused", "request.deny denied", "request.refuse refused", "request.refuse refused"}) {
		t.Errorf("audited: %q", audited)
	}

	again, reasons := dana.batchIssue(requests[4], issuanceapi.BatchIssueRequest{RequestID: "a", CSR: csr("a")})
	if !slices.Equal(reasons, []string{"", "request-id-used"}) || again[0].Certificate.Chain != first[4].Certificate.Chain {
		t.Errorf("a repeat, and the same ID with another key: %q", reasons)
	}
	eve := ada.holding("eve", "developer", "tenants/default")
	eve.exits(3, eve.run("certificate", "issue-batch", ada.csrFile("a.orders.example"), "--ca", "internal", "--out-dir", t.TempDir()))
}

func TestIssueBatchContinuesWhereItFailed(t *testing.T) {
	t.Parallel()
	u, in, out := newUser(t), t.TempDir(), filepath.Join(t.TempDir(), "new")
	line := "certificate issue-batch --ca internal --out-dir " + out
	for i := range 103 {
		path := filepath.Join(in, fmt.Sprintf("app%d.csr", i))
		if err := os.WriteFile(path, []byte(u.w.CSR(fmt.Sprintf("app%d.example", i))), 0o600); err != nil {
			t.Fatal(err)
		}
		line += " " + path
	}
	u.prints(2, line+" "+u.file("broken.csr", "text"), "broken.csr: ")
	u.prints(2, line+" "+u.file("app7.der", u.w.CSR("other.example")), "would both go to")
	u.prints(0, line+" --dry-run", "103 of 103")
	if _, err := os.Stat(out); err == nil || u.leaves("application") != 0 {
		t.Fatal("a dry run or a bad command line changed something")
	}
	u.ok(u.run("tenant", "set-quota", "default", "--max-certificates-per-day", "101"))
	u.prints(8, line, "app101.csr: failed: tenant default has reached its quota", "2 of 103 requests")
	u.ok(u.run("tenant", "set-quota", "default", "--max-certificates-per-day", "0"))
	if names := u.prints(0, line+" -o name", "app0.pem exists"); strings.Count(names, "tenants/default/certificates/") != 2 {
		t.Errorf("the second run issued %s", names)
	}
	for i := range 103 {
		text, _ := os.ReadFile(filepath.Join(out, fmt.Sprintf("app%d.pem", i)))
		if chain, err := certificate.DecodePEM(text); err != nil || len(chain) < 2 || chain[0].DNSNames[0] != fmt.Sprintf("app%d.example", i) {
			t.Errorf("app%d.pem: %v", i, err)
		}
	}
}
