//go:build linux && components

package database_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/directory"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

const readerOnly = "roles:\n  - {name: shop_reader, grants: [{keyspace: shop, permissions: [SELECT]}]}\n"

func TestRolesOnARingWithCertificateLogin(t *testing.T) {
	needsFullTier(t)
	ldap, err := directory.StartOpenLDAP(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ldap.Stop)
	h := start(t, ring.Version, rolering.Options{Datacenters: []string{"dc1"}, Certificates: true, Extra: fmt.Sprintf(
		"ldap:\n  - {name: corp, servers: [%q], ca: %q, bind_dn: %q, bind_password: %q, timeout: 20s, users: {base: %q}, groups: {base: %q}}\n",
		ldap.URL, ldap.CA, directory.ServiceDN, "file:"+ldap.PasswordFile, directory.People, directory.Groups)})
	for _, name := range []string{"alice", "Bob", "carol", "o'neil"} {
		h.must(ldap.AddUser(name, "unused"))
	}
	h.must(ldap.AddGroup("interns", directory.UserDN("carol")))
	h.must(ldap.AddGroup("analysts", directory.UserDN("alice"), directory.UserDN("Bob"), directory.GroupDN("interns")))
	guide := h.documented("database-roles.md", "yaml")

	h.run("the guide's file is applied once", func(h harness) { appliesOnce(h, guide) })
	h.run("drift is reported and undone", undoesDrift)
	h.run("impossible files change nothing", refusesImpossibleFiles)
	h.run("a review ends access for good", reviews)
	h.run("people follow their group", func(h harness) { followsGroup(h, ldap) })
	h.run("regrouping refuses no query", regroups)
	h.run("an existing role is taken over and handed back", handsBack)
	h.run("names stay text", keepsNames)
	h.run("a single role", singleRole)
	h.run("temporary access is revoked", revokesAccess)
	h.run("the screens", screens)
	h.run("a killed controller resumes", resumes)
}

// lastWrite returns the time of the latest write to the roles. It cannot see permissions, which are collections.
func (h harness) lastWrite() (micros int64) {
	s, err := rolering.Client(h.Ring.Nodes[0]).CreateSession()
	h.must(err)
	defer s.Close()
	h.must(s.Query("SELECT max(writetime(can_login)) FROM system_auth.roles").ScanContext(h.t.Context(), &micros))
	return micros
}

func appliesOnce(h harness, file string) {
	h.contains(h.exits(differs, "db", "plan", "-f", h.write("roles.yaml", file)), "CREATE ROLE 'shop_reader'",
		`GRANT SELECT ON KEYSPACE "shop" TO 'shop_reader';`, "GRANT 'shop_reader' TO 'carol@corp';")
	h.apply(file)
	h.readerAs(h.Ring.Nodes[0], "spiffe://example.net/shop")
	h.readerAs(h.Ring.Nodes[0], "spiffe://example.net/people/bob")
	h.csm("db", "check")
	h.await("shop", func(r role) bool { return r.LastUseTime != "" })

	before := h.lastWrite()
	h.contains(h.csm("db", "plan", "-f", "roles.yaml"), "no changes")
	if h.contains(h.apply(file), "no changes"); h.lastWrite() != before {
		h.t.Error("the second run wrote to the ring")
	}
	own := regexp.MustCompile(`spiffe://[^']+`).FindString(h.csm("db", "connect", "--ca", "root"))
	if _, err := h.certificate(own); err == nil || !strings.Contains(err.Error(), "is reserved") {
		h.t.Errorf("a user asks for the identity of the controllers: %v", err)
	}
}

func undoesDrift(h harness) {
	h.cql("GRANT MODIFY ON TABLE shop.orders TO shop_reader", "DROP ROLE shop")
	h.contains(h.exits(differs, "db", "check"), "roles changed outside CSM: 2")
	h.contains(h.csm("db", "roles", "shop_reader"), `REVOKE MODIFY ON TABLE "shop"."orders" FROM 'shop_reader'`)
	h.contains(h.exits(differs, "db", "plan"), "changed outside CSM: shop", "ADD IDENTITY 'spiffe://example.net/shop'")
	h.csm("db", "apply", "--yes")
	h.csm("db", "check")
}

func refusesImpossibleFiles(h harness) {
	h.cql("CREATE ROLE legacy WITH LOGIN = true", "ADD IDENTITY 'spiffe://example.net/legacy' TO ROLE legacy")
	before := h.lastWrite()
	for entry, want := range map[string]string{
		"{name: legacy}": "CSM does not own it",
		"{name: csm}":    "never changes it",
		"{name: x, login: true, identities: [spiffe://example.net/legacy]}": `belongs to the role "legacy"`,
		"{name: x, grants: [{keyspace: Shop, permissions: [SELECT]}]}":      `KEYSPACE "Shop" does not exist`,
		"{name: x, grants: [{keyspace: shop, permissions: [DROP]}]}":        `GRANT DROP ON KEYSPACE "shop" TO 'csm'`,
		"{name: x, member_of: [legacy]}":                                    "GRANT AUTHORIZE ON ROLE 'legacy' TO 'csm'",
		"{name: x, member_of: [cassandra]}":                                 "superuser",
	} {
		h.contains(h.exits(refused, "db", "apply", "-f", h.write("bad.yaml", readerOnly+"  - "+entry), "--yes"), want)
	}
	h.contains(h.exits(invalid, "db", "apply", "-f", h.write("bad.yaml", `roles: [{name: "o'neil"}]`), "--yes"), "bad.yaml:1", "apostrophe")
	if h.csm("db", "plan"); h.lastWrite() != before {
		h.t.Error("a refused file wrote to the ring")
	}
}

func reviews(h harness) {
	session := h.readerAs(h.Ring.Nodes[0], "spiffe://example.net/shop")
	h.csm("db", "review", "start", "q4")
	h.contains(h.csm("db", "review", "get", "q4"), "alice@corp", "SUPERUSER", "SELECT ON KEYSPACE shop")
	h.csm("db", "review", "keep", "q4", "alice@corp", "--reason", "=still in the team")
	h.contains(h.csm("db", "review", "revoke", "q4", "legacy", "--yes"), "manual")
	h.csm("db", "review", "revoke", "q4", "shop", "--yes")
	h.await("shop", is("ended"))
	h.isRefused(session)
	h.readerAs(h.Ring.Nodes[0], "spiffe://example.net/people/alice")
	h.contains(h.csm("db", "plan", "-f", "roles.yaml"), "was revoked in", "no changes")
	h.csm("db", "review", "close", "q4", "--yes")
	h.exits(refused, "db", "review", "keep", "q4", "bob@corp")
	h.contains(h.csm("db", "review", "export", "q4"), "'=still in the team", ",undecided,", ",ended\n", ",manual\n")
	h.contains(h.csm("audit", "search", "--limit", "200", "-o", "json"), "access-review.decide", "database-role.end",
		"database-role.prove-end", "database-role.drift")
}

func followsGroup(h harness, ldap *directory.OpenLDAP) {
	setMembers := func(dns ...string) {
		h.must(directory.Set(ldap.Admin, directory.GroupDN("analysts"), "member", dns...))
	}
	alice := h.readerAs(h.Ring.Nodes[0], "spiffe://example.net/people/alice")
	bob := h.readerAs(h.Ring.Nodes[0], "spiffe://example.net/people/bob")

	setMembers(directory.UserDN("alice"), directory.GroupDN("interns"), directory.UserDN("o'neil"))
	h.contains(h.exits(differs, "db", "check"), "o'neil@corp", "apostrophe")
	h.await("bob@corp", is("ended"))
	h.isRefused(bob)

	ldap.Stop()
	h.contains(h.exits(differs, "db", "check"), "group-not-synced")
	h.must(ldap.Start(h.t.Context()))

	// The directory confirms that the last members have left, so their roles end without an approval.
	setMembers(directory.UserDN("deleted"))
	h.csm("db", "check")
	h.await("alice@corp", is("ended"))
	h.isRefused(alice)
	h.csm("db", "check")
}

func keepsNames(h harness) {
	names := []string{`Reader`, `reader`, `say "hi"; DROP ROLE csm`, `Zoë 読者`, `a/b $$ -- \ %s`}
	file := readerOnly
	for i, name := range names {
		file += fmt.Sprintf("  - {name: '%s', login: true, member_of: [shop_reader], identities: [spiffe://example.net/n%d],\n"+
			"     grants: [{keyspace: shop, table: orders, permissions: [modify]}]}\n", name, i)
	}
	h.apply(file)
	h.contains(h.apply(file), "no changes")
	session := h.readerAs(h.Ring.Nodes[0], "spiffe://example.net/n3")
	h.apply(readerOnly)
	for _, name := range names {
		h.await(name, is("ended"))
	}
	h.isRefused(session)
}

func singleRole(h harness) {
	const roles = "/v1/tenants/default/clusters/prod/databaseRoles"
	body := map[string]any{"role": "Single", "memberOf": []string{"shop_reader"}}
	var r struct{ Name, State string }
	h.must(h.Plane.API.Do(h.t.Context(), http.MethodPost, roles, body, &r))
	h.await("Single", is("active"))
	h.contains(fmt.Sprint(h.Plane.API.Do(h.t.Context(), http.MethodPost, roles, body, nil)), "exists already")
	var changed struct {
		Owner    string
		MemberOf []string
	}
	h.must(h.Plane.API.Do(h.t.Context(), http.MethodPost, "/v1/"+r.Name+":update", map[string]any{"owner": "user:ada"}, &changed))
	h.contains(fmt.Sprint(changed), "user:ada [shop_reader]")
	h.await("Single", is("active"))
	h.contains(h.apply(readerOnly), "no changes")
	h.contains(fmt.Sprint(h.Plane.API.Do(h.t.Context(), http.MethodDelete, roles+"/shop_reader", nil, nil)), "has the source file")
	h.must(h.Plane.API.Do(h.t.Context(), http.MethodDelete, "/v1/"+r.Name, nil, nil))
	h.await("Single", is("ended"))
}

// resumes kills the controller after the first CREATE ROLE of many, and so before the first GRANT.
func resumes(h harness) {
	const count = 200
	file := readerOnly
	for i := range count {
		file += fmt.Sprintf("  - {name: many%d, member_of: [shop_reader]}\n", i)
	}
	s, err := rolering.Client(h.Ring.Nodes[0]).CreateSession()
	h.must(err)
	defer s.Close()
	members := func() (n int) {
		h.must(s.Query("SELECT count(*) FROM system_auth.role_members WHERE role = 'shop_reader'").ScanContext(h.t.Context(), &n))
		return n
	}
	h.must(h.Plane.API.Do(h.t.Context(), http.MethodPost, "/v1/tenants/default/clusters/prod/database:apply", map[string]any{"file": file}, nil))
	h.eventually(func() error {
		return s.Query("SELECT role FROM system_auth.roles WHERE role = 'many0'").ScanContext(h.t.Context(), new(string))
	})
	controller := h.Plane.Controllers[0]
	controller.Kill()
	h.t.Logf("killed after %d of %d grants", members(), count)
	h.must(controller.Start())
	h.await("many99", is("active"))
	if n := members(); n != count {
		h.t.Errorf("%d of %d roles have their membership", n, count)
	}
	h.contains(h.csm("db", "plan"), "no changes")
}
