//go:build components

package commands_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const revokeExposed = "revoke what compromised keys expose"

func withSelfRenewal(t *testing.T) user {
	u := newUser(t)
	u.prints(0, quickAlerts)
	u.prints(0, "app create orders --dns orders.example --ca internal --self-renewal --owner group:corp/shop")
	return u
}

// operatorWithKey creates a user, and returns a csm that uses that user's API key.
func (u user) operatorWithKey(name string) user {
	u.prints(0, "user create "+name+" --no-password")
	u.prints(0, "access grant operator "+name+" --yes")
	key := u.ok(u.run("user", "apikey", "create", "laptop", "--user", name))

	other := u.anonymous()
	other.env["HOME"], other.env["CSM_API_KEY"] = u.env["HOME"], strings.TrimSpace(key.out)
	return other
}

// requestPEM writes a key and a certificate of the application orders for one day into a file.
func (u user) requestPEM(file string) {
	u.t.Helper()
	u.must(os.RemoveAll(u.path(file)))
	u.prints(0, "certificate issue --app orders --server-key P-384 --ttl 1d --out ~/"+file)
}

func (u user) pairIn(file string) tls.Certificate {
	u.t.Helper()
	pair, err := tls.LoadX509KeyPair(u.path(file), u.path(file))
	u.must(err)
	return pair
}

func (u user) sumIn(file string) string {
	return certificate.Hex(certificate.Fingerprint(u.pairIn(file).Leaf.Raw))
}

func (u user) copyFile(from, to string) { u.file(to, string(u.read(u.path(from)))) }

func (u user) holderAt(file string) string {
	u.t.Helper()
	return u.find(`(orders/\w+) +\S+/`+file, u.prints(0, "app holder list orders"))
}

// saveState returns a function that restores the present state, as from a backup.
func (u user) saveState() (restore func()) {
	pinned, err := u.w.Log.Store.Pin()
	u.must(err)
	defer pinned.Release()
	var saved bytes.Buffer
	_, err = pinned.Write(&saved)
	u.must(err)

	return func() {
		u.must(u.w.Log.Store.Restore(io.NopCloser(bytes.NewReader(saved.Bytes()))))
		u.beginEra(restored.FromBackup)
	}
}

func TestAnAlertEndsOnlyWhenItsHolderUsesASuccessor(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.requestPEM("a.pem")
	u.copyFile("a.pem", "b.pem")
	u.copyFile("a.pem", "gone.pem")
	for _, file := range []string{"~/a.pem", "~/b.pem", "~/gone.pem"} {
		u.refreshes(0, file, "true")
	}

	u.wantText(u.expiryAlerts(20*time.Hour), "3 certificates")
	u.refreshes(0, "~/a.pem", "true")
	u.refreshes(8, "~/b.pem", "false")
	u.wantText(u.expiryAlerts(2*time.Hour), "2 certificates", "b.pem", "gone.pem")
	u.settleAlerts()
	u.prints(0, "notify alerts", "holder-failing", "the hook failed")
	u.prints(0, "app holder get "+u.holderAt("b.pem"), "failing", u.sumIn("gone.pem"))
	u.prints(0, "inventory expiries --owner group:corp/shop --renewed-by person", "b.pem")
	u.wantText(u.w.Scrape(), `csm_holders{state="failing"} 1`)

	u.refreshes(0, "~/b.pem", "true")
	u.settleAlerts()
	u.omits("notify alerts", "holder-failing")
	u.wantText(u.expiryAlerts(10*24*time.Hour), "has expired", "gone.pem")

	u.prints(0, "app holder dismiss --yes "+u.holderAt("gone.pem"))
	for _, file := range []string{"a.pem", "b.pem"} {
		u.requestPEM(file)
		u.refreshes(0, "~/"+file, "true")
	}
	u.settleAlerts()
	u.omits("notify alerts", "orders")
}

func TestAKeyCompromiseCoversTheRenewalsWithNewKeys(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.requestPEM("leaked.pem")
	u.requestPEM("other.pem")
	u.copyFile("leaked.pem", "thief.pem")
	u.refreshes(0, "~/thief.pem --force", "true")
	if certificate.SameKey(u.pairIn("leaked.pem").Leaf.PublicKey, u.pairIn("thief.pem").Leaf.PublicKey) {
		t.Error("got the same key after a renewal, want a new one")
	}

	revoke := "certificate revoke --why keyCompromise " + u.sumIn("leaked.pem")
	u.prints(0, revoke+" --dry-run", "also revoked", u.sumIn("thief.pem")[:12], "stops: the self-renewal")
	u.prints(0, revoke+" --yes")
	u.w.RunLoop(revokeExposed)
	u.prints(0, "certificate get "+u.sumIn("thief.pem"), "keyCompromise")
	u.refreshes(0, "~/other.pem --force", "true")

	u.w.Pass(25 * time.Hour)
	u.w.RunLoop("prune holders")
	u.omits("app holder list", "thief.pem")
	u.prints(0, "app holder list", "other.pem", "expired")
}

func TestAKeyCompromiseEndsTheBundle(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(0, "app create orders --self-renewal")
	u.prints(0, "bundle create orders --role shop_reader --out ~/b.zip")
	u.prints(0, "api GET /v1/tenants/default/bundles/orders-prod/connection", `"gateway": false`, "contactPoints")
	revoke := "certificate revoke " + u.file("first.pem", unzip(t, u.path("b.zip"))["cert"])
	u.refreshes(0, "~/b.zip --force", "true")

	u.prints(0, revoke+" --dry-run", "also revoked: the database login of version 1", "no open connection")
	u.prints(0, revoke+" --why keyCompromise --yes")
	u.w.RunLoop(revokeExposed)
	u.omits("bundle get orders-prod -o json", `"active"`)
}

func TestRenewalsOutlastTheirRequesterWhoseKeysAreListed(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	dev := u.operatorWithKey("dev")
	dev.requestPEM("laptop.pem")
	dev.requestPEM("unused.pem")
	u.refreshes(0, "~/laptop.pem --force", "true")
	for _, search := range []string{"--actor user:dev", "--actor orders", "--resource tenants/default/applications/orders"} {
		u.prints(0, "audit search --action certificate.issue -o json "+search, u.sumIn("laptop.pem"))
	}

	u.prints(0, "user disable dev --dry-run", "has seen: the key of a certificate of orders", u.sumIn("laptop.pem")[:16], u.sumIn("unused.pem")[:16])
	u.confirms("user disable dev")
	u.refreshes(0, "~/laptop.pem --force", "true")

	unused := u.sumIn("unused.pem")[:16]
	u.prints(0, "certificate revoke "+unused+" --why keyCompromise --yes")
	u.omits("user get dev", unused)

	u.confirms("user delete dev")
	u.refreshes(0, "~/laptop.pem --force", "true")
}

func TestAChangeNamesTheRenewalsThatItStops(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.requestPEM("a.pem")
	u.refreshes(0, "~/a.pem", "true")
	u.file("policy.yaml", "rules: [{name: none, require: 'false', message: closed}]")

	for _, change := range []string{"app update orders --self-renewal=false", "app update orders --dns other.example",
		"app update orders --template server", "app delete orders", "approval require --template application",
		"tenant suspend default --reason test", "certificate policy set closed -f ~/policy.yaml", "ca retire internal/eu-1 --reason test"} {
		u.prints(0, change+" --dry-run", "stops: the self-renewal", "a.pem")
	}
	u.omits("app update orders --description shop", "stops")

	u.confirms("tenant suspend default --reason test")
	u.refreshes(3, "~/a.pem --force", "true")
	u.prints(0, "app holder list -o wide", "failing", "suspended")
}

func TestHoldersSurviveARestore(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.requestPEM("a.pem")
	u.requestPEM("leaked.pem")
	leaked := u.sumIn("leaked.pem")
	restore := u.saveState()
	u.requestPEM("late.pem")
	for _, file := range []string{"~/a.pem", "~/a.pem", "~/leaked.pem"} {
		u.refreshes(0, file+" --force", "true")
	}

	restore()
	u.refreshes(0, "~/a.pem", "false")
	u.refreshes(7, "~/late.pem", "true", "after a restored backup")
	u.wantText(u.run("backup", "review", "-o", "json").out,
		"renewed after the backup: "+u.holderAt("a.pem"), "cannot renew: "+u.holderAt("late.pem"))

	u.prints(0, "certificate revoke --yes "+leaked)
	u.confirms("backup resume")
	u.refreshes(3, "~/leaked.pem", "true", "is revoked")
	u.refreshes(0, "~/a.pem", "true", "ran the hook")
	u.prints(0, "certificate get "+u.sumIn("a.pem"), "active")
}

func TestABundleThatRenewedAfterTheBackupRenewsAfterARestore(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(0, "app create orders --self-renewal")
	u.prints(0, "bundle create orders --role shop_reader --ttl 1d --out ~/b.zip")
	u.refreshes(0, "~/b.zip", "true")
	restore := u.saveState()
	u.refreshes(0, "~/b.zip --force", "true")
	lost := unzip(t, u.path("b.zip"))["cert"]

	restore()
	u.refreshes(0, "~/b.zip", "false", "the files are current")
	u.confirms("backup resume")
	u.refreshes(0, "~/b.zip", "true", "ran the hook")

	if unzip(t, u.path("b.zip"))["cert"] == lost {
		t.Error("got the certificate that the restore lost, want a new one")
	}
	u.refreshes(0, "~/b.zip --force", "true", "ran the hook")
}

func TestTheExpiryListHasEachApplicationAndConnection(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.requestPEM("a.pem")
	u.prints(0, "app create billing --dns billing.example --ca internal --owner group:corp/billing")
	u.prints(0, "certificate issue --app billing --server-key P-384 --out ~/b.pem")
	u.prints(0, "inventory expiries --kind application", "application orders", "application billing")
	u.prints(0, "inventory expiries --owner group:corp/billing", "application billing")

	ca := u.file("ca.pem", string(certificate.EncodeDER(u.expiringIn(5, "corp").Certificate[0])))
	u.w.Expiries.Files["vault.ca"], u.w.Expiries.Files["s3.ca"] = ca, u.path("missing.pem")
	u.prints(0, "notify create system/siem --type syslog --url tls://127.0.0.1:1 --trust-file "+ca)
	u.prints(0, "inventory expiries", "CN=corp in vault.ca", "CN=corp in channel siem", "unreadable file in s3.ca")
	u.wantExpiryWarning("system/channels/siem", health.Warning)
}

func TestAGrantWarnsWhenItLimitsAPermanentRole(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "access grant auditor group:corp/audit --yes")
	u.prints(0, "access grant auditor group:corp/audit --yes --ttl 1h", "permanent role temporary")
	u.omits("access grant auditor group:corp/audit --yes --ttl 2h", "permanent role")
}

func TestASilenceTakesTheShortNameOfANode(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ringOf("dev", "n1")
	const create = "notify silence create disk --resource dev/n1 --until 1h --reason repair"
	u.prints(0, create, "clusters/dev/nodes/n1")
	u.prints(3, create, "to extend it")
}

func TestAPreferredLifetimeStaysWithinTheTemplate(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "certificate template set short --yes -f "+u.file("t.yaml", "{base: server, validity: {default: 10d, max: 45d}}"))

	for template, days := range map[string]int{"server": 90, "short": 45} {
		_, answer := u.rest("tenants/default/certificates:issue",
			fmt.Sprintf(`{"authority": "internal", "template": %q, "csr": %q, "preferredValidity": "2160h"}`, template, u.w.CSR("a.example")))
		u.wantText(answer, `"notAfter":"`+u.w.Log.Clock.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly))
	}
}
