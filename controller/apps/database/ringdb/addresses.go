package ringdb

import (
	"context"
	"net"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// EachSession visits the role and the client's address of each open session on the node.
func (c *Conn) EachSession(ctx context.Context, visit func(role, address string)) error {
	var role string
	var address net.IP
	note := func() {
		visit(role, address.String())
		address = nil
	}
	return c.scan(ctx, gocql.One, `SELECT username, address FROM system_views.clients`, note, &role, &address)
}
