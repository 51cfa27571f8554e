//go:build components

package commands_test

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// withApprover returns an administrator and a security officer of the tenant default, which requires approvals.
func withApprover(t *testing.T, rules ...string) (ada, sam user) {
	ada = newUser(t)
	ada.ok(ada.run(append([]string{"approval", "require", "--yes"}, rules...)...))
	return ada, ada.holding("sam", "security-officer", "tenants/default")
}

// pending returns the ID of the approval that a command waits for.
func (u user) pending(r result) string {
	u.t.Helper()
	return regexp.MustCompile(`csm approval approve (\w+)`).FindStringSubmatch(u.exits(9, r).err)[1]
}

func (u user) leaves(template string) int {
	u.t.Helper()
	return strings.Count(u.ok(u.run("certificate", "list", "--filter", "template="+template, "-o", "name")).out, "\n")
}

func TestADeveloperGetsACertificateAfterItsApproval(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "server")
	dana, eve := ada.holding("dana", "developer", "tenants/default"), ada.holding("eve", "developer", "tenants/default")
	ada.ok(ada.run("app", "create", "orders", "--owner", "certificate:dana", "--dns", "orders.example"))
	issue := []string{"certificate", "issue", "--ca", "internal", "--csr", ada.csrFile("orders.example")}
	dana.ok(dana.run(issue...)) // the template application needs none
	issue = append(issue, "--template", "server", "--reason", "go-live")
	eve.exits(3, eve.run(issue...)) // a request that would be refused asks for no approval
	dana.says(0, dana.run(append(issue, "--dry-run")...), "a second person must approve")

	id := dana.pending(dana.run(issue...))
	if again := dana.pending(dana.run(issue...)); again != id || strings.Count(sam.run("approval", "list", "-o", "name").out, "\n") != 1 {
		t.Fatalf("the same request asks for %s and %s", id, again)
	}
	dana.exits(9, dana.run("approval", "fetch", id))
	dana.exits(3, dana.run("approval", "approve", id, "--yes"))
	eve.exits(4, eve.run("approval", "get", id))
	if out := eve.ok(eve.run("approval", "list", "-T", "-")).out; strings.Contains(out, id) {
		t.Errorf("another developer sees the request:\n%s", out)
	}
	sam.says(0, sam.run("approval", "get", id), "certificate:dana", "go-live", "orders.example", "template server")
	sam.says(3, sam.run("approval", "approve", id), "not confirmed")
	sam.ok(sam.run("approval", "approve", id, "--yes"))
	ada.exits(4, ada.run("approval", "fetch", id)) // it is dana's alone
	if n := ada.leaves("server"); n != 0 {
		t.Fatalf("%d certificates before the fetch", n)
	}

	out := filepath.Join(t.TempDir(), "orders.pem")
	dana.ok(dana.run("approval", "fetch", id, "--out", out))
	first, _ := os.ReadFile(out)
	if again := dana.ok(dana.run("approval", "fetch", id)).out; again != string(first) || ada.leaves("server") != 1 {
		t.Errorf("a second fetch gives another certificate")
	}
	ada.w.Pass(11 * time.Minute)
	dana.says(3, dana.run("approval", "fetch", id), "was used", "csm certificate export")
	if next := dana.pending(dana.run(issue...)); next == id {
		t.Error("the approval is used twice")
	}
	var types []string
	for _, e := range ada.w.Log.Events(t) {
		if strings.HasSuffix(e.Resource, id) {
			types = append(types, e.Type)
		}
	}
	if !slices.Equal(types, []string{"approval.request", "approval.approve", "approval.begin", "approval.use"}) {
		t.Errorf("audit events: %v", types)
	}
}

func TestAnApprovalHoldsForOneRequestAndExpires(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "*", "--approval-ttl", "1h")
	issue := []string{"certificate", "issue", "--ca", "internal", "--csr", ada.csrFile("app.example")}
	id := ada.pending(ada.run(issue...))
	ada.says(3, ada.run("approval", "approve", id, "--yes"), "your own request")
	sam.says(3, sam.run("approval", "cancel", id), "only the requester")
	sam.ok(sam.run("approval", "approve", id, "--yes"))

	longer := ada.pending(ada.run(append(issue, "--ttl", "29d")...))
	sam.exits(2, sam.run("approval", "deny", longer))
	sam.ok(sam.run("approval", "deny", longer, "--reason", "too long"))
	ada.says(3, ada.run("approval", "fetch", longer), "denied", "too long")
	sam.exits(3, sam.run("approval", "approve", longer, "--yes"))

	otherKey := ada.pending(ada.issueIn("default", "internal"))
	ada.ok(ada.run("approval", "cancel", otherKey))
	sam.says(3, sam.run("approval", "approve", otherKey, "--yes"), "cancelled")

	body, _ := json.Marshal(map[string]string{"authority": "internal", "csr": ada.w.CSR("app.example")})
	if status, text := ada.rest("tenants/default/certificates:issue", string(body), "CSM-Approval", id); status != 403 ||
		!strings.Contains(text, "approval-mismatch") {
		t.Errorf("the approval of another request: %d %s", status, text)
	}

	ada.w.Pass(time.Hour)
	ada.says(3, ada.run("approval", "fetch", id), "expired")
	ada.w.RunLoop("expire approvals")
	ada.says(0, ada.run("approval", "list", "--state", "expired"), id)
	ada.exits(2, ada.run("approval", "list", "--state", "open"))
	if n := ada.leaves("application"); n != 0 {
		t.Errorf("%d certificates were issued", n)
	}
	ada.w.Pass(29 * 24 * time.Hour)
	ada.w.Log.Clock.Advance(48 * time.Hour)
	ada.w.RunLoop("expire approvals")
	ada.w.Pass(0)
	fresh := ada.holding("olga", "administrator", "system")
	fresh.exits(4, fresh.run("approval", "get", id))
}

func TestALostAnswerDoesNotCostTheApprovalOrRepeatItsEffect(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "*")
	for lost := 1; lost <= 4; lost++ { // begin, key, certificate, finish
		issue := []string{"certificate", "issue", "--ca", "internal", "--server-key", "P-384", "--dns", "app.example"}
		id := ada.pending(ada.run(issue...))
		sam.ok(sam.run("approval", "approve", id, "--yes"))
		ada.w.LoseAnswer(lost)
		if ada.run(issue...).code != 0 {
			ada.ok(ada.run(issue...))
		}
		ada.ok(ada.run("approval", "fetch", id))
		if n := ada.leaves("application"); n != lost {
			t.Fatalf("%d certificates for %d approvals", n, lost)
		}
	}
}

func TestDangerousActionsNeedASecondPerson(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "change-policy,export-key,retire-root,shred")
	ada.says(2, ada.run("approval", "require", "--action", "shread", "--yes"), "no action")
	ada.exits(4, ada.run("approval", "require", "--template", "sever", "--yes"))
	ada.exits(2, ada.run("approval", "require", "--approval-ttl", "1s", "--yes"))
	approve := func(r result, shown string) string {
		t.Helper()
		id := ada.pending(r)
		sam.says(0, sam.run("approval", "approve", id, "--dry-run"), shown)
		sam.ok(sam.run("approval", "approve", id, "--yes"))
		return id
	}

	file := filepath.Join(t.TempDir(), "billing.yaml")
	if err := os.WriteFile(file, []byte("base: application\ndescription: first\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	id := approve(ada.run("certificate", "template", "set", "billing", "-f", file), "+description: first")
	ada.exits(4, ada.run("certificate", "template", "get", "billing"))
	ada.ok(ada.run("approval", "fetch", id))
	ada.ok(ada.run("certificate", "template", "get", "billing"))

	var issued struct{ Name string }
	answer := ada.ok(ada.run("certificate", "issue", "--ca", "internal", "--server-key", "P-384", "--dns", "a.example", "-o", "json")).out
	if err := json.Unmarshal([]byte(answer), &issued); err != nil {
		t.Fatal(err)
	}
	take := []string{"certificate", "take-key", issued.Name, "--out", filepath.Join(t.TempDir(), "a.pem")}
	ada.exits(2, ada.run("approval", "fetch", approve(ada.run(take...), "gets the private key")))
	ada.ok(ada.run(take...))

	ada.ok(ada.byPlan("ca", "retire", "internal/eu-1", "--reason", "no root"))
	id = approve(ada.byPlan("ca", "retire", "internal/root", "--reason", "end"), "signs no more certificates")
	ada.ok(ada.run("approval", "fetch", id))
	ada.pending(ada.byPlan("key", "shred", "default", "--reason", "end"))

	// Stricter rules apply at once. Weaker ones need approval, which ends with the rules that it was given for.
	waive := []string{"approval", "waive", "--action", "shred", "--yes"}
	id = approve(ada.run(waive...), "no second person is needed any more for: shred")
	ada.ok(ada.run("approval", "require", "--action", "sign-ca", "--yes"))
	ada.says(6, ada.run("approval", "fetch", id), "plan has changed")
	approve(ada.run(waive...), "shred")
	ada.says(0, ada.run(waive...), "change-policy, export-key, retire-root, sign-ca")
}

func TestACommandWaitsForItsApproval(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "*")
	issue := []string{"certificate", "issue", "--ca", "internal", "--csr", ada.csrFile("app.example"), "--wait"}
	ada.says(9, ada.run(append(issue, "--timeout", "2s")...), "still pending", "csm approval fetch")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan result, 1)
	go func() { done <- ada.runIn(ctx, issue...) }()
	name := strings.TrimSpace(sam.ok(sam.run("approval", "list", "--state", "pending", "-o", "name")).out)
	sam.ok(sam.run("approval", "approve", name, "--yes"))
	ada.says(0, <-done, "BEGIN CERTIFICATE")
}

func TestAnAPIKeyRequestsButNeverApproves(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--template", "*")
	withKey := func(name string) user {
		ada.ok(ada.run("user", "create", name, "--no-password"))
		ada.ok(ada.run("access", "grant", "administrator", name))
		u := user{t: t, w: ada.w, env: maps.Clone(ada.env)}
		u.env["CSM_API_KEY"] = ada.ok(ada.run("user", "apikey", "create", "ci", "--user", name)).out
		return u
	}
	adasKey, bobsKey := withKey("ada"), withKey("bob")
	id := adasKey.pending(adasKey.issueIn("default", "internal"))
	ada.says(3, ada.run("approval", "approve", id, "--yes"), "your own request")
	for _, u := range []user{adasKey, bobsKey} {
		u.says(3, u.run("approval", "approve", id, "--yes"), "an API key cannot approve")
	}
	sam.ok(sam.run("approval", "approve", id, "--yes"))
	adasKey.says(0, adasKey.run("approval", "fetch", id), "BEGIN CERTIFICATE")
}

func TestTheRulesOfApprovalAreShown(t *testing.T) {
	t.Parallel()
	ada, _ := withApprover(t, "--template", "application")
	ada.prints(0, "approval rules", "application")
}
