//go:build components

package commands_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/controller/access/ldap"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/config"
	harness "github.com/cassandra-security-manager/csm/test/harness/directory"
)

const sweep = "look for leavers"

// corp is an administrator whose controller uses a real OpenLDAP. rita is in its group dbas, whose members administer the tenant.
type corp struct {
	user
	ldap *harness.OpenLDAP
}

func withCorp(t *testing.T) corp {
	t.Parallel()
	s, err := harness.StartOpenLDAP(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Stop)
	source := ldap.Config{Common: directory.Common{Name: "corp", CA: s.CA, Timeout: 20 * time.Second}, Servers: []string{s.URL},
		BindDN: harness.ServiceDN, BindPassword: config.Reference("file:" + s.PasswordFile),
		Users: ldap.Users{Base: harness.People, LoginAttributes: []string{"mail"}}, Groups: ldap.Groups{Base: harness.Groups}}
	var problems config.Problems
	source.Check(&problems, "ldap[0]", map[string]bool{})
	c := corp{newUserOf(t, resttest.Start(t, resttest.Options{Change: func(_ *rest.Deps, s *server.Services) {
		s.Config.LDAP, s.Config.Login.MaxFailures = []ldap.Config{source}, 3
		s.Logins = login.New(s.Env, s.Config.Login, s.Keyring, logintest.Cheap)
	}})), s}
	c.must(errors.Join(problems.Err(), s.AddUser("rita", password), harness.Set(s.Admin, harness.UserDN("rita"), "mail", "rita@example.net"),
		s.AddGroup("dbas", harness.UserDN("rita"), harness.UserDN("rita.new"))))
	c.prints(0, "access grant administrator group:corp/dbas")
	return c
}

func (c corp) logIn(code int, name string, parts ...string) user {
	c.t.Helper()
	u := c.anonymous()
	u.typing(password).prints(code, "login "+name+" --password-stdin", parts...)
	return u
}

func (c corp) renameRita() {
	c.must(c.ldap.Admin.ModifyDN(goldap.NewModifyDNRequest(harness.UserDN("rita"), "uid=rita.new", true, "")))
}

// requestOf returns an approval that a user waits for.
func (c corp) requestOf(u user) string {
	c.prints(0, "approval require --template server --yes")
	return u.pending(u.run("certificate", "issue", "--ca", "internal", "--template", "server", "--csr", c.csrFile("a.example")))
}

func TestARenamedUserKeepsEverythingAndTheOldNameNothing(t *testing.T) {
	c := withCorp(t)
	rita := c.logIn(0, "corp/rita")
	c.prints(0, "access grant auditor corp/rita --system --ttl 7d")
	c.prints(0, "user group add night corp/rita")
	c.prints(0, "app create orders --dns orders.example --owner corp/rita")
	rita.prints(0, "report schedule set daily --report expiry --every day")
	id := c.requestOf(rita)

	c.renameRita()
	c.must(errors.Join(c.ldap.AddUser("rita", password),
		harness.Set(c.ldap.Admin, harness.GroupDN("dbas"), "member", harness.UserDN("rita.new"))))
	c.logIn(3, "corp/rita", "belonged to another account", "if that account was renamed")
	c.w.RunLoop(sweep)
	rita.prints(7, "whoami")
	c.logIn(0, "corp/rita").prints(3, "cluster list", "you have no role")
	c.logIn(0, "corp/rita.new").prints(3, "approval approve "+id+" --yes", "your own request")
	c.prints(0, "access report", "user:corp/rita active none", "user:corp/rita.new active auditor system",
		"user:corp/rita.new active administrator tenant default group:corp/dbas", "group:corp/dbas unknown")
	for _, line := range []string{"user group list", "app get orders", "approval get " + id} {
		c.prints(0, line, "corp/rita.new")
	}
	c.runSchedules()
	c.omits("report schedule list -o json", `"problem"`)
}

func TestAllNamesOfAUserShareOneLock(t *testing.T) {
	c := withCorp(t)
	c.logIn(0, "corp/rita")
	for _, name := range []string{"rita@example.net", "rita", "Rita@Example.net"} {
		c.anonymous().typing(otherPassword).prints(7, "login corp/"+name+" --password-stdin")
	}
	c.prints(0, "user get corp/rita", "locked until")
	c.renameRita()
	c.logIn(3, "corp/rita.new", "locked")
	c.prints(0, "user unlock corp/rita")
	c.logIn(0, "corp/rita@example.net", "corp/rita.new")
}

func TestLinkedAccountsAreOnePersonInApprovals(t *testing.T) {
	c := withCorp(t)
	approve := "approval approve " + c.requestOf(c.logIn(0, "corp/rita")) + " --yes"
	c.typing(password).prints(0, "user create rita --password-stdin --email Rita@example.net")
	c.prints(0, "access grant security-officer rita")
	c.logIn(0, "local/rita").prints(3, approve, "your own request")

	c.prints(4, "user update corp/rita --same-person certificate:adda", "no user or certificate holder")
	c.prints(0, "user update corp/rita --same-person certificate:ada")
	c.prints(0, "user get rita", "user:corp/rita; certificate:ada")
	c.prints(3, approve, "your own request")
	c.prints(0, "user update corp/rita --same-person=")
	c.prints(0, approve)
}

func TestTheSweepStopsWhatActsForALeaver(t *testing.T) {
	c := withCorp(t)
	rita := c.logIn(0, "corp/rita")
	rita.prints(0, "report schedule set daily --report expiry --every day")
	rita.prints(0, "access trust-rule create deploy --issuer https://gitlab.com --claim project_id=7 --role viewer")
	id := c.requestOf(rita)
	const explain = "access explain node:renew --as corp/rita"
	c.prints(0, explain, "group:corp/dbas")

	c.ldap.Stop()
	if err := c.w.Logins.Sweep(t.Context()); err == nil {
		t.Error("the sweep hides an outage")
	}
	c.prints(0, explain)
	c.must(c.ldap.Start(t.Context()))

	c.must(harness.Set(c.ldap.Admin, harness.GroupDN("dbas"), "member", harness.UserDN("other")))
	c.w.RunLoop(sweep)
	c.prints(0, "audit search --action user.sync -o json", `"removedGroups": "dbas"`)
	if r := c.exits(3, c.run(c.words(explain)...)); r.err != "" {
		t.Errorf("a plain no prints %q", r.err)
	}

	c.must(c.ldap.Delete(harness.UserDN("rita")))
	c.w.RunLoop(sweep)
	rita.prints(7, "whoami")
	c.prints(3, explain, "has left corp")
	c.prints(0, "approval get "+id, "cancelled")
	c.runSchedules()
	c.prints(0, "report schedule list -o json", "has left corp")
	c.wantText(c.run("doctor", "-o", "json").out, "made credentials that still work")
	c.prints(0, "user disable corp/rita", "keeps working: trust rule tenants/default/trustRules/deploy")
	if out := c.run("doctor", "-o", "json").out; strings.Contains(out, "made credentials") {
		t.Error(out)
	}
}

func TestTheLastAdministratorCanLogIn(t *testing.T) {
	c := withCorp(t)
	const resign, refusal = "access revoke administrator certificate:ada --system", "without an administrator"
	c.prints(0, "user create ci --no-password")
	for _, subject := range []string{"ci", "group:crop/dbas", "corp/nobody", "group:corp/dbas"} {
		c.prints(0, "access grant administrator "+subject+" --system")
	}
	c.prints(3, resign, refusal)
	c.logIn(0, "corp/rita")
	c.prints(0, resign+" --dry-run")
	c.w.Pass(31 * 24 * time.Hour) // ada's certificate expires
	rita := c.logIn(0, "corp/rita")
	rita.prints(3, "user disable corp/rita", refusal)
	rita.prints(3, "user delete corp/rita --yes", refusal)
	rita.prints(3, "access revoke administrator group:corp/dbas --system", refusal)
}
