package examine

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// maxRows bounds the roles, and their grants.
	maxRows = 100_000
	// maxText bounds a name or a setting that a server supplies, in characters.
	maxText = 120

	auditSetting = "audit_logging_options.enabled"
	noOpLogger   = "NoOpAuditLogger"
)

// readNode reads the node's own tables, and those of the cluster unless another node has shown them.
func (x *observer) readNode(ctx context.Context, n *Node, p Port) {
	given := !n.member
	conn := x.logins.open(ctx, n, p)
	if conn == nil {
		return
	}
	defer conn.Close()
	n.whyNoSession = ""

	own, cancel := context.WithTimeout(ctx, sessionFactor*x.Timeout)
	defer cancel()
	if err := n.readLocal(own, conn); err != nil {
		n.obstacles = append(n.obstacles, whyUnread("system.local", err))
	}
	n.readSettings(own, conn)

	if given {
		x.readCluster(ctx, conn, n)
	}
}

func (n *Node) readLocal(ctx context.Context, conn *cql.Conn) error {
	rows, err := readAll(ctx, conn, "SELECT * FROM system.local WHERE key = 'local'", cql.One, 1)
	for _, r := range rows {
		n.describe(r)
		n.cluster = clip.Runes(r.Text("cluster_name"), maxText)
		n.nativePort = uint16(r.Int("rpc_port"))
		for _, column := range []string{"rpc_address", "listen_address", "broadcast_address"} {
			if a := r.Address(column); a.IsValid() {
				n.ownAddresses = append(n.ownAddresses, a)
			}
		}

		n.internode.Port = cmp.Or(uint16(r.Int("broadcast_port")), n.internode.Port)
		if a := r.Address("broadcast_address"); n.mayName(a) && a != n.port(probe.CQL).ip {
			n.internode.Host = a.String()
		}
	}
	return err
}

func (n *Node) readSettings(ctx context.Context, conn *cql.Conn) {
	if n.before(4) {
		n.whyNoSettings = "Cassandra before 4.0 does not show its settings; run `csm-agent inspect` on a node"
		return
	}

	all, err := conn.Settings(ctx)
	// 6.0 takes a certificate as the login without asking for one (CASSANDRA-18857).
	if cql.NotGranted(err) || strings.HasPrefix(all.Class("authenticator"), "MutualTls") {
		n.Anonymous = new(false)
	}
	if err != nil {
		n.whyNoSettings = whyUnread("system_views.settings", err)
		return
	}

	n.Settings, n.whyNoSettings = map[string]string{}, "Cassandra "+n.Version+" does not show that; run `csm-agent inspect` on a node"
	for name := range cql.DefaultClasses {
		n.Settings[name] = clip.Runes(all.Class(name), maxText)
	}
	for _, name := range append([]string{auditSetting}, cql.TLSSwitches...) {
		if value := all.Switch(name); value != "" {
			n.Settings[name] = clip.Runes(value, maxText)
		}
	}

	logger := cmp.Or(all.Switch("audit_logging_options.logger.class_name"), all.Switch("audit_logging_options.logger"))
	n.logsNothing = n.Settings[auditSetting] == "true" && strings.Contains(logger, strings.ToLower(noOpLogger))
	n.readCQLPorts(all)
}

// readCQLPorts notes a second CQL port. Cassandra then serves the first without TLS, whatever client_encryption_options says.
func (n *Node) readCQLPorts(all cql.Settings) {
	number := func(setting string) uint16 {
		port, _ := strconv.ParseUint(all[setting], 10, 16) // 0 if it is not set
		return uint16(port)
	}

	n.nativePort = cmp.Or(number("native_transport_port"), n.nativePort)
	if second := number("native_transport_port_ssl"); second != n.nativePort {
		n.tlsOnlyPort = second
	}
}

// readCluster reads what all nodes share: the members, the roles and their replication.
func (x *observer) readCluster(ctx context.Context, conn *cql.Conn, n *Node) {
	x.mu.Lock()
	defer x.mu.Unlock()
	c := x.cluster
	if c.datacenters != nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, sessionFactor*x.Timeout)
	defer cancel()

	var err error
	if x.peers, err = readPeers(ctx, conn, n); err != nil {
		c.whyNoPeers = whyUnread("system.peers", err)
	} else {
		c.datacenters = map[string]int{n.Datacenter: 1}
		for _, peer := range x.peers {
			c.datacenters[peer.Datacenter]++
		}
	}

	rows, err := readAll(ctx, conn, "SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = 'system_auth'", cql.One, 1)
	if err == nil && len(rows) == 1 { // Judge reports a missing replication as unknown
		c.AuthReplication = rows[0].Map("replication")
	}
	c.Roles, c.whyNoRoles = readRoles(ctx, conn)
}

// readRoles also returns the reason for whatever the summary lacks. It reads at QUORUM, because a new replica is empty until its repair.
func readRoles(ctx context.Context, conn *cql.Conn) (_ *systemauth.Summary, why string) {
	rows, err := readAll(ctx, conn, "SELECT role, can_login, is_superuser, salted_hash, member_of FROM system_auth.roles", cql.Quorum, maxRows)
	if err != nil {
		return nil, whyUnread("system_auth.roles", err)
	}
	if len(rows) == 0 {
		return nil, "system_auth.roles is empty, as in a cluster that has just started"
	}

	roles := map[string]systemauth.Role{}
	for _, r := range rows {
		roles[r.Text("role")] = systemauth.Role{Login: r.Bool("can_login"), Superuser: r.Bool("is_superuser"),
			PasswordHash: r.Text("salted_hash"), MemberOf: r.Texts("member_of")}
	}

	rows, err = readAll(ctx, conn, "SELECT role, resource, permissions FROM system_auth.role_permissions", cql.Quorum, maxRows)
	if err != nil {
		return new(systemauth.Summarize(roles, nil)), whyUnread("system_auth.role_permissions", err)
	}

	grants := map[string][]string{}
	for _, r := range rows {
		if r.Text("resource") == "data" {
			grants[r.Text("role")] = r.Texts("permissions")
		}
	}
	return new(systemauth.Summarize(roles, grants)), "the hash of the password cannot be checked"
}

func readAll(ctx context.Context, conn *cql.Conn, statement string, level cql.Consistency, limit int) ([]cql.Row, error) {
	rows, more, err := conn.Query(ctx, statement, level, limit)
	if more {
		return nil, fmt.Errorf("it has more than %d rows", limit)
	}
	return rows, err
}

func whyUnread(table string, err error) string {
	if cql.NotGranted(err) {
		return "the login needs SELECT on " + table
	}
	return table + " cannot be read: " + rootCause(err)
}
