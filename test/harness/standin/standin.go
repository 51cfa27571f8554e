// Package standin fakes the CQL and internode ports of a whole cluster on loopback, for tests and benchmarks of `csm examine`.
// The tests in test/e2e/examine check the same against real releases.
package standin

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
	"github.com/cassandra-security-manager/csm/test/harness/port"
)

// The login that every node accepts.
const User, Password = "admin", "correct horse"

// Node is one member. Its fields may change until Start.
type Node struct {
	cqltest.Server
	// Listed is the address under which its peers list it.
	Listed netip.Addr
	// Settings holds its system_views.settings.
	Settings map[string]string
	// Down nodes are listed, but their ports are closed.
	Down bool

	cql, internode net.Listener
}

// Cluster is a set of nodes with sound settings.
type Cluster struct {
	Name  string
	Nodes []*Node
	Roles map[string]systemauth.Role
	// Replicas is the replication factor of system_auth.
	Replicas int

	stops []func()
}

// New opens the ports of size nodes, each with a certificate from issue. The caller must call Close.
func New(size int, issue func() (tls.Certificate, error)) (*Cluster, error) {
	c := &Cluster{Name: "shop", Replicas: 3, Roles: map[string]systemauth.Role{User: {Login: true, Superuser: true}}}
	for i := range size {
		n := &Node{Listed: netip.MustParseAddr("127.0.0.1"), Settings: map[string]string{
			"authenticator.class_name": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer",
			"network_authorizer": "CassandraNetworkAuthorizer", "audit_logging_options.enabled": "true",
			cql.ServerOptions + "internode_encryption": "all", cql.ServerOptions + "optional": "false",
			cql.ServerOptions + "keystore_password": Password}}
		n.Authenticator, n.User, n.Password = "org.apache.cassandra.auth.PasswordAuthenticator", User, Password
		n.Answer = func(statement string, _ uint16) cqltest.Answer { return c.answer(i, statement) }

		own, err := issue()
		if err = cmp.Or(err, c.listen(&n.cql), c.listen(&n.internode)); err != nil {
			c.Close()
			return nil, fmt.Errorf("prepare node %d: %w", i+1, err)
		}
		n.TLS = &tls.Config{Certificates: []tls.Certificate{own}, CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384}}
		c.Nodes = append(c.Nodes, n)
	}
	return c, nil
}

func (c *Cluster) listen(l *net.Listener) (err error) {
	if *l, err = port.Listen(); err == nil {
		c.stops = append(c.stops, func() { _ = (*l).Close() }) // Serve may have closed it
	}
	return err
}

// Start lets the nodes answer. The internode port has the TLS of the CQL port, and demands a certificate.
func (c *Cluster) Start() {
	for _, n := range c.Nodes {
		internode := &cqltest.Server{TLS: n.TLS.Clone()}
		if internode.TLS != nil {
			internode.TLS.ClientAuth = tls.RequireAnyClientCert
		}

		for _, stop := range []func(){n.Serve(n.cql), internode.Serve(n.internode)} {
			if c.stops = append(c.stops, stop); n.Down {
				stop()
			}
		}
	}
}

// Close closes all ports.
func (c *Cluster) Close() {
	for _, stop := range c.stops {
		stop()
	}
}

func columns(names string) (all []cqltest.Column) {
	for name := range strings.FieldsSeq(names) {
		all = append(all, cqltest.Column{Name: name, Type: cqltest.Varchar}) // package cql ignores types
	}
	return all
}

func (c *Cluster) answer(own int, statement string) (a cqltest.Answer) {
	add := func(values ...[]byte) { a.Rows = append(a.Rows, values) }
	portOf := func(l net.Listener) []byte { return cqltest.Number(l.Addr().(*net.TCPAddr).Port) }
	boolean := map[bool][]byte{false: {0}, true: {1}}

	_, from, _ := strings.Cut(statement, " FROM ")
	switch table, _, _ := strings.Cut(from, " "); table {
	case "system.local", "system.peers_v2":
		a.Columns = columns("cluster_name release_version data_center host_id peer native_port peer_port broadcast_port")
		for i, n := range c.Nodes {
			if (i == own) == (table == "system.local") {
				add([]byte(c.Name), []byte("5.0.8"), []byte("dc1"), fmt.Appendf(nil, "%16d", i), n.Listed.AsSlice(),
					portOf(n.cql), portOf(n.internode), portOf(n.internode))
			}
		}
	case "system_views.settings":
		a.Columns = columns("name value")
		for name, value := range c.Nodes[own].Settings {
			add([]byte(name), []byte(value))
		}
	case "system_schema.keyspaces":
		a.Columns = columns("replication")
		add(cqltest.Pairs("class", "org.apache.cassandra.locator.NetworkTopologyStrategy", "dc1", strconv.Itoa(c.Replicas)))
	case "system_auth.roles":
		a.Columns = columns("role can_login is_superuser salted_hash member_of")
		for name, r := range c.Roles {
			add([]byte(name), boolean[r.Login], boolean[r.Superuser], []byte(r.PasswordHash), cqltest.Texts(r.MemberOf...))
		}
	case "system_auth.role_permissions":
		a.Columns = columns("role resource permissions")
	default:
		a.Code, a.Message = 0x2200, "table does not exist"
	}
	return a
}
