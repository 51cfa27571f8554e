package ringdb

import (
	"context"
	"errors"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// InsertRole writes a login role as a row, because a node without logins refuses CREATE ROLE. The hash is a bound value, which
// Cassandra's audit log leaves out.
func (c *Conn) InsertRole(ctx context.Context, role, hash string, superuser bool) error {
	return c.writeAuth(ctx, `INSERT INTO system_auth.roles (role, can_login, is_superuser, salted_hash) VALUES (?, true, ?, ?)`,
		role, superuser, hash)
}

// InsertMember writes a login role with its memberships and identities as rows. The role comes last, so that one that exists is complete.
func (c *Conn) InsertMember(ctx context.Context, r roles.Role) error {
	for _, parent := range r.MemberOf {
		if err := c.writeAuth(ctx, `INSERT INTO system_auth.role_members (role, member) VALUES (?, ?)`, parent, r.Name); err != nil {
			return err
		}
	}
	for _, identity := range r.Identities {
		if err := c.writeAuth(ctx, `INSERT INTO system_auth.identity_to_role (identity, role) VALUES (?, ?)`, identity, r.Name); err != nil {
			return err
		}
	}

	return c.writeAuth(ctx, `INSERT INTO system_auth.roles (role, can_login, is_superuser, salted_hash, member_of) VALUES (?, true, false, ?, ?)`,
		r.Name, r.PasswordHash, r.MemberOf)
}

// InsertGrant writes a grant as rows, because a node without an authorizer refuses GRANT.
func (c *Conn) InsertGrant(ctx context.Context, role, resource string, permissions []string) error {
	// The misspelt name is Cassandra's. Without this row, a grant outlives its resource.
	err := c.writeAuth(ctx, `INSERT INTO system_auth.resource_role_permissons_index (resource, role) VALUES (?, ?)`, resource, role)
	if err != nil {
		return err
	}
	return c.writeAuth(ctx, `UPDATE system_auth.role_permissions SET permissions = permissions + ? WHERE role = ? AND resource = ?`,
		permissions, role, resource)
}

// DeleteGrant takes permissions from a role as rows. held is all that the role has on the resource.
func (c *Conn) DeleteGrant(ctx context.Context, role, resource string, permissions, held []string) error {
	if len(permissions) < len(held) {
		return c.writeAuth(ctx, `UPDATE system_auth.role_permissions SET permissions = permissions - ? WHERE role = ? AND resource = ?`,
			permissions, role, resource)
	}

	if err := c.writeAuth(ctx, `DELETE FROM system_auth.role_permissions WHERE role = ? AND resource = ?`, role, resource); err != nil {
		return err
	}
	return c.writeAuth(ctx, `DELETE FROM system_auth.resource_role_permissons_index WHERE resource = ? AND role = ?`, resource, role)
}

// DisableRole takes the login and the status of a superuser from a role. Its password stays.
func (c *Conn) DisableRole(ctx context.Context, role string) error {
	return c.writeAuth(ctx, `UPDATE system_auth.roles SET can_login = false, is_superuser = false WHERE role = ?`, role)
}

// DeletePassword leaves a role without a password, so that none logs in as it.
func (c *Conn) DeletePassword(ctx context.Context, role string) error {
	return c.writeAuth(ctx, `DELETE salted_hash FROM system_auth.roles WHERE role = ?`, role)
}

// DeleteMembership is REVOKE parent FROM role, as rows.
func (c *Conn) DeleteMembership(ctx context.Context, role, parent string) error {
	if err := c.writeAuth(ctx, `UPDATE system_auth.roles SET member_of = member_of - ? WHERE role = ?`, []string{parent}, role); err != nil {
		return err
	}
	if parent == "" { // no partition has an empty key
		return nil
	}
	return c.writeAuth(ctx, `DELETE FROM system_auth.role_members WHERE role = ? AND member = ?`, parent, role)
}

// DeleteIdentity is DROP IDENTITY, as a row.
func (c *Conn) DeleteIdentity(ctx context.Context, identity string) error {
	return c.writeAuth(ctx, `DELETE FROM system_auth.identity_to_role WHERE identity = ?`, identity)
}

func (c *Conn) writeAuth(ctx context.Context, cql string, values ...any) error {
	return c.explain(c.session.Query(cql, values...).Consistency(gocql.EachQuorum).ExecContext(ctx))
}

// A Repair is how far the repair of system_auth has come. Its zero value is the start. It holds for one replication and one set of nodes.
type Repair struct {
	// tables are sorted, and done of them are repaired.
	tables []string
	done   int
	slicer slicer
}

// Percent returns the repaired share, from 0 to 100.
func (r Repair) Percent() int {
	return 100 * (r.done*ringParts + r.slicer.next) / (max(len(r.tables), 1) * ringParts)
}

// RepairAuth reads the rest of system_auth at consistency ALL. Cassandra answers such a read only after it has brought every replica
// up to date, deletions included (blocking read repair). It fails while a replica is down. keep gets the progress after each read.
func (c *Conn) RepairAuth(ctx context.Context, r Repair, keep func(Repair)) error {
	if r.tables == nil {
		var table string
		if err := c.scan(ctx, gocql.One, `SELECT table_name FROM system_schema.tables WHERE keyspace_name = 'system_auth'`,
			func() { r.tables = append(r.tables, table) }, &table); err != nil {
			return err
		}
	}

	for r.done < len(r.tables) {
		err := c.scanSlice(ctx, tableScan{table: r.tables[r.done], selectors: "JSON *", level: gocql.All, columns: []any{new(string)}}, &r.slicer)
		if r.slicer.isDone() {
			r.done, r.slicer.next = r.done+1, 0
		}
		keep(r)

		switch {
		case err == nil:
		case Refused(err):
			return fault.From(err).Do("the repair of system_auth reads at ALL; `csm cluster secure` does it as a superuser")
		case timedOut(err):
			return fault.From(err).Do("a replica answers too slowly, even for a small slice; the repair continues at %d %%", r.Percent())
		case ctx.Err() != nil:
			return fault.From(err).Do("the repair continues at %d %%", r.Percent())
		default:
			return fault.From(err).Do("the repair of system_auth needs every node; start those that are down")
		}
	}
	return nil
}

// loginRepairPause is far below the 2 s for which a node caches a role by default.
const loginRepairPause = 20 * time.Millisecond

// AlterAuth sends a statement that changes the replication of system_auth, and repairs the logins while it runs.
//
// At LOCAL_ONE, any node may read a role from the new replica, which is empty. Once this node's cache has expired, the session
// could no longer repair anything. The statement itself can take longer than that, because it waits for the schema to spread.
func (c *Conn) AlterAuth(ctx context.Context, cql string) error {
	var statement panics.ErrGroup
	done := make(chan struct{})
	statement.Go(func() error {
		defer close(done)
		return c.alterAuth(ctx, cql)
	})

	for {
		select {
		case <-done:
			err := statement.Wait()
			if err == nil {
				c.repairLogins(ctx)
			}
			return err
		case <-time.After(loginRepairPause):
			c.repairLogins(ctx)
		}
	}
}

// repairLogins reports no failure and reads no slices, because RepairAuth follows and does.
func (c *Conn) repairLogins(ctx context.Context) {
	for _, table := range []string{"roles", "role_permissions"} {
		_ = c.scan(ctx, gocql.All, `SELECT JSON * FROM system_auth.`+table, func() {}, new(string))
	}
}

func (c *Conn) alterAuth(ctx context.Context, cql string) error {
	err := c.session.Query(cql).ExecContext(ctx)
	if answer, answered := errors.AsType[gocql.RequestError](err); answered && answer.Code() == gocql.ErrCodeConfig {
		return fault.Wrap(err, fault.Conflict, "ring-refused", "%s refused to alter system_auth", c.Node.Address).
			Do("try again when `nodetool status` shows every node as UN")
	}
	return c.explain(err)
}
