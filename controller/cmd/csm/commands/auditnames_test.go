//go:build components

package commands_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/audit/auditapi"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func TestAnEventNamesTheUserOfAKeyThatWasDeletedSince(t *testing.T) {
	t.Parallel()
	ada, program := withBob(t)
	ada.prints(0, "access grant operator bob")
	program.env["CSM_API_KEY"] = strings.TrimSpace(ada.prints(0, "user apikey create ci --user bob"))
	program.prints(0, "cluster create ring --ca internal")
	program.prints(3, "tenant create mine")
	ada.sealAudit()
	ada.prints(0, "audit search --actor bob", "user:bob cluster.create", "user:bob request.deny")
	ada.prints(0, "user apikey delete "+program.env["CSM_API_KEY"])
	if e := ada.oneAuditEntry("--actor", "Bob", "--action", "cluster"); e.OnBehalfOf != "user:bob" || !strings.HasPrefix(e.Actor, "apikey:") {
		t.Errorf("%+v", e)
	}
	ada.prints(0, "audit search --resource users/bob --actor certificate:ada", "user.create")
	ada.says(0, ada.run("audit", "search", "--actor", "bop", "--resource", "rink"), `the actor "bop"`, `the resource "rink"`)
	if r := ada.ok(ada.run("audit", "search", "--actor", "bob", "--action", "key.export")); strings.Contains(r.err, "warning") {
		t.Errorf("known names without a common event: %s", r.err)
	}
}

func TestEventsNameCertificatesAndFailedInstallsAndAreFoundAsShown(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	issued, _ := u.batchIssue(issuanceapi.BatchIssueRequest{CSR: u.w.CSR("a.example", "b.example")})
	c := issued[0].Certificate
	if e := u.oneAuditEntry("--resource", "b.example"); e.Details["names"] != "a.example b.example" {
		t.Errorf("%+v", e)
	}
	u.prints(0, "certificate revoke "+c.Name+" --why superseded --yes")
	if e := u.oneAuditEntry("--resource", resource.Last(c.Name)[:12], "--action", "certificate.revoke"); len(e.Items) != 1 ||
		!strings.HasSuffix(e.Items[0], c.Serial+" "+c.Subject) {
		t.Errorf("%q, want %s %s", e.Items, c.Serial, c.Subject)
	}

	u.prints(0, "audit search --resource "+strings.ToUpper(c.Serial), "certificate.issue", "certificate.revoke")
	u.prints(0, "notify silence create system/repair --resource system --until 1h --reason test")
	u.prints(0, "audit search --resource system/repair", "silence.create")

	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	n, err := u.w.Fleet.GetNode(t.Context(), agent.Node)
	u.must(err)
	claim, _, err := u.w.Fleet.Claim(t.Context(), agent.UID, &agentv1.ClaimMoveRequest{Node: agent.Node, Incarnation: agent.Incarnation,
		Store: "node", Generation: n.Stores[0].Generation, Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: "first"})
	u.must(err)
	u.must(u.w.Fleet.Complete(t.Context(), agent.UID, agent.Incarnation,
		&agentv1.ReportMoveRequest{Claim: claim, Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_FAILED, Store: agent.Store, Detail: "disk full"}))
	u.prints(0, "audit search --resource prod/n1 --actor prod/n1 --result failed", "node:prod/n1 move.complete", "disk full")

	for _, e := range u.auditEntries("--limit", "0", "-T", "default") {
		found := u.auditEntries("--actor", resource.ActorName(e.Actor), "--resource", resource.Last(e.Resource), "--limit", "0")
		if !slices.ContainsFunc(found, func(f auditapi.AuditEntry) bool { return f.ID == e.ID }) {
			t.Errorf("not found as shown: %+v", e)
		}
	}
}

func TestInvalidChangesAreRecordedWithinBoundsAndLoginPagesAreNot(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	for _, request := range []string{"GET whoami", "POST whoami:canI", "POST auth:refresh", "GET tenants"} {
		method, path, _ := strings.Cut(request, " ")
		r, err := http.NewRequestWithContext(t.Context(), method, u.w.Server.URL+"/v1/"+path, strings.NewReader("{}"))
		u.must(err)
		r.Header.Set("Content-Type", "application/json")
		response, err := u.w.Client(nil).Do(r)
		u.must(err)
		if response.Body.Close(); response.StatusCode != http.StatusUnauthorized {
			t.Errorf("%s: %s", request, response.Status)
		}
	}
	u.prints(4, "cluster get absent")
	u.batchIssue(slices.Repeat([]issuanceapi.BatchIssueRequest{{CSR: "not a request"}}, 30)...)
	u.sealAudit()
	if e := u.oneAuditEntry("--result", "denied"); e.Details["request"] != "GET /v1/tenants" {
		t.Errorf("%+v", e)
	}
	if all := u.auditEntries("--result", "refused"); len(all) != 10 || all[9].RefusedReason != "bad-csr" {
		t.Errorf("%+v", all)
	}
	u.prints(0, "api GET /v1/"+events.Name+":export?from=1&to=3")
	u.sealAudit()
	if e := u.oneAuditEntry("--action", "audit.export"); e.Details["from"] != "1" || e.Details["events"] != "2" {
		t.Errorf("%+v", e)
	}
}

func TestARefusalRecordsNoSecretThatItQuotes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const secret = "0123hidden456789abcdef"
	forms := []string{"https://chat.example/services/%s", "smtp://ada:%s@mail.example", "csmk_id_%s"}
	for _, form := range forms {
		body := `{"keySha256": "` + fmt.Sprintf(form, secret) + `"}`
		u.says(2, u.run("api", "POST", "/v1/tenants/default/certificates:revoke", "-d", body), secret)
	}

	// csm would not send a private key.
	response, err := u.w.Client(&u.w.Ada).Post(u.w.Server.URL+"/v1/tenants/default/certificates:revoke", "application/json",
		strings.NewReader(`{"keySha256": "-----BEGIN EC PRIVATE KEY-----\n`+secret+`"}`))
	u.must(err)
	u.must(response.Body.Close())

	u.prints(2, "api POST /v1/system/users/csmk_id_"+secret+":setPassword -d {}")
	u.sealAudit()
	all := u.auditEntries("--action", "request.refuse")
	if text := fmt.Sprintf("%+v", all); len(all) != len(forms)+2 || strings.Contains(text, "hidden") || !strings.Contains(text, "chat.example") {
		t.Error(text)
	}
}

func TestTheJoinCommandOfATenantsOperatorNamesTheControllers(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	olga := ada.holding("olga", "operator", ada.w.Cluster("prod"))
	olga.prints(0, "cluster join-command prod/n2 --ip 127.0.1.2", "--controllers "+ada.w.Config.AgentsAddress())
}
