package ringdb

import (
	"context"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Login reads one role. The result is zero if the role does not exist.
func (c *Conn) Login(ctx context.Context, role string) (found roles.Actual, err error) {
	var name string
	var a roles.Actual
	q := c.session.Query(`SELECT role, can_login, is_superuser, salted_hash, member_of FROM system_auth.roles WHERE role = ` + roles.Quote(role))
	err = c.each(ctx, q.Consistency(gocql.Quorum), func() {
		if name == role {
			found, a = a, roles.Actual{}
		}
	}, &name, &a.Login, &a.Superuser, &a.PasswordHash, &a.MemberOf)
	return found, err
}

// WrongPassword reports whether Dial failed because Cassandra refused the login. The driver keeps only the error's text.
func WrongPassword(err error) bool {
	return err != nil && nodeconfig.RefusesLogin(err.Error())
}
