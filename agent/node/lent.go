package node

import (
	"context"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/cql"
	"github.com/cassandra-security-manager/csm/agent/lease"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// borrow sets up leasing of the CQL login from the controllers, if agent.yaml asks for it.
func (n *Node) borrow() {
	if n.o.Instance.CQL.Login != config.LoginVault {
		return
	}
	apart := connection.Apart{Controllers: n.o.Config.Controllers, TLS: connection.IdentityTLS(n.folder.Identity, n.now), Dialer: n.o.Dialer}
	n.lent = lease.New(lease.Options{Call: n.client.Call, Last: apart.Call, Clock: n.o.Clock, Jitter: n.o.Jitter, Logger: n.log})
}

// openLent logs in with the leased login. If Cassandra refuses it, Vault may have revoked it, so openLent tries once
// with a new one.
func (n *Node) openLent(ctx context.Context, o cql.Options) (*cql.Conn, error) {
	var err error
	if o.Username, o.Password, err = n.lent.Login(ctx); err != nil {
		return nil, err
	}
	known := n.login.refuses(loginSum(o), n.o.Clock.Now())
	c, err := n.logIn(ctx, o)
	clear(o.Password)
	if known || !fault.HasReason(err, "cql-login-refused") {
		return c, err
	}
	if o.Username, o.Password, err = n.lent.Replace(ctx); err != nil {
		return nil, err
	}
	defer clear(o.Password)
	c, err = n.logIn(ctx, o)
	if fault.HasReason(err, "cql-login-refused") {
		n.login.lastTold = fault.New(fault.Refused, "cql-login-refused", "Cassandra refuses the new login of role %.100q that Vault made", o.Username).
			Do("check that the connection of the database engine in Vault leads to this cluster, and that system_auth has replicas in this data centre; the agent tries again within the hour")
		return nil, n.login.lastTold
	}
	return c, err
}
