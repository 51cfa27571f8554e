//go:build components

package commands_test

import (
	"archive/zip"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// holding returns another user, who has one role in one scope.
func (u user) holding(name, role, scope string) user {
	_, cert, key := u.w.Holder(name, role, scope)
	other := user{t: u.t, w: u.w, env: maps.Clone(u.env)}
	other.env["CSM_CERT"], other.env["CSM_KEY"] = cert, key
	return other
}

func (u user) csrFile(dns string) string {
	path := filepath.Join(u.t.TempDir(), "app.csr")
	if err := os.WriteFile(path, []byte(u.w.CSR(dns)), 0o600); err != nil {
		u.t.Fatal(err)
	}
	return path
}

func (u user) issueIn(tenant, ca string) result {
	return u.run("certificate", "issue", "-T", tenant, "--ca", ca, "--csr", u.csrFile("app.example"))
}

func TestATenantIsCreatedExportedAndDeleted(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.says(0, u.run("tenant", "create", "acme", "--display-name", "Müller's Söhne"), "acme", "Müller's Söhne")
	u.says(3, u.run("tenant", "create", "acme"), "already exists")
	for _, name := range []string{"Acme", "a b", "", "-", "a/b", strings.Repeat("a", 64)} {
		u.exits(2, u.run("tenant", "create", "--", name))
	}
	u.says(4, u.run("tenant", "get", "acne"), `did you mean "acme"`)
	u.ok(u.run("ca", "create", "main", "-T", "acme", "--region", "eu"))
	u.ok(u.run("cluster", "create", "prod", "-T", "acme", "--ca", "main"))
	leaf := u.ok(u.issueIn("acme", "main")).out
	local := u.holding("tina", "administrator", "tenants/acme")
	if names := local.ok(local.run("tenant", "list", "-o", "name")).out; names != "tenants/acme\n" {
		t.Errorf("the tenant's administrator sees %q", names)
	}

	file := filepath.Join(t.TempDir(), "acme.zip")
	u.says(0, local.run("tenant", "export", "acme", "--out", file), "CAs: 1, clusters: 1, certificates: 3")
	u.says(2, u.run("tenant", "export", "acme", "--out", file), "exists")
	exported := unzip(t, file)
	for name, text := range exported {
		if strings.Contains(text, "PRIVATE KEY") {
			t.Errorf("%s holds a private key", name)
		}
	}
	for name, want := range map[string]string{"tenant.json": "Müller", "authorities.jsonl": "BEGIN CERTIFICATE", "clusters.jsonl": "prod",
		"authorities/main/issuers.jsonl": "eu-1", "roleBindings.jsonl": "tina", "certificates.pem": leaf[:200]} {
		if !strings.Contains(exported[name], want) {
			t.Errorf("%s lacks %q: %.200s", name, want, exported[name])
		}
	}

	remove := []string{"tenant", "delete", "acme", "--reason", "contract ended"}
	u.says(3, u.run(append(remove, "--dry-run")...), "still used by tenants/acme/clusters/prod")
	u.ok(u.byPlan("cluster", "delete", "prod", "-T", "acme", "--reason", "ended"))
	u.says(3, u.run(append(remove, "--dry-run")...), "suspend it first")
	u.ok(u.byPlan("tenant", "suspend", "acme", "--reason", "notice given"))
	local.exits(3, local.run(append(remove, "--dry-run")...))
	u.says(0, u.run(append(remove, "--dry-run")...), "the keys of main (", "can no longer be revoked: 1")
	u.says(3, u.run(append(remove, "--yes")...), "needs the hash of its plan")
	u.says(0, u.byPlan(remove...), "acme is deleted")

	u.says(0, u.run("key", "list"), "shredded")
	u.says(4, u.run("ca", "list", "-T", "acme"), "was deleted", "contract ended")
	u.says(4, u.run("ca", "create", "next", "-T", "acme"), "was deleted")
	u.says(3, u.run("tenant", "create", "acme"), "deleted tenant")
	local.exits(3, local.run("certificate", "list", "-T", "-"))
	if out := u.ok(u.run("tenant", "list")).out + u.run("doctor").out + u.run("status").out; strings.Contains(out, "acme") {
		t.Errorf("the deleted tenant is still shown:\n%s", out)
	}
	u.says(3, u.run("tenant", "delete", "default", "--reason", "x", "--dry-run"), "cannot be deleted")
}

func unzip(t *testing.T, file string) map[string]string {
	z, err := zip.OpenReader(file)
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	out := map[string]string{}
	for _, f := range z.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		out[f.Name] = string(text)
	}
	return out
}

func TestAWriteCreatesItsTenantOnlyIfThatIsTurnedOn(t *testing.T) {
	t.Parallel()
	u := newUserWith(t, func(_ *rest.Deps, s *server.Services) { s.Config.Tenants.CreateOnWrite = true })
	u.says(0, u.run("ca", "create", "main", "-T", "acme", "--dry-run"), "tenant acme does not exist and would be created")
	u.exits(4, u.run("tenant", "get", "acme"))
	u.says(0, u.run("ca", "create", "main", "-T", "acme"), "warning: tenant acme did not exist and was created")
	u.says(0, u.run("tenant", "list"), "acme", "default")
	for _, r := range []result{u.run("ca", "create", "second", "-T", "acme"), u.run("cluster", "create", "c", "--ca", "x", "-T", "typo")} {
		if strings.Contains(r.err, "was created") {
			t.Errorf("a warning without a new tenant: %s", r.err)
		}
	}
	u.says(4, u.run("api", "POST", "/v1/tenants/typo:shred?planOnly=true", "-d", `{"reason":"x"}`), "no tenant")

	strict := newUser(t)
	strict.says(4, strict.run("ca", "create", "main", "-T", "defualt"), `did you mean "default"`, "csm tenant create")
	strict.says(4, strict.run("access", "grant", "viewer", "bob", "-T", "acme", "--yes"), "no tenant")
	strict.ok(strict.run("tenant", "create", "acme"))
	strict.ok(strict.run("ca", "create", "main", "-T", "acme"))
}

func TestASuspensionStopsApplicationsButNotNodes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	node := u.w.Join(u.w.Cluster("prod"), "n1")
	var issued struct{ Name string }
	answer := u.ok(u.run("certificate", "issue", "--ca", "internal", "--csr", u.csrFile("app.example"), "-o", "json")).out
	if err := json.Unmarshal([]byte(answer), &issued); err != nil {
		t.Fatal(err)
	}
	local := u.holding("tina", "administrator", "tenants/default")
	u.ok(u.byPlan("tenant", "suspend", "default", "--reason", "invoice unpaid"))

	u.says(3, u.issueIn("default", "internal"), "was suspended", "invoice unpaid")
	u.says(3, u.run("cluster", "create", "next", "--ca", "internal"), "was suspended")
	node.Install() // fails the test unless the node gets its certificate
	csr, _ := base64.StdEncoding.DecodeString(u.w.CSR("csm1.example"))
	if _, err := u.w.Issue.Issue(t.Context(), issuance.Request{Actor: identity.ControllerID(resttest.TrustDomain, "csm1").String(),
		Tenant: "default", Authority: "tenants/default/authorities/internal", Template: "server", CSR: csr, FromCSR: true}); err != nil {
		t.Errorf("the certificate of the API port: %v", err)
	}
	local.ok(local.run("node", "renew", "prod/n1"))
	local.ok(local.run("certificate", "revoke", issued.Name, "--yes"))
	local.says(0, local.run("tenant", "get"), "suspended since", "invoice unpaid")
	if out := u.run("status").out; !strings.Contains(out, "tenant default is suspended") {
		t.Errorf("status does not warn:\n%s", out)
	}

	local.exits(3, local.run("tenant", "resume", "default", "--reason", "myself"))
	u.ok(u.run("tenant", "resume", "default", "--reason", "paid"))
	u.ok(u.issueIn("default", "internal"))
}

func TestQuotasAndTheRateLimitHoldForOneTenant(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.exits(2, u.run("tenant", "set-quota", "default"))
	u.exits(2, u.run("tenant", "set-quota", "default", "--max-nodes", "-1"))
	u.ok(u.run("tenant", "set-quota", "default", "--max-clusters", "1", "--max-nodes", "1", "--max-cas", "1"))
	u.says(0, u.run("tenant", "set-quota", "default", "--max-certificates-per-day", "1"), "quota of nodes: 0 of 1 used")
	local := u.holding("tina", "administrator", "tenants/default")
	local.exits(3, local.run("tenant", "set-quota", "default", "--max-nodes", "9"))

	node := u.w.Join(u.w.Cluster("prod"), "n1")
	u.says(3, u.run("cluster", "create", "next", "--ca", "internal"), "quota of clusters (1)")
	u.says(3, u.run("cluster", "join-command", "prod/n2", "--dns", "n2.example"), "quota of nodes (1)")
	u.says(3, u.run("ca", "create", "second"), "quota of authorities (1)")
	u.ok(u.issueIn("default", "internal"))
	u.says(3, u.issueIn("default", "internal"), "quota of certificates per day (1)")
	node.Install()
	u.prints(0, "tenant create acme")
	u.ok(u.run("ca", "create", "main", "-T", "acme", "--region", "eu"))
	u.ok(u.issueIn("acme", "main"))
	u.w.Pass(24 * time.Hour)
	u.ok(u.issueIn("default", "internal"))

	u.ok(u.run("tenant", "set-quota", "acme", "--max-requests-per-second", "1"))
	for range 5 {
		u.ok(u.run("bundle", "list", "-T", "acme"))
	}
	u.says(3, u.run("bundle", "list", "-T", "acme"), "limit of requests per second")
	u.ok(u.run("bundle", "list"))
	u.ok(u.run("tenant", "get", "acme"))
	u.w.Pass(time.Second)
	u.ok(u.run("bundle", "list", "-T", "acme"))
}
