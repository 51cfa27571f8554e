//go:build linux && components

package thief

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

var revokedBundle = way{"bundle revoke", time.Minute, func(s *system, id string) ([]*loot, func()) {
	f := s.newBundle(id, "--jmx")
	return []*loot{s.copyLogin("a bundle", f.login()), s.copyJMXLogin(f)}, func() { s.confirm("bundle", "revoke", id+"-shop") }
}}

var revokedCertificate = way{"certificate revoke", time.Minute, func(s *system, id string) ([]*loot, func()) {
	f := s.newBundle(id)
	return []*loot{s.copyLogin("a bundle", f.login())}, func() { s.confirm("certificate", "revoke", f.fingerprint(), "--why", "privilegeWithdrawn") }
}}

var leakedFile = way{"bundle renew --leaked, and revoke --version", time.Minute, func(s *system, id string) ([]*loot, func()) {
	return []*loot{s.copyLogin("a leaked bundle", s.newBundle(id).login())}, func() {
		s.confirm("bundle", "renew", id+"-shop", "--leaked", "--out", id+".zip", "--replace")
		s.copies = append(s.copies, s.copyLogin("its successor", s.readBundle(id+".zip").login()))
		s.confirm("bundle", "revoke", id+"-shop", "--version", "1")
	}
}}

var deletedApplication = way{"app delete", time.Minute, func(s *system, id string) ([]*loot, func()) {
	password := s.newApplication(id)
	return []*loot{s.copyLogin("an application's bundle", s.readBundle("shop-"+id+".zip").login()),
		s.copyLogin("its login in the passwords file", password)}, func() { s.confirm("app", "delete", id) }
}}

var revokedKeyspace = way{"db revoke --keyspace", time.Minute, func(s *system, id string) ([]*loot, func()) {
	c := s.copyLogin("a bundle", s.newBundle(id).login())
	c.isOnlyCached = true
	return []*loot{c}, func() { s.confirm("db", "revoke", "--role", id, "--keyspace", "shop") }
}}

var changedPassword = way{"db change-passwords", time.Minute, func(s *system, _ string) ([]*loot, func()) {
	c := s.copyLogin("the superuser's password", login{s.client, "admin", s.password("admin")})
	c.isListed = asOldPassword("admin")
	return []*loot{c}, func() { s.confirm("db", "change-passwords", "--role", "admin") }
}}

var recreatedRole = way{"db revoke --role, and the same name again", time.Minute, func(s *system, id string) ([]*loot, func()) {
	s.run("db", "grant", "--role", id, "--keyspace", "shop", "--permission", "SELECT")
	s.makeLogin(id, "first")
	c := s.copyLogin("a role's password", login{s.client, id, "first"})
	c.isListed = asOldPassword(id)

	return []*loot{c}, func() {
		s.confirm("db", "revoke", "--role", id)
		s.eventually(func() error { return expect(s.field("state", "db", "roles", id), "ended") })
		s.run("db", "grant", "--role", id, "--keyspace", "shop", "--permission", "SELECT")
		s.makeLogin(id, "second")
		s.copies = append(s.copies, s.copyLogin("the new role", login{s.client, id, "second"}))
	}
}}

var leaver = way{"user disable, and enable", time.Minute, func(s *system, id string) ([]*loot, func()) {
	s.run("user", "create", id, "--no-password")
	s.run("access", "grant", "administrator", id, "--system", "--yes")
	key := s.write(id+".key", s.run("user", "apikey", "create", "laptop", "--user", id))
	derived := s.write(id+"-derived.key", s.run("user", "apikey", "create", "script", "--user", id, "--api-key-file", key))

	var personal struct{ Role, Password string }
	s.must(json.Unmarshal([]byte(s.run("api", "POST", "/v1/tenants/default/clusters/shop/database:createPersonalLogin",
		"-d", `{"duration": "2h"}`, "--api-key-file", key)), &personal))

	copies := []*loot{s.copyKey("a person's API key", key), s.copyKey("a key made with it", derived),
		s.copyLogin("her personal superuser", login{s.client, personal.Role, personal.Password})}
	return copies, func() {
		s.confirm("user", "disable", id)
		s.confirm("user", "enable", id)
	}
}}

// removedNode takes a host that has its stores, and has not started Cassandra. So the ring needs no decommissioning.
var removedNode = way{"node remove", 5 * time.Minute, func(s *system, _ string) ([]*loot, func()) {
	n, err := s.Ring.Add(s.Unused[0], "dc1")
	s.must(errors.Join(err, n.WriteEnv()))

	a := controllers.NewAgent(filepath.Join(s.Dir, "agent-"+n.Name), s.Bin, n)
	a.Plain, a.Local = true, "manage_yaml: true"
	token := s.field("token", "cluster", "join-command", "shop/"+n.Name, "--ip", n.Address.String()+",127.0.0.1")
	s.must(errors.Join(a.Write(s.Plane.Fleet("shop"), "manage"), os.WriteFile(a.Token, []byte(token), 0o600), a.Start()))
	s.t.Cleanup(a.Process.Kill)

	return []*loot{s.copyPeerKey("a removed node's key", n), s.copyAgentsLogin(a)}, func() {
		a.Process.Kill()
		s.confirm("node", "remove", "shop/"+n.Name)
	}
}}

var stolenNode = way{"node remove --stolen", 5 * time.Minute, func(s *system, _ string) ([]*loot, func()) {
	a := s.Agents[len(s.Agents)-1]
	return []*loot{s.copyPeerKey("a running node's key", a.Node), s.copyAgentsLogin(a), s.copyAgentIdentity(a)}, func() {
		token := regexp.MustCompile(`csmt_\S+`).FindString(s.confirm("node", "remove", "shop/"+a.Node.Name, "--stolen"))

		a.Process.Kill()
		s.must(os.WriteFile(a.Token, []byte(token), 0o600))
		s.must(os.Remove(state.IdentityFile(identityFolder(a)))) // as --rejoin does, which would also rewrite the harness's agent.yaml
		s.must(a.Start())
	}
}}
