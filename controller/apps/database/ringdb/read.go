package ringdb

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
)

// Members returns all nodes that this node knows, itself included, whether they run or not.
func (c *Conn) Members(ctx context.Context) ([]Node, error) {
	own := c.Node
	var id gocql.UUID
	err := c.scan(ctx, gocql.One, `SELECT host_id, data_center FROM system.local`, func() { own.HostID = id.String() }, &id, &own.Datacenter)
	if err != nil {
		return nil, err
	}
	members := []Node{own}
	var datacenter string
	var peer, native net.IP
	var port int
	err = c.scan(ctx, gocql.One, `SELECT host_id, data_center, peer, native_address, native_port FROM system.peers_v2`, func() {
		if len(native) == 0 || native.IsUnspecified() {
			native = peer
		}
		if id != (gocql.UUID{}) { // a row without an ID is a remnant of gossip
			members = append(members, Node{HostID: id.String(), Datacenter: datacenter,
				Address: net.JoinHostPort(native.String(), strconv.Itoa(cmp.Or(port, 9042)))})
		}
		native, peer = nil, nil
	}, &id, &datacenter, &peer, &native, &port)
	return members, err
}

// Sessions returns the addresses and ports of the node's clients, by the role that they have logged in with.
func (c *Conn) Sessions(ctx context.Context) (map[string][]string, error) {
	var role string
	var address net.IP
	var port int
	open := map[string][]string{}
	return open, c.scan(ctx, gocql.One, `SELECT username, address, port FROM system_views.clients`, func() {
		open[role] = append(open[role], net.JoinHostPort(address.String(), strconv.Itoa(port)))
	}, &role, &address, &port)
}

// Existing returns those of the named roles that the node can still find when it reloads its caches.
func (c *Conn) Existing(ctx context.Context, s Settings, names []string) (map[string]bool, error) {
	level, err := gocql.ParseConsistencyWrapper(s.ReadLevel)
	if err != nil || !slices.Contains([]gocql.Consistency{gocql.LocalQuorum, gocql.Quorum, gocql.EachQuorum}, level) {
		level = gocql.All // below a quorum, the node's next read may go to any replica
	}
	var role string
	found := map[string]bool{}
	for some := range slices.Chunk(names, 1) { // a guardrail may limit the keys of one query
		q := c.session.Query(`SELECT role FROM system_auth.roles WHERE role IN ?`, some).Consistency(level)
		if err := c.each(ctx, q, func() { found[role] = true }, &role); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// Ring reads all roles with their permissions and identities.
func (c *Conn) Ring(ctx context.Context) (*roles.Ring, error) {
	s, err := c.Settings(ctx)
	if err != nil {
		return nil, err
	}
	r, err := c.readRoles(ctx, s, gocql.LocalQuorum)
	if LacksReplicas(err) { // with SimpleStrategy, some ranges never have a local quorum
		r, err = c.readRoles(ctx, s, gocql.Quorum)
	}
	if err != nil {
		return nil, err
	}
	r.Resources = map[string]bool{}
	var keyspace, table string
	note := func() {
		r.Resources[roles.DataResource(keyspace, "")], r.Resources[roles.DataResource(keyspace, table)] = true, true
	}
	err = c.scan(ctx, gocql.One, `SELECT keyspace_name FROM system_schema.keyspaces`, note, &keyspace)
	for _, tables := range []string{"system_schema.tables", "system_virtual_schema.tables"} {
		if err == nil {
			err = c.scan(ctx, gocql.One, `SELECT keyspace_name, table_name FROM `+tables, note, &keyspace, &table)
		}
	}
	if err == nil {
		err = c.readViews(ctx, r)
	}

	var name string
	var arguments []string
	for _, kind := range []string{"function", "aggregate"} {
		if err == nil {
			err = c.scan(ctx, gocql.One, `SELECT keyspace_name, `+kind+`_name, argument_types FROM system_schema.`+kind+`s`, func() {
				if resource := roles.FunctionResource(keyspace, name+"("+strings.Join(arguments, ",")+")"); resource != "" {
					r.Resources[resource] = true
				}
			}, &keyspace, &name, &arguments)
		}
	}
	return r, err
}

func (c *Conn) readViews(ctx context.Context, r *roles.Ring) error {
	var v roles.View
	return c.scan(ctx, gocql.One, `SELECT keyspace_name, view_name, base_table_name FROM system_schema.views`, func() {
		r.Views, r.Resources[roles.DataResource(v.Keyspace, v.Name)] = append(r.Views, v), true
	}, &v.Keyspace, &v.Name, &v.Table)
}

func (c *Conn) newRing(s Settings) *roles.Ring {
	return &roles.Ring{Manager: c.role, Version5: AtLeast(s.Version, 5, 0, 0), Authorizer: s.Enforces(), CacheTime: s.CacheTime,
		AllKeyspacesHasSystem: s.allKeyspacesHasSystem(), TakesPasswords: s.Authenticator == "PasswordAuthenticator", Roles: map[string]roles.Actual{},
		Permissions: map[string]map[string][]string{}, Identities: map[string]string{}}
}

// scanRoles adds one role to r, with its permissions. An empty name means all roles.
func (c *Conn) scanRoles(ctx context.Context, r *roles.Ring, level gocql.Consistency, name string) error {
	scan := func(table, selectors string, row func(), columns ...any) error {
		if name == "" {
			return c.scanTable(ctx, level, table, selectors, row, columns...)
		}
		q := c.session.Query(`SELECT `+selectors+` FROM system_auth.`+table+` WHERE role = ?`, name)
		return c.each(ctx, q.Consistency(level), row, columns...)
	}

	var role, resource string
	var a roles.Actual
	const roleColumns = "role, can_login, is_superuser, salted_hash, member_of, writetime(can_login), writetime(salted_hash)"
	var loginWritten, passwordWritten int64
	err := scan("roles", roleColumns, func() {
		a.Written = time.UnixMicro(max(loginWritten, passwordWritten)).UTC()
		r.Roles[role], a = a, roles.Actual{}
	}, &role, &a.Login, &a.Superuser, &a.PasswordHash, &a.MemberOf, &loginWritten, &passwordWritten)
	if err != nil {
		return err
	}
	var permissions []string
	return scan("role_permissions", "role, resource, permissions", func() {
		if r.Permissions[role] == nil {
			r.Permissions[role] = map[string][]string{}
		}
		if len(permissions) > 0 {
			r.Permissions[role][resource], permissions = permissions, nil
		}
	}, &role, &resource, &permissions)
}

func (c *Conn) readRoles(ctx context.Context, s Settings, level gocql.Consistency) (*roles.Ring, error) {
	r := c.newRing(s)
	err := c.scanRoles(ctx, r, level, "")
	if err == nil && s.LimitsDatacenters {
		r.Datacenters, err = c.readLimits(ctx, r, level, roles.DatacenterTable, "dcs")
	}
	if err == nil && s.LimitsNetworks {
		r.Networks, err = c.readLimits(ctx, r, level, roles.NetworkTable, "cidr_groups")
	}
	if err != nil || !r.Version5 {
		return r, err
	}
	var role, key string
	return r, c.scanTable(ctx, level, "identity_to_role", "identity, role", func() { r.Identities[key] = role }, &key, &role)
}

func (c *Conn) readLimits(ctx context.Context, r *roles.Ring, level gocql.Consistency, table, column string) (roles.LimitTable, error) {
	t := roles.LimitTable{Enforced: true, ByRole: map[string][]string{}}
	if !r.MayRead(table) { // CSM's role may lack this grant
		return t, nil
	}
	var role string
	var names []string
	return t, c.scanTable(ctx, level, table, "role, "+column, func() {
		if table == roles.DatacenterTable { // its key is the role's resource name
			role = strings.TrimPrefix(role, "roles/")
		}
		t.ByRole[role], names = names, nil
	}, &role, &names)
}
