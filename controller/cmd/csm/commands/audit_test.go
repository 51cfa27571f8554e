//go:build components

package commands_test

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit/auditapi"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// sealAudit does what the loops of a controller do.
func (u user) sealAudit() {
	u.t.Helper()
	if err := u.w.Env.Events.Flush(u.t.Context()); err != nil {
		u.t.Fatal(err)
	}
	for range 2 { // the first signature is an event itself
		u.w.RunLoop("seal the audit log")
		u.w.RunLoop("sign audit checkpoints")
	}
}

func (u user) auditEntries(args ...string) []auditapi.AuditEntry {
	u.t.Helper()
	var list struct{ Items []auditapi.AuditEntry }
	if err := json.Unmarshal([]byte(u.ok(u.run(append([]string{"audit", "search", "-o", "json"}, args...)...)).out), &list); err != nil {
		u.t.Fatal(err)
	}
	return list.Items
}

func (u user) oneAuditEntry(args ...string) auditapi.AuditEntry {
	u.t.Helper()
	all := u.auditEntries(args...)
	if len(all) != 1 {
		u.t.Fatalf("%v finds %+v", args, all)
	}
	return all[0]
}

func TestTheAuditLogSaysWhoTriedWhatAndWhatChanged(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	certificate, _, _ := u.w.Viewer("watcher")
	u.exits(3, u.as(certificate).run("cluster", "create", "forbidden", "--ca", "internal"))
	u.ok(u.run("cluster", "create", "prod", "--ca", "internal", "--reason", "=HYPERLINK(1)"))
	u.exits(3, u.run("cluster", "create", "prod", "--ca", "internal"))
	u.ok(u.run("certificate", "policy", "set", "names", "-f", u.file("on.yaml", "rules:\n- {name: all, require: 'true', message: never}\n")))
	u.ok(u.run("certificate", "policy", "set", "names", "-f", u.file("off.yaml", "rules: []\n"), "--yes"))
	agent := u.w.Join("tenants/default/clusters/prod", "n1")
	u.sealAudit()

	if e := u.oneAuditEntry("--actor", "watcher"); e.Result != "denied" || e.Source != "127.0.0.1" ||
		e.Details["permission"] != "cluster:create" ||
		e.Resource != "tenants/default/clusters" || e.Tenant != "default" {
		t.Errorf("a denied request: %+v", e)
	}
	if e := u.oneAuditEntry("--action", "cluster.create", "--result", "ok"); !strings.HasSuffix(e.After["cluster.authority"],
		"/internal") ||
		e.Source != "127.0.0.1" || e.Command != "csm.cluster.v1.CreateCluster" {
		t.Errorf("a change: %+v", e)
	}
	if e := u.oneAuditEntry("--actor", "ada", "--filter", "refused=true"); e.Action != "cluster.create" ||
		!strings.Contains(e.Refused, "prod") {
		t.Errorf("a refusal: %+v", e)
	}
	if e := u.oneAuditEntry("--security", "--severity", "HIGH", "--resource", "policies/names", "--since",
		"1d"); e.Action != "policy.disable" ||
		!strings.Contains(e.Before["text"], "never") {
		t.Errorf("a policy that was switched off: %+v", e)
	}
	before := len(u.w.Log.Events(t))
	agent.Report()
	if applied := u.w.Log.Store.Applied(); len(u.w.Log.Events(t)) != before {
		t.Error("an agent's reconnect is an event")
	} else if u.sealAudit(); u.w.Log.Store.Applied() != applied {
		t.Error("an idle system made a checkpoint")
	}

	rows, err := csv.NewReader(strings.NewReader(u.ok(u.run("audit", "search", "--csv", "--resource", "clusters/prod",
		"--action", "cluster")).out)).ReadAll()
	if err != nil || len(rows) != 2 || !slices.Contains(rows[1], "'=HYPERLINK(1)") {
		t.Errorf("%q, %v", rows, err)
	}
	u.says(0, u.run("audit", "search", "--action", "clustr.create"), "does not list")
	u.says(2, u.run("audit", "search", "--result", "forbidden"), "ok, denied, refused or failed")
	u.says(2, u.run("audit", "search", "--since", "yesterday"), "is not a time")
	u.says(0, u.run("audit", "search", "--resource", "prod"), "cluster.create")
	u.says(2, u.run("audit", "search", "--actor", "a", "--filter", "actor=b"), "given twice")

	declared := u.ok(u.run("audit", "actions", "-o", "name")).out
	for _, e := range u.w.Log.Events(t) {
		if !slices.Contains(strings.Fields(declared), e.Type) {
			t.Errorf("no feature declares %s, the event of %s", e.Type, e.Command)
		}
	}
}

func TestATenantsAuditorSeesOnlyThatTenant(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.run("tenant", "create", "rival"))
	u.ok(u.run("ca", "create", "hidden", "-T", "rival"))
	u.w.Cluster("prod")
	certificate, _, _ := u.w.Viewer("tess")
	u.ok(u.run("access", "revoke", "viewer", "certificate:tess", "--system", "--yes"))
	u.ok(u.run("access", "grant", "auditor", "certificate:tess"))
	u.sealAudit()
	tess := u.as(certificate)

	own := tess.auditEntries("--limit", "0")
	if len(own) == 0 || len(own) != len(u.auditEntries("-T", "default", "--limit", "0")) ||
		slices.ContainsFunc(own, func(e auditapi.AuditEntry) bool { return e.Tenant != "default" }) {
		t.Errorf("%+v", own)
	}
	hidden := u.auditEntries("-T", "rival")[0]
	seq, _ := json.Marshal(hidden.Seq)
	tess.exits(3, tess.run("audit", "search", "-T", "rival"))
	tess.exits(3, tess.run("api", "GET", "/v1/tenants/rival/auditEntries"))
	tess.exits(3, tess.run("audit", "custody", hidden.Resource))
	tess.exits(3, tess.run("audit", "export", "-T", "rival"))
	tess.says(3, tess.run("audit", "prove", string(seq)), "withheld")
	if found := tess.auditEntries("--resource", "tenants/rival/"); len(found) > 0 {
		t.Errorf("%+v", found)
	}
	tess.says(0, tess.run("audit", "search", "--resource", "hidden"), "no event that you may see")
	export := tess.ok(tess.run("audit", "export")).out
	if strings.Contains(export, "rival") || !strings.Contains(export, "clusters/prod") {
		t.Errorf("%s", export)
	}
	file := u.file("tenant.jsonl", export)
	u.says(10, u.run("audit", "verify", file), "--allow-withheld")
	u.says(0, u.run("audit", "verify", file, "--allow-withheld"), "withheld")
	u.exits(4, u.run("audit", "export", "-T", "typo"))
}

func TestCustodyTellsTheLifeOfAKeyAndOfANodesCertificate(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	steps := func(name string) string {
		t.Helper()
		var c auditapi.AuditCustody
		if err := json.Unmarshal([]byte(u.ok(u.run("audit", "custody", name, "-o", "json")).out), &c); err != nil {
			t.Fatal(err)
		}
		var actions []string
		for _, e := range c.Entries {
			actions = append(actions, e.Action)
		}
		return strings.Join(actions, " ")
	}
	newest := func() auditapi.AuditEntry { return u.auditEntries("--action", "certificate.issue")[0] }
	for _, name := range []string{"other", "app"} {
		u.ok(u.run("certificate", "issue", "--server-key", "P-384", "--ca", "internal", "--dns", name+".example", "--out",
			filepath.Join(t.TempDir(), "app.pem")))
	}
	app := newest()
	short := filepath.Base(app.Resource)[:10]
	u.ok(u.run("api", "POST", "/v1/"+app.Resource+":revoke", "-d", `{"reason":"keyCompromise"}`))
	revocation := u.oneAuditEntry("--action", "certificate.revoke")
	if at, err := state.Read(t.Context(), u.w.Log.Store, func(ctx context.Context, q state.Querier) (time.Time, error) {
		return state.AppliedAt(ctx, q, revocation.Revision)
	}); err != nil || !at.Equal(revocation.Time) {
		t.Errorf("revocation lists would date the revocation %v, %v", at, err)
	}
	want := regexp.MustCompile(`^key.generate certificate.issue key.export (key.discard )?certificate.revoke$`)
	for _, name := range []string{short, app.Details["serial"], "certificateKeys/" + app.Details["keySha256"]} {
		if got := steps(name); !want.MatchString(got) {
			t.Errorf("%s: %s", name, got)
		}
	}
	u.says(0, u.run("audit", "custody", short), "revoked", "keyCompromise", "127.0.0.1")

	prod := u.w.Cluster("prod")
	u.w.Join(prod, "n1").Install()
	if got := steps(newest().Resource); got != "node.join move.claim certificate.issue move.complete" {
		t.Errorf("a node's certificate: %s", got)
	}
	if got := steps(app.Details["issuer"]); !strings.HasPrefix(got, "key.create issuer.create") {
		t.Errorf("an issuer: %s", got)
	}
	u.exits(4, u.run("audit", "custody", strings.Repeat("0", 64)))
}

func TestMistakesWithAuditFilesAreExplained(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.sealAudit()
	export := filepath.Join(t.TempDir(), "audit.jsonl")
	u.ok(u.run("audit", "export", "--out", export))
	note := u.ok(u.run("audit", "checkpoint")).out
	keys, mailed := u.file("keys", u.ok(u.run("audit", "keys")).out), u.file("mailed", "\ufeff\r\n"+strings.ReplaceAll(note, "\n", " \r\n"))
	u.says(0, u.run("audit", "verify", export, "--keys", keys, "--checkpoint", mailed), "begins with")
	u.says(0, u.run("audit", "verify", export), "without --keys")
	u.says(0, u.run("audit", "prove", "3", "--checkpoint", mailed), "event 3:", "begins with")
	u.says(3, u.run("audit", "export", "--out", export), "exists")
	u.says(2, u.run("audit", "export", "--out", filepath.Join(export+".d", "x")), "cannot be written")
	u.says(2, u.run("audit", "verify", export, "--keys", mailed), "csm audit keys")
	u.says(2, u.run("audit", "verify", export, "--checkpoint", keys), "csm audit checkpoint")
	u.says(2, u.run("audit", "verify", t.TempDir()), "cannot be read")
	u.says(10, u.run("audit", "verify", keys), "not the header")
	u.says(10, u.run("audit", "prove", "3", "--signatures", "2"), "only csm1")
	u.says(2, u.run("audit", "prove"), "column SEQ")
	u.says(4, u.run("audit", "prove", "999999"), "no event 999999")
	u.says(0, u.run("audit", "prove", "0"), "event 0:")
}
