//go:build components

package commands_test

import (
	"archive/zip"
	"crypto/tls"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
)

// pipeline returns a user without credentials, and an issuer that the rule "deploy" trusts for acme/orders.
func (u user) pipeline(role string) (user, *idtokentest.Issuer) {
	issuer := idtokentest.New(u.t)
	issuer.Now = u.w.Log.Clock.Now
	u.prints(0, "access trust-rule create deploy --issuer "+issuer.URL+" --issuer-ca "+u.file("issuer.pem", issuer.CA)+
		" --claim repository=acme/orders --role "+role, "trustrule:default/deploy", role+" on tenants/default")
	return user{t: u.t, w: u.w, env: map[string]string{"HOME": u.t.TempDir(), "CSM_SERVER": u.w.Server.URL, "CSM_CA_PIN": u.w.Pin}}, issuer
}

func pipelineClaims(repository, audience string) map[string]any {
	return map[string]any{"sub": "repo:" + repository, "repository": repository, "aud": audience, "run_id": "42"}
}

func TestATrustRuleAdmitsOnlyItsPipelineAndOnlyWhileUnchanged(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	job, issuer := ada.pipeline("viewer")
	login := func(code int, rule, repository, audience string, parts ...string) {
		t.Helper()
		token := job.file("token", issuer.Token(t, pipelineClaims(repository, audience)))
		job.env["CSM_API_KEY"] = strings.TrimSpace(job.prints(code, "access trust-rule login "+rule+" --id-token-file "+token, parts...))
	}
	login(7, "deploy", "acme/other", "csm", `repository="acme/other"`)
	login(7, "deploy", "acme/orders", "vault", "another audience")
	login(7, "missing", "acme/orders", "csm", "no trust rule")
	login(0, "deploy", "acme/orders", "csm")
	job.prints(0, "whoami", "trustrule:default/deploy")
	job.prints(0, "cluster list")
	job.prints(3, "cluster create prod --ca internal", "lacks the permission")
	if err := ada.w.Env.Events.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	ada.prints(0, "audit search --action trust-rule.login -o json", "deploy#repo:acme/orders", "deploy#repo:acme/other", `"42"`)

	ada.w.Pass(16 * time.Minute)
	job.prints(7, "cluster list", "has expired")
	login(0, "deploy", "acme/orders", "csm")
	ada.prints(0, "access trust-rule update deploy --ttl 1h", "1h0m0s", "repository=acme/orders")
	ada.prints(0, "access trust-rule get deploy", issuer.URL, "1h0m0s")
	job.prints(7, "cluster list", "has changed")
	login(0, "deploy", "acme/orders", "csm")
	ada.prints(0, "access trust-rule delete deploy --yes")
	job.prints(7, "cluster list")
	if out := ada.prints(0, "access list"); strings.Contains(out, "trustrule") {
		t.Errorf("the deleted rule has kept a role:\n%s", out)
	}
	ada.prints(4, "access grant viewer trustrule:default/deploy --yes", "csm access trust-rule create")
}

func TestATenantsAdministratorGainsNothingByATrustRule(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	_, issuer := ada.pipeline("viewer")
	tom := ada.holderWithoutRole("tom")
	ada.prints(0, "access grant administrator certificate:tom -T default --yes")
	create := "access trust-rule create own --claim sub=a --issuer " + issuer.URL
	tom.prints(3, create, "only an administrator of the system")
	tom.prints(0, create+" --jwks "+tom.file("keys.json", issuer.JWKS), "stored in the rule")
	tom.prints(0, "access trust-rule update deploy --claim sub=a")
	ada.prints(0, "access grant administrator trustrule:default/deploy --system --yes")
	tom.prints(3, "access trust-rule update deploy --claim sub=b", "cannot pass on")
	ada.prints(3, "access revoke administrator certificate:ada --system --yes", "without an administrator")
	ada.prints(0, "access trust-rule list", "administrator on system", "sub=a")
}

func TestAPipelineRunsItsChecksBeforeItGetsACertificate(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	job, issuer := ada.pipeline("developer")
	job.env["CSM_ID_TOKEN"] = issuer.Token(t, pipelineClaims("acme/orders", "csm"))
	ada.prints(0, "app create orders --dns orders.example.com --owner trustrule:default/deploy")
	ada.prints(0, "app create billing --dns billing.example.com")
	dir := filepath.Join(job.env["HOME"], "out")
	run := "pipeline run --trust-rule deploy --out-dir " + dir + " "
	job.prints(3, run+"--certificate billing")
	job.prints(0, run+"--certificate orders --bundle= --fail-on-expiry=")
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"))
	if err != nil || pair.Leaf.DNSNames[0] != "orders.example.com" || pair.Leaf.NotAfter.Sub(ada.w.Log.Clock.Now()) > 24*time.Hour {
		t.Fatal("the files are not a key and a certificate of orders for one day: ", err)
	}

	job.prints(3, run+"--fail-on-expiry 14d", "inventory:list")
	ada.prints(0, "access grant viewer trustrule:default/deploy --yes")
	job.prints(5, run+"--fail-on-findings low", "not assessed")
	job.prints(2, run+"--fail-on-findings severe", "critical")
	job.prints(0, run+"--fail-on-expiry 14d", "the checks passed")
	ada.w.Join(ada.w.Cluster("prod"), "n1").Foreign(pair.Leaf.Raw)
	ada.prints(0, "compliance settings --enforce pci-dss --yes")
	ada.prints(0, "compliance assess")
	job.prints(10, run+"--fail-on-expiry 14d --certificate orders", "CN=orders", "valid until")
	job.prints(10, run+"--fail-on-findings low", "the checks failed")
	if n := ada.leaves("application"); n != 1 {
		t.Errorf("%d certificates were issued, although the checks failed", n)
	}
}

func TestEachRunOfAPipelineGetsItsOwnBundle(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	job, issuer := ada.pipeline("developer")
	job.env["CSM_ID_TOKEN"] = issuer.Token(t, pipelineClaims("acme/orders", "csm"))
	node := ada.w.Join(ada.w.Cluster("prod"), "n1")
	node.Instance.Authenticator = "AllowAllAuthenticator" // so that the bundle needs no Cassandra
	node.Report()
	ada.prints(0, "gateway create main -c prod --host cql.example")
	ada.prints(0, "app create orders --owner trustrule:default/deploy")
	run := "pipeline run --trust-rule deploy --bundle orders -c prod --allow-unrevocable --out-dir " + job.env["HOME"]
	job.prints(0, run)
	job.prints(0, run)
	archive, err := zip.OpenReader(filepath.Join(job.env["HOME"], "secure-connect.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	if _, err := archive.Open("config.json"); err != nil || strings.Count(ada.prints(0, "bundle list -o name"), "orders-ci-") != 2 {
		t.Errorf("want two bundles with a config.json: %v", err)
	}

	ada.prints(0, "approval require --template * --yes")
	job.prints(3, run, "a pipeline cannot ask for")
	job.env["CSM_API_KEY"] = strings.TrimSpace(job.prints(0, "access trust-rule login deploy --id-token-file "+job.file("token",
		job.env["CSM_ID_TOKEN"])))
	job.prints(3, "api POST /v1/account/apiKeys --data {\"label\":\"mine\"}")
}

func TestOneTenantCannotLockTheTrustRuleOfAnother(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	tina, gina := ada.holderWithoutRole("tina"), ada.holderWithoutRole("gina")
	ada.prints(0, "tenant create globex")
	ada.prints(0, "access grant administrator certificate:tina -T default --yes")
	ada.prints(0, "access grant administrator certificate:gina -T globex --yes")
	gina.prints(0, "access trust-rule create deploy -T globex --issuer github --claim repository=globex/shop")
	const update = "access trust-rule update deploy -T globex "

	tina.prints(3, "access grant viewer trustrule:globex/deploy --yes", "another tenant")
	tina.prints(3, "access grant viewer trustrule:globex/missing --yes", "another tenant")
	tina.prints(3, "app create orders --owner trustrule:globex/deploy", "another tenant")
	tina.prints(0, "access grant viewer certificate:gina --yes")
	gina.prints(0, update+"--claim repository=globex/*")

	// Through a group, the rule does get rights that its tenant lacks.
	ada.prints(0, "user group add pipelines trustrule:globex/deploy")
	tina.prints(0, "access grant operator group:pipelines --yes")
	gina.prints(0, update+"--claim repository=globex/shop* --claim ref=main --ttl 5m")
	for _, wider := range []string{"--ttl 6m", "--audience other", "--claim repository=globex/shop*",
		"--claim repository=globex/* --claim ref=main"} {
		gina.prints(3, update+wider, "cannot pass on")
	}
	gina.prints(0, "access trust-rule delete deploy -T globex --yes")
}
