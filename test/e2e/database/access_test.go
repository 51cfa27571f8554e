//go:build linux

package database_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

func TestARingWithPasswords(t *testing.T) {
	h := start(t, "4.1.10", rolering.Options{Datacenters: []string{"dc1"}})
	node := h.Ring.Nodes[0]
	h.contains(h.csm("db", "status", "-o", "json"), `"login": "password"`)

	h.run("a role keeps the password of an administrator", func(h harness) {
		file := readerOnly + "  - {name: shop, login: true, member_of: [shop_reader], grants: [{keyspace: shop, permissions: [SELECT, MODIFY]}]}\n"
		h.apply(file)
		h.cql("ALTER ROLE shop WITH PASSWORD = 'secret'")
		h.contains(h.apply(file), "no changes")
		certificate, err := h.certificate("spiffe://example.net/shop")
		h.must(err)
		session := h.reader(client(node, certificate, "shop", "secret"))
		h.apply(readerOnly)
		h.isRefused(session)
		h.contains(h.exits(differs, "db", "plan", "-f", h.write("bad.yaml", "roles: [{name: x, login: true, identities: [spiffe://example.net/x]}]")),
			"needs Cassandra 5.0")
	})
	h.run("access that could not end is refused", func(h harness) {
		node.Kill()
		h.must(rolering.EditYAML(node, "CassandraAuthorizer", "AllowAllAuthorizer"))
		h.must(node.Start())
		h.must(node.WaitReady(h.t.Context()))
		h.contains(h.exits(refused, "db", "access", "request", "--role", "shop_reader", "--reason", "test"), "AllowAllAuthorizer", "keeps its access")
		h.contains(h.exits(refused, "db", "plan"), "does not enforce permissions")
	})
}
