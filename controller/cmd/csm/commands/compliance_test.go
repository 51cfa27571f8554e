//go:build components

package commands_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// withFindings issues n certificates that a rule of the tenant wants revoked, and returns their findings.
func (u user) withFindings(n int) []string {
	u.t.Helper()
	for i := range n {
		u.ok(u.run("certificate", "issue", "--ca", "internal", "--csr", u.csrFile(fmt.Sprintf("app%d.test.example", i))))
	}
	u.ok(u.run("compliance", "profile", "set", "ours", "--yes", "-f", u.file("ours.yaml", `title: Ours
rules:
  - id: no-test
    title: No test names
    subject: certificate
    require: '!certificate.dns.exists(n, n.endsWith(".test.example"))'
    actions: [renew, revoke]
`)))
	return u.findings("ours.no-test")
}

func (u user) findings(rule string) []string {
	u.t.Helper()
	u.w.RunLoop("assess compliance")
	return strings.Fields(u.ok(u.run("compliance", "finding", "list", "--rule", rule, "-o", "name")).out)
}

func (u user) remediations(state string) int {
	u.t.Helper()
	return strings.Count(u.ok(u.run("compliance", "finding", "remediations")).out, " "+state+" ")
}

func TestARingDoesNotMeetCNSAAndUnreportedSettingsAreUnknown(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.says(4, u.run("compliance", "status"), "not been assessed")
	cluster := u.w.Cluster("prod")
	u.w.Join(cluster, "silent")
	a := u.w.Join(cluster, "n1")
	a.Instance.Internode = &agentv1.TLSSection{Enabled: true, Mode: "all", ClientAuth: "true"}
	a.Report()
	u.says(0, u.run("compliance", "assess"), "pci-dss", "does not certify")
	u.says(0, u.run("compliance", "status", "cnsa-2", "verification"), "not-met", "prod/n1: verifies post-quantum signatures: no")
	u.says(0, u.run("compliance", "status", "cis-cassandra", "5.1"), "0 met, 0 not met", "Cassandra does not run")
	u.says(0, u.run("compliance", "status", "fips-140", "800-52"), "0 met, 0 not met")
	u.says(4, u.run("compliance", "status", "pci"), "pci-dss")
	u.says(2, u.run("compliance", "profile", "set", "ours", "--yes", "-f",
		u.file("bad.yaml", "title: Ours\nrules:\n  - {id: a, title: A, subject: node, require: node.verison == 1}\n")), "bad.yaml:3")
	u.says(2, u.run("compliance", "settings", "--enforce", "pci", "--yes"), "pci-dss")
	if len(u.findings("node-verifies-post-quantum")) != 0 || len(u.findings("node-authentication")) != 1 {
		t.Error("only the baseline raises findings at first")
	}
}

func TestAutomaticRemediesObeyFreezesExceptionsAndTheBudget(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	found := u.withFindings(5)
	u.oneAuditEntry("--action", "finding.open")
	u.says(0, u.run("compliance", "finding", "accept", found[0], "--ttl", "30d", "--reason", "pilot"), "accepted", "pilot")
	u.exits(2, u.run("compliance", "finding", "accept", found[1], "--ttl", "400d", "--reason", "for ever"))
	u.says(0, u.run("compliance", "finding", "assign", found[1], "payments"), "payments")
	u.ok(u.run("compliance", "settings", "--automatic", "revoke", "--budget", "3", "--yes"))
	automate := func(want int) {
		t.Helper()
		for range 6 {
			u.w.RunLoop("start remediations")
		}
		if got := u.remediations("succeeded"); got != want {
			t.Fatalf("%d remediations, want %d", got, want)
		}
	}
	u.must(u.w.Fleet.Freeze(t.Context(), "tenants/default", "audit week", time.Time{}, "ada"))
	automate(0)
	u.says(3, u.run("compliance", "finding", "remediate", found[1], "--yes"), "frozen")
	u.must(u.w.Fleet.Unfreeze(t.Context(), "tenants/default", "over", "ada"))
	automate(3)
	u.w.Pass(25 * time.Hour)
	u.findings("ours.no-test")
	automate(4)
	u.w.Pass(time.Hour)
	if left := u.findings("ours.no-test"); len(left) != 1 || left[0] != found[0] {
		t.Errorf("findings left: %v", left)
	}
}

func TestARemedyCanNeedApproval(t *testing.T) {
	t.Parallel()
	ada, sam := withApprover(t, "--action", "remediate")
	finding := ada.withFindings(1)[0]
	ada.says(0, ada.run("compliance", "settings", "--automatic", "revoke", "--yes"), "none runs automatically")
	ada.w.RunLoop("start remediations")
	viewer := ada.holding("vic", "viewer", "tenants/default")
	viewer.exits(3, viewer.run("compliance", "finding", "remediate", finding, "--yes"))
	id := ada.pending(ada.run("compliance", "finding", "remediate", finding, "--yes"))
	if ada.remediations("succeeded") != 0 {
		t.Fatal("the remedy ran without approval")
	}
	sam.ok(sam.run("approval", "approve", id, "--yes"))
	ada.says(0, ada.run("compliance", "finding", "remediate", finding, "--yes"), "succeeded")
}

func TestTheFirstFailureStopsAutomaticRemedies(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.runningRing(func(*resttest.Agent) {})
	u.ok(u.run("compliance", "profile", "set", "ring", "--yes", "-f", u.file("ring.yaml",
		"title: Ring\nrules: [{id: all, title: All, subject: ring, severity: high, require: 'false', actions: [rollout]}]\n")))
	u.withFindings(1)
	u.ok(u.run("compliance", "settings", "--automatic", "rollout,revoke", "--yes"))
	step := func() {
		u.w.RunLoop("follow remediations")
		u.w.RunLoop("start remediations")
	}
	step()
	step()
	if u.remediations("running") != 1 || u.remediations("succeeded") != 0 {
		t.Fatalf("one rollout should run alone:\n%s", u.run("compliance", "finding", "remediations").out)
	}
	rollouts, err := u.w.Rollouts.List(t.Context(), "tenants/default/clusters/-", 1)
	u.must(err)
	u.must(u.w.Rollouts.Set(t.Context(), rollouts[0].Name, "abort", "test", "ada"))
	step()
	if u.remediations("failed") != 1 || u.remediations("succeeded") != 0 {
		t.Fatalf("the failure should stop the revocation:\n%s", u.run("compliance", "finding", "remediations").out)
	}
	u.says(0, u.run("compliance", "settings"), "csm compliance resume")
	u.ok(u.run("compliance", "resume"))
	if step(); u.remediations("succeeded") != 1 {
		t.Error("nothing ran after the resume")
	}
}

func TestAProfileIsShownAndDeletedWithItsFindings(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	finding := u.withFindings(1)[0]
	u.prints(0, "compliance profile list", "baseline", "pci-dss", "ours")
	u.prints(0, "compliance profile get ours", "id: no-test")
	u.prints(0, "compliance finding accept "+finding+" --ttl 30d --reason pilot")
	u.prints(0, "compliance finding get "+finding, "accepted", "pilot", "No test names")
	u.prints(0, "compliance finding reopen "+finding, "open")
	u.omits("compliance finding get "+finding, "pilot")
	u.prints(0, "compliance profile delete ours --yes")
	u.prints(4, "compliance profile get ours")
	u.prints(0, "compliance assess")
	u.omits("compliance finding list", "ours.no-test")
}
