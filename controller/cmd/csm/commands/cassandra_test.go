//go:build components

package commands_test

import (
	"bytes"
	"crypto/tls"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// cassandra fakes the CQL port of a ring of one node, with the keyspace shop. It keeps roles, their memberships and their
// grants on keyspaces, and refuses every other change. test/e2e/database runs the same statements on a real ring.
type cassandra struct {
	mu    sync.Mutex
	roles map[string]*cassandraRole
	agent *resttest.Agent
	// beforeSettings runs once, before the next answer about the node's settings.
	beforeSettings atomic.Pointer[func()]
}

type cassandraRole struct {
	login, superuser bool
	passwordHash     string
	identity         string
	memberOf         []string
	permissions      map[string][]string
}

// startCassandra joins the node prod/n1, which runs with passwords. A superuser has created CSM's role.
func (u user) startCassandra() *cassandra {
	c := &cassandra{roles: map[string]*cassandraRole{
		"cassandra": {login: true, superuser: true},
		"csm":       {login: true, permissions: map[string][]string{"roles": {"CREATE"}, "data/shop": {"AUTHORIZE", "MODIFY", "SELECT"}}},
	}}
	leaf := cassandratest.NewCA(u.t, "ring").Leaf()
	server := &cqltest.Server{Authenticator: "org.apache.cassandra.auth.PasswordAuthenticator", Answer: c.answer, MaxPage: 10,
		Login: func(role, _ string) bool { return c.has(role) },
		TLS:   &tls.Config{Certificates: []tls.Certificate{*leaf.TLS()}}}
	server.Start(u.t)
	a := u.servingNode(u.w.Cluster("prod"), "n1", "dc1")
	address, sum := netip.MustParseAddrPort(server.Address()), certificate.Fingerprint(leaf.Chain[0].Raw)
	a.Instance.RpcAddress, a.Instance.NativePort = address.Addr().String(), uint32(address.Port())
	a.Instance.Authenticator, a.Store.LeafSha256 = "PasswordAuthenticator", sum[:]
	a.Report()
	c.agent = a
	return c
}

func (c *cassandra) has(role string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.roles[role] != nil
}

func (c *cassandra) answer(statement string, level uint16) cqltest.Answer {
	if strings.Contains(statement, "system_views.settings") {
		if hook := c.beforeSettings.Swap(nil); hook != nil {
			(*hook)()
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if m := selectStatement.FindStringSubmatch(statement); m != nil {
		if l := cql.Consistency(level); l == cql.One || l == cql.LocalQuorum {
			return cqltest.Answer{Code: 0x2200, Message: "Guardrail read_consistency_levels violated"}
		}
		return cqltest.Project(c.rows(m[2]), m[1])
	}
	if !c.change(statement) {
		return cqltest.Answer{Code: 0x2000, Message: "the fake does not know this statement: " + statement}
	}
	return cqltest.Answer{}
}

var (
	selectStatement = regexp.MustCompile(`^SELECT (.*?) FROM ([\w.]+)`)
	createRole      = regexp.MustCompile(`^CREATE ROLE '(.*)' WITH LOGIN = (\w+)(?: AND HASHED PASSWORD = '(.*)')?$`)
	addIdentity     = regexp.MustCompile(`^ADD IDENTITY '(.*)' TO ROLE '(.*)'$`)
	dropRole        = regexp.MustCompile(`^DROP ROLE IF EXISTS '(.*)'$`)
	grantRole       = regexp.MustCompile(`^GRANT '(.*)' TO '(.*)'$`)
	revokeRole      = regexp.MustCompile(`^REVOKE '(.*)' FROM '(.*)'$`)
	grantPermission = regexp.MustCompile(`^GRANT (.*) ON KEYSPACE "(.*)" TO '(.*)'$`)
)

func (c *cassandra) change(statement string) (known bool) {
	if m := createRole.FindStringSubmatch(statement); m != nil {
		c.roles[m[1]] = &cassandraRole{login: m[2] == "true", passwordHash: m[3], permissions: map[string][]string{}}
		c.roles["csm"].permissions["roles/"+m[1]] = []string{"ALTER", "AUTHORIZE", "DROP"} // as the creator of a role gets
	} else if m := addIdentity.FindStringSubmatch(statement); m != nil {
		c.roles[m[2]].identity = m[1]
	} else if m := dropRole.FindStringSubmatch(statement); m != nil {
		delete(c.roles, m[1])
		delete(c.roles["csm"].permissions, "roles/"+m[1])
	} else if m := grantRole.FindStringSubmatch(statement); m != nil {
		c.roles[m[2]].memberOf = append(c.roles[m[2]].memberOf, m[1])
	} else if m := revokeRole.FindStringSubmatch(statement); m != nil {
		c.roles[m[2]].memberOf = slices.DeleteFunc(c.roles[m[2]].memberOf, func(parent string) bool { return parent == m[1] })
	} else if m := grantPermission.FindStringSubmatch(statement); m != nil {
		c.roles[m[3]].permissions["data/"+m[2]] = strings.Split(m[1], ", ")
	} else {
		return false
	}
	return true
}

type row = cqltest.Row

// rows returns all rows of a table, whatever the statement's WHERE says.
func (c *cassandra) rows(table string) (rows []row) {
	boolean := map[bool][]byte{false: {0}, true: {1}}
	switch table {
	case "system.local":
		return []row{{"host_id": bytes.Repeat([]byte{0x11}, 16), "data_center": []byte("dc1"), "rack": []byte("r1"),
			"release_version": []byte("5.0.8"), "rpc_address": {127, 0, 0, 1}, "tokens": cqltest.Texts("0"),
			"partitioner": []byte("org.apache.cassandra.dht.Murmur3Partitioner")}}
	case "system_views.settings":
		for name, value := range map[string]string{"authenticator": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer",
			"roles_validity": "0ms", "permissions_validity": "0ms", "credentials_validity": "0ms"} {
			rows = append(rows, row{"name": []byte(name), "value": []byte(value)})
		}
	case "system_schema.keyspaces":
		return []row{{"keyspace_name": []byte("shop")}}
	case "system_auth.roles":
		for name, r := range c.roles {
			rows = append(rows, row{"role": []byte(name), "can_login": boolean[r.login], "is_superuser": boolean[r.superuser],
				"salted_hash": []byte(r.passwordHash), "member_of": cqltest.Texts(r.memberOf...)})
		}
	case "system_auth.identity_to_role":
		for name, r := range c.roles {
			if r.identity != "" {
				rows = append(rows, row{"identity": []byte(r.identity), "role": []byte(name)})
			}
		}
	case "system_auth.role_permissions":
		for name, r := range c.roles {
			for resource, permissions := range r.permissions {
				rows = append(rows, row{"role": []byte(name), "resource": []byte(resource), "permissions": cqltest.Texts(permissions...)})
			}
		}
	}
	return rows
}
