//go:build components

package commands_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
)

func TestNotifyExplainsMistakesAndNeverShowsASecret(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const secret = "http://127.0.0.1/services/very-secret" // no loop runs, so nothing connects to it
	file := u.file("slack.url", secret+"\r\n")
	run := func(line string) result {
		return u.run(strings.Fields("notify " + strings.ReplaceAll(line, "FILE", file))...)
	}
	u.ok(run("create system/chat --type slack --secret-file FILE --dry-run"))
	shown := u.ok(run("create system/chat --type slack --secret-file FILE")).out
	for line, want := range map[string]string{
		"create system/chat --type slack --secret-file FILE":                 "already exists",
		"create chat --type slack --secret-file FILE":                        "csm notify settings --allow",
		"create chat --type slack --secret-file FILE -T nope":                "nope",
		"create system/Chat! --type slack --secret-file FILE":                "channel",
		"create system/x --type smtp":                                        "use email, webhook",
		"create system/x --type slack --secret-file FILE --severity urgent":  "info, low, medium",
		"rule add system/chat --for-tenant nope":                             "nope",
		"rule add system/chat --owner alice":                                 "user:",
		"rule add system/chat --resource prod-eu":                            "tenants/default/clusters/prod-eu",
		"rule add system/chat --event certificate.revoked":                   "did you mean certificate.revoke?",
		"rule add system/chat --event certficate":                            "did you mean certificate?",
		"create system/x --type slack --secret-file FILE --event agent-away": "alert:agent-away",
		"rule remove system/chat 1":                                          "at least one rule",
		"rule remove system/chat 2":                                          "no rule",
		"get chat":                                                           "system/NAME",
		"update system/chat":                                                 "no flag",
		"settings --allow https://example.net":                               "not an address",
		"settings --disallow 10.0.0.1":                                       "not in the list",
		"settings --expiry-thresholds 30":                                    "not a time span",
		"settings --expiry-thresholds 90m":                                   "whole hours",
	} {
		if r := run(line); r.code < 2 || !strings.Contains(r.err, want) || strings.Contains(r.err, secret) {
			t.Errorf("%s: exit %d: %s", line, r.code, r.err)
		}
	}
	u.ok(u.run("user", "group", "add", "dba", "certificate:ada"))
	u.wantText(u.ok(run("rule add system/chat --owner group:dba --event alert")).out,
		"--severity info --owner group:dba --event alert")
	u.ok(run("rule add system/chat --event channel.update,alert:agent-away"))
	u.wantText(u.ok(run("settings --allow 10.0.0.0/8 --expiry-thresholds 36h,60d")).out, "10.0.0.0/8", "60d, 36h")
	u.ok(run("create chat --type slack --secret-file FILE"))
	shown += u.ok(run("list -o json")).out + u.ok(u.run("audit", "search", "-o", "json")).out
	if strings.Contains(shown, "very-secret") || !strings.Contains(shown, "tenants/default/channels/chat") {
		t.Error(shown)
	}
	u.ok(run("skip chat --reason stale --yes"))
	u.ok(run("delete system/chat --yes"))
	u.exits(4, run("get system/chat"))
}

// expiryAlerts lets time pass, runs the expiry loop, and returns the open alerts.
func (u user) expiryAlerts(after time.Duration) string {
	u.t.Helper()
	u.w.Pass(after)
	u.w.RunLoop("warn of expiring certificates")
	open, err := alert.List(u.t.Context(), u.w.Log.Store, "")
	if err != nil {
		u.t.Fatal(err)
	}
	var lines []string
	for _, a := range open {
		lines = append(append(lines, a.Summary), a.Items...)
	}
	return strings.Join(lines, "\n")
}

func TestARenewalResolvesTheWarningOfAnApplication(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.run("app", "create", "orders", "--owner", "certificate:ada", "--dns", "orders.example"))
	issue := func(dns string) {
		der, _ := base64.StdEncoding.DecodeString(u.w.CSR(dns))
		csr := u.file("app.csr", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})))
		u.ok(u.run("certificate", "issue", "--csr", csr, "--ca", "internal", "--ttl", "24h"))
	}
	issue("orders.example")
	issue("other.example")
	if open := u.expiryAlerts(17 * time.Hour); open != "" {
		t.Errorf("before renewal is overdue: %s", open)
	}
	u.wantText(u.expiryAlerts(2*time.Hour), "application default/orders: a certificate expires within 1d", "orders.example",
		"tenant default: a certificate expires within 1d", "other.example")
	u.wantText(u.ok(u.run("notify", "alerts")).out, "critical", "certificate-expires", "default/orders")
	u.prints(2, "check expiry", "CRITICAL", "a certificate expires within 1d")
	u.w.Cluster("prod")
	u.prints(0, "check expiry -c prod")
	issue("orders.example")
	if open := u.expiryAlerts(time.Minute); strings.Contains(open, "orders") || !strings.Contains(open, "other.example") {
		t.Errorf("after the renewal: %s", open)
	}
	const ends = "audit search --action alert.resolve -o json"
	u.omits(ends, "NOT renewed")
	u.expiryAlerts((7*24 + 6) * time.Hour)
	u.as(u.w.Admin("ada")).prints(0, ends, "NOT renewed", "other.example", "if it is still in use")
}

func TestCertificatesOnNodesAndInTheirFilesWarn(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const day = 24 * time.Hour
	foreign := func(left time.Duration) []byte {
		key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		now := u.w.Log.Clock.Now()
		c := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "legacy"},
			NotBefore: now.Add(-300 * day), NotAfter: now.Add(left)}
		der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	u.w.Join(u.w.Cluster("prod"), "n1").Install()
	legacy := u.w.Cluster("old")
	first, second, shared := u.w.Join(legacy, "n3"), u.w.Join(legacy, "n2"), foreign(10*day)
	first.Foreign(foreign(400*day), shared)
	second.Foreign(foreign(10*day), shared)
	u.wantText(u.expiryAlerts(time.Minute), "cluster default/old: a found certificate expires within 14d", "CN=legacy",
		"(2 copies)", "cluster default/old: a node certificate expires within 14d", "old/n2, store node, CN=legacy")
	first.Foreign(foreign(400 * day))
	u.ok(u.planned("node", "remove", "old/n2", "--reason", "gone"))
	if open := u.expiryAlerts(time.Minute); open != "" {
		t.Errorf("after the replacement and the removal: %s", open)
	}
	u.wantText(u.expiryAlerts(80*day), "cluster default/prod: a node certificate expires within 14d", "prod/n1, store node")
}

func TestTheDoctorJudgesNodesItselfIfTheDiagnosisFails(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	agent.Agent.Hold = "maintenance"
	agent.Report()
	current := u.exits(10, u.run("doctor")).out
	u.w.Server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = strings.Replace(r.URL.Path, "/diagnosis", "/unknown", 1)
		u.w.Handler.ServeHTTP(w, r)
	})
	u.wantText(u.exits(10, u.run("doctor")).out, current, "a HOLD file")
}
