//go:build components

package commands_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/inventory/expiry"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// passDays records the uses so far, and lets time pass.
func (u user) passDays(n time.Duration) {
	u.w.RunLoop("record the use of client certificates")
	u.w.RunLoop("record the use of API keys")
	u.w.Pass(n * 24 * time.Hour)
}

// wantExpiryWarning compares the severity of the condition about a resource. "" means none.
func (u user) wantExpiryWarning(name, severity string) {
	u.t.Helper()
	conditions, err := u.w.Expiries.Conditions(u.t.Context())
	u.must(err)
	var got string
	for _, c := range conditions {
		if c.Resource == name {
			got = c.Severity
		}
	}
	if got != severity {
		u.t.Errorf("%s: severity %q, want %q: %v", name, got, severity, conditions)
	}
}

func TestAnAdministratorStaysLoggedInUntilIdleOrReplaced(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	unused, oldCopy := ada.as(ada.w.Admin("bob")), ada.as(ada.w.Ada)
	ada.passDays(11)
	ada.prints(0, "whoami")
	oldCopy.prints(0, "whoami")
	ada.passDays(20)
	unused.prints(7, "whoami", "expired")
	for range 5 {
		ada.prints(0, "whoami", "admin")
		ada.wantExpiryWarning("system/admins/ada", "")
		ada.passDays(85)
		ada.wantExpiryWarning("system/admins/ada", "warning")
	}
	ada.passDays(6)
	for range 2 { // the refused attempt is no use
		ada.prints(7, "whoami", "csm-controller admin add ada")
		ada.passDays(0)
	}
	ada.wantExpiryWarning("system/admins/ada", "warning")

	replaced := ada.as(ada.w.Admin("ada"))
	ada.wantExpiryWarning("system/admins/ada", "")
	ada.passDays(11)
	replaced.prints(0, "whoami")
	ada.prints(7, "whoami")
	ada.w.Admin("ada")
	replaced.prints(7, "whoami", "another certificate")
}

func TestACertificateLoginEndsAtItsLimitAfterAWarning(t *testing.T) {
	t.Parallel()
	ada := newUserOf(t, resttest.Start(t, resttest.Options{Configure: func(b *server.Base) {
		b.Config.Login.MaxCertificateLogin = 60 * 24 * time.Hour
	}}))
	ada.passDays(25)
	ada.prints(0, "whoami")
	ada.passDays(25)
	ada.prints(0, "inventory expiries --kind client-certificate", "person", "cannot be renewed")
	ada.wantExpiryWarning("system/admins/ada", "warning")
	ada.passDays(6)
	ada.prints(7, "whoami", "expired")
}

func TestOnlyTheKeyOfAGatewayLastsWhileItIsUsed(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.prints(0, "user create ci --no-password")
	gateway, gatewayID := ada.withKey("--user ci --permission gateway:serve", "lasts while it is in use")
	fixed, _ := ada.withKey("--user ci --permission gateway:serve --ttl 90d")
	wider, _ := ada.withKey("--user ci --permission gateway:serve,node:list")
	for _, code := range []int{0, 7, 7} {
		ada.passDays(60)
		gateway.prints(0, "whoami")
		fixed.prints(code, "whoami")
		wider.prints(code, "whoami")
		ada.wantExpiryWarning("system/apiKeys/"+gatewayID, "")
	}
	ada.passDays(70)
	ada.wantExpiryWarning("system/apiKeys/"+gatewayID, "warning")
	ada.passDays(21)
	gateway.prints(7, "whoami", "expired")
}

func TestLimitsOfKeysAlsoHoldForGateways(t *testing.T) {
	t.Parallel()
	strict := newUserOf(t, resttest.Start(t, resttest.Options{Configure: func(b *server.Base) {
		b.Config.Login.MaxAPIKeyLifetime = 100 * 24 * time.Hour
	}}))
	ada := newUser(t)
	strict.prints(0, "user create ci --no-password")
	ada.prints(0, "user create ci --no-password")
	ada.prints(0, "access grant administrator ci --system")
	program, _ := ada.withKey("--user ci")
	for _, u := range []user{strict, program} {
		u.withKey("--user ci --permission gateway:serve", "which expires")
	}
}

func TestAPersonRenewsTheTrustRuleOfAProgram(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.pipeline("viewer")
	ada.prints(0, "user create ci --no-password")
	ada.prints(0, "access grant administrator ci --system")
	program, _ := ada.withKey("--user ci")
	program.prints(0, "access trust-rule update deploy --ttl 2h")
	const remedy = "access trust-rule update deploy -T default"
	ada.prints(0, "inventory expiries --kind trust-rule -o wide", "user:ci", remedy)
	ada.prints(0, remedy)
	ada.omits("inventory expiries --kind trust-rule", "trust rule")
}

func TestAKeyInUseAlertsItsOwnerUntilItIsDeleted(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.prints(0, quickAlerts)
	ada.prints(0, "user create ci --no-password")
	program, id := ada.withKey("--user ci")
	name := "system/apiKeys/" + id
	messages := make(chan string, 100)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		messages <- string(body)
	}))
	defer hook.Close()
	ada.prints(0, "notify settings --yes --allow "+hook.Listener.Addr().String())
	ada.prints(0, "notify create system/ci --type webhook --owner user:ci --severity medium --url "+hook.URL+
		" --bearer-file "+ada.file("token", "t0ken"))
	ada.passDays(70)
	ada.wantExpiryWarning(name, "warning")
	ada.settleAlerts()
	ada.prints(0, "notify alerts", "expires-soon", `API key "test" of ci`)
	ada.passDays(19)
	program.prints(0, "whoami")
	ada.passDays(20)
	ada.wantExpiryWarning(name, "error")
	ada.prints(0, "user apikey delete "+id)
	ada.settleAlerts()
	ada.omits("notify alerts", "API key")
	ada.prints(0, "notify replay system/ci --since 60d --yes")
	ada.must(ada.w.Env.Jobs.Claim(t.Context()))
	ada.w.WaitForJobs()
	var got string
	for len(messages) > 0 {
		got += <-messages
	}
	if ada.wantText(got, "alert.raise", "alert.resolve", name); strings.Contains(got, "system/admins/ada") {
		t.Errorf("the owner of the key got the alert of another: %s", got)
	}
}

func TestTheListOfExpiriesShowsOnlyWhatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	for _, k := range expiry.Kinds {
		if _, declared := ada.w.Permissions()[k.Permission]; !declared {
			t.Errorf("kind %s: there is no permission %s", k.Name, k.Permission)
		}
	}
	node := ada.w.Join(ada.w.Cluster("prod"), "n1")
	node.Store.NotAfter = timestamppb.New(ada.w.Log.Clock.Now().Add(90 * 24 * time.Hour))
	node.Install()
	ada.prints(0, "cluster join-command n2 -c prod --ip 10.0.0.2")
	ada.prints(0, "user create ci --no-password")
	ada.prints(0, "access grant viewer ci --ttl 14d")
	ada.withKey("--user ci")
	ada.prints(0, "compliance finding accept "+ada.withFindings(1)[0]+" --ttl 30d --reason later")
	ada.prints(0, "inventory expiries -o wide", "root CA system/", "issuing CA internal/", "certificate of node n1", "join token",
		"certificate login of ada", "account of ci", "role viewer of user:ci", `API key "test"`, "exception to the rule ours.no-test")
	if got := ada.prints(0, "inventory expiries --owner user:ci --renewed-by person --expires-within 20d"); strings.Count(got, "\n") != 2 {
		t.Errorf("want only the role: %s", got)
	}
	ada.omits("inventory expiries -T default", "system")
	ada.prints(2, "inventory expiries --kind apikey", "api-key")
	ada.prints(0, "api GET /v1/expiringItems?pageSize=1", "nextPageToken")

	ada.prints(0, "tenant create other")
	stranger := ada.holding("eve", "administrator", "tenants/other")
	if got := stranger.prints(0, "inventory expiries", "certificate login of eve"); strings.Count(got, "\n") != 2 {
		t.Errorf("another tenant sees more than its own login: %s", got)
	}
}

func TestTheListOfExpiriesShowsEachChangeAtOnce(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	const applications, cas = "inventory expiries --kind application", "inventory expiries --kind ca"
	ada.omits(applications, "shop.example")
	ada.omits(cas, "second/")

	name := strings.TrimSpace(ada.prints(0, "certificate issue --ca internal -o name --csr "+ada.csrFile("shop.example")))
	ada.prints(0, applications, "shop.example", "no registered application")
	ada.omits(applications, "root CA")

	ada.prints(0, "app create shop --dns shop.example")
	ada.prints(0, applications, "application shop")

	ada.prints(0, "certificate revoke "+name+" --why superseded --reason test --yes")
	ada.omits(applications, "shop.example")

	ada.prints(0, "ca create second")
	ada.prints(0, cas, "root CA second/")
}

func TestTheCertificatesOfADeletedTenantAreNotDue(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "tenant create acme")
	u.prints(0, "ca create shop --region eu -T acme")
	u.prints(0, "certificate issue -T acme --ca shop --server-key P-384 --subject till --ttl 48h --out ~/till.pem")
	u.prints(0, "inventory expiries", "CN=till")

	u.confirms("tenant suspend acme --reason left")
	u.confirms("tenant delete acme --reason left")
	u.omits("inventory expiries", "CN=till")
}
