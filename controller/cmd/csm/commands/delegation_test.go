//go:build components

package commands_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
)

// withKey returns a shell that uses a new API key, and the key's ID.
func (u user) withKey(flags string, parts ...string) (user, string) {
	u.t.Helper()
	program, key := u.anonymous(), strings.TrimSpace(u.prints(0, "user apikey create test "+flags, parts...))
	program.env["CSM_API_KEY"] = key
	return program, strings.Split(key, "_")[1]
}

func TestACredentialCreatesNoneWithMoreRightsOrALongerLife(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	job, issuer := ada.pipeline("viewer")
	ada.prints(0, "user create ci --no-password")
	ada.prints(0, "access grant administrator ci --system")
	const update, capped = "access trust-rule update deploy --ttl 2h", "expires with your own credential"
	limited, _ := ada.withKey("--user ci --scope tenants/default")
	limited.prints(3, update, "an API key with limits")

	short, _ := ada.withKey("--user ci --ttl 1h")
	child, _ := short.withKey("--user ci --ttl 30d", capped)
	child.prints(0, update, capped)
	child.prints(3, "user link ci", "only a person")
	child.typing(password).prints(3, "user create puppet --password-stdin", "only a person")
	logIn := func(code int, parts ...string) string {
		token := job.file("token", issuer.Token(t, pipelineClaims("acme/orders", "csm")))
		return strings.TrimSpace(job.prints(code, "access trust-rule login deploy --id-token-file "+token, parts...))
	}
	job.env["CSM_API_KEY"] = logIn(0)
	ada.w.Pass(time.Hour)
	child.prints(7, "whoami", "expired")
	job.prints(7, "whoami", "expired")
	logIn(7, "expired with the credential")
	ada.prints(0, update)
	logIn(0)

	helpdesk := ada.holderWithoutRole("helpdesk")
	ada.prints(0, "access role create helpdesk --system --allow user:*,apiKey:create")
	ada.prints(0, "access grant helpdesk certificate:helpdesk --system")
	for _, line := range []string{"user link ci", "user apikey create x --user ci", "user reset-mfa ci --yes", "user password ci --password-stdin"} {
		helpdesk.typing(password).prints(3, line, "cannot pass on")
	}
}

func TestJoinTokensAndACMEKeysExpireWithTheProgramThatMadeThem(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	prod := ada.w.Cluster("prod")
	ada.w.Join(prod, "n1")
	ada.w.Join(prod, "n2")
	ada.prints(0, "acme create web --ca internal --domain *.apps.test")
	ada.prints(0, "user create ci --no-password")
	ada.prints(0, "access grant administrator ci --system")
	program, _ := ada.withKey("--user ci --ttl 10m")
	for _, line := range []string{"acme key create web", "node rejoin prod/n1", "system join-command"} {
		program.prints(0, line, "expires with your own credential")
	}
	program.prints(0, "cluster join-command prod/n9 --ip 10.0.0.99", "expires in 9m")
	program.confirms("node replace prod/n2 --reason lost", "expires in 9m")
	ada.w.Pass(9*time.Minute + 30*time.Second)
	program.prints(3, "acme key create web", "within a minute")
	ada.prints(0, "user get ci", "ACME key", "join token")
	ada.w.Pass(30 * time.Second)
	ada.omits("user get ci", "made")
}

func TestANewTrustRuleRunsNoScheduleOfItsNamesake(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	job, issuer := ada.pipeline("administrator")
	token := job.file("token", issuer.Token(t, pipelineClaims("acme/orders", "csm")))
	job.env["CSM_API_KEY"] = strings.TrimSpace(job.prints(0, "access trust-rule login deploy --id-token-file "+token))
	job.prints(0, "report schedule set daily --report expiry --every day")
	ada.prints(0, "access trust-rule update deploy --ttl 2h")
	ada.runSchedules()
	ada.omits("report schedule list -o json", "problem")
	ada.prints(0, "access trust-rule delete deploy --yes")
	ada.pipeline("administrator")
	ada.runSchedules()
	ada.prints(0, "report schedule list -o json", "must be saved again")
}

func TestThePlanListsThePodRulesAndChannelsThatAUserMadeOrChanged(t *testing.T) {
	t.Parallel()
	ada, pods := newUser(t), idtokentest.New(t)
	ada.w.Cluster("prod")
	for _, step := range [][2]string{{"maker", "create system/log --type syslog --url tls://127.0.0.1:6514"},
		{"editor", "update system/log --url tls://127.0.0.1:6515"}} {
		name := step[0]
		ada.prints(0, "user create "+name+" --no-password")
		ada.prints(0, "access grant administrator "+name+" --system")
		u, _ := ada.withKey("--user " + name)
		u.prints(0, "notify "+step[1])
		u.prints(0, "cluster pod-rule set dc1 -c prod --yes --service-account cassandra --network 10.244.0.0/16 --namespace "+name+
			" --issuer "+pods.URL+" --keys "+u.file("keys.json", pods.JWKS))
	}
	for _, name := range []string{"maker", "editor"} {
		ada.prints(0, "user disable "+name+" --dry-run", "keeps working: pod rule", "keeps working: channel system/channels/log")
	}
}

func TestAKeyCannotReplaceItselfButItsScheduleGoesOn(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.prints(0, "user create ci --no-password")
	ada.prints(0, "access grant administrator ci --system")
	old, _ := ada.withKey("--user ci --ttl 1h")
	next, _ := old.withKey("--user ci --ttl 30d", "expires with your own credential")
	old.prints(0, "report schedule set daily --report expiry --every day")
	ada.w.Pass(2 * time.Hour)
	next.prints(7, "whoami")
	ada.runSchedules()
	ada.omits("report schedule list -o json", "this work runs for")
}

func TestThePlanListsWhatOutlivesAUserAndANamesakeInheritsNothing(t *testing.T) {
	t.Parallel()
	ada, bob := withBob(t)
	ada.w.Cluster("prod")
	ada.prints(0, "access grant administrator bob --system")
	bob.logsIn(0, password)
	bob.prints(0, "report schedule set daily --report expiry --every day")
	bob.prints(0, "user create ci --no-password")
	bob.prints(0, "acme create web --ca internal --domain *.apps.test")
	program, first := bob.withKey("")
	program.prints(0, "acme key create web")
	program.prints(0, "cluster join-command prod/n1 --ip 10.0.0.7")
	_, other := program.withKey("--user ci")
	bob.prints(0, "user apikey delete --orphan "+first+" --yes")
	_, own := bob.withKey("")
	ada.prints(0, "access grant operator apikey:"+own)
	for _, verb := range []string{"disable", "delete"} {
		ada.prints(0, "user "+verb+" bob --dry-run", "stops: the schedule tenants/default/reportSchedules/daily",
			"ends: API key "+other, "keeps working: ACME key", "ends: join token", "keeps working: local user ci")
	}
	ada.omits("user get bob", own)
	ada.prints(0, "user disable bob")
	ada.omits("access list", own)

	ada.prints(0, "user delete bob --yes")
	ada.prints(0, "user create bob --no-password")
	ada.prints(0, "access grant administrator bob")
	ada.omits("user get bob", "made")
	ada.runSchedules()
	ada.prints(0, "report schedule list -o json", "the account was deleted")
}

func TestTemporaryAccessEndsWithItsUser(t *testing.T) {
	t.Parallel()
	ada, _ := withDatabase(t)
	ada.prints(0, "user create bob --no-password")
	ada.prints(0, "access grant administrator bob")
	bob, _ := ada.withKey("--user bob")
	const request = "db access request -c prod --role shop_reader --ttl 2h --reason incident --out ~/access.zip"
	id := bob.pending(bob.run(bob.words(request)...))
	ada.prints(0, "approval approve "+id+" --yes")
	bob.prints(0, request)
	ada.prints(0, "db review start q4")
	ada.prints(0, "user delete bob --dry-run", "access-"+id+" is revoked")
	ada.prints(0, "user delete bob --yes")
	ada.awaits("db access get "+id, "no access from")
	for _, line := range []string{"db access list -o json", "db roles -o json", "db review export q4", "bundle get access-" + id} {
		ada.omits(line, "user:bob")
	}
}

func TestABindingExpiresAndCannotBeMadeToLast(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	otto := ada.holderWithoutRole("otto")
	const grant = "access grant administrator certificate:otto --system"
	ada.prints(2, grant+" --ttl 0s")
	ada.prints(0, grant+" --ttl 1h")
	ada.prints(0, grant+" --ttl 2h")
	otto.prints(3, grant, "a role that expires")
	ada.prints(3, "access grant administrator certificate:ada --system --ttl 1h", "without an administrator")
	ada.w.Pass(90 * time.Minute)
	otto.prints(0, "cluster list")
	ada.w.Pass(31 * time.Minute)
	otto.prints(3, "cluster list")
	ada.prints(0, "access list certificate:otto", "inactive")
	ada.w.RunLoop("remove expired role bindings")
	ada.omits("access list", "otto")
	ada.prints(0, "audit search --action role.revoke -o json", "certificate:otto", "expired")
}

// runSchedules lets a day pass, and starts the reports that are due.
func (u user) runSchedules() {
	u.w.Pass(24 * time.Hour)
	u.w.RunLoop("start scheduled reports")
}
