//go:build linux && components

package firstday

import (
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

func TestAnApplicationEndsWithThePermissionsThatItUses(t *testing.T) {
	fullOnly(t)
	m := newStockMachine(t, 1)
	securing := m.secureStockCassandra(" --app orders")
	securing.exits(0)
	m.issueClientCertificate()
	session := func(role string) func(string) error {
		c := gocql.NewCluster(m.ring.Hosts()...)
		c.Authenticator = gocql.PasswordAuthenticator{Username: role, Password: m.savedPassword(role)}
		c.SslOpts, c.Timeout, c.ConnectTimeout = &gocql.SslOptions{Config: m.clientTLS()}, patience, patience
		s, err := c.CreateSession()
		must(t, err)
		t.Cleanup(s.Close)
		return func(statement string) error { return s.Query(statement).Exec() }
	}
	admin, orders := session("admin"), session("orders")
	must(t, admin("CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"))
	must(t, admin("CREATE TABLE shop.orders (id text PRIMARY KEY)"))
	must(t, admin("GRANT SELECT, MODIFY, DROP ON KEYSPACE shop TO orders"))
	m.until("the grant", func() bool { return orders("SELECT * FROM shop.orders") == nil })

	const used, unused = "SELECT * FROM shop.orders WHERE id = 'SECRET'", "DELETE FROM shop.orders WHERE id = 'SECRET'"
	m.open("csm db observe --for 1h --yes").exits(0)
	m.until("the table in the proposal", func() bool {
		must(t, orders(used))
		return strings.Contains(m.open("csm db observe").exits(0), "table: orders")
	})
	m.open("csm db observe --for 0s --yes").exits(0)
	m.until("a complete proposal", func() bool {
		m.open("csm db observe > roles.yaml").exits(0)
		return !strings.Contains(readStores(t, m.path("roles.yaml")), "INCOMPLETE")
	})
	if out, err := m.ring.Nodes[0].RunNodetool(t.Context(), "getauditlog"); !strings.Contains(out, "AUTH") ||
		strings.Contains(out, "QUERY") {
		t.Errorf("after the observation: %v\n%s", err, out)
	}

	m.open("csm db plan -f roles.yaml").exits(10)
	m.open("csm db apply -f roles.yaml --yes").exits(0)
	m.until("a denial", func() bool {
		must(t, orders(used))
		return orders(unused) != nil
	})
	m.eventually("csm audit search --action cassandra.deny -o json", "MODIFY on table shop.orders")
	if out := m.open("csm audit search --action cassandra -o json").exits(0); strings.Contains(out, "SECRET") ||
		strings.Contains(out, "$2a$") {
		t.Errorf("the audit log has a value or a hash:\n%s", out)
	}
	m.open("csm db check").exits(0)
}
