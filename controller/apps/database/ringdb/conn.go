// Package ringdb is a controller's CQL connection to the nodes of a ring.
//
// Each Conn speaks to exactly one node, because the end of a role is proved node by node. It sends no plaintext over a network:
// a node without TLS is reached only through its agent.
package ringdb

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	connectTimeout = 5 * time.Second
	// queryTimeout is above Cassandra's own limits for reads and writes, so that its error arrives first.
	queryTimeout = 12 * time.Second
)

// Node is a member of a ring.
type Node struct {
	// Name is its full name in CSM, or empty if it has no agent.
	Name string
	// HostID is empty for a contact point whose agent does not know it.
	HostID, Datacenter string
	// Address is the host and port for CQL clients.
	Address string
}

// Login is how a controller logs in.
type Login struct {
	Role, Password string
	// TLS returns the configuration for one host.
	TLS func(host string) *tls.Config
	// Control is that of net.Dialer, and may refuse an address. Optional.
	Control func(network, address string, c syscall.RawConn) error
	// Relay returns a connection through the agent of a node, or nil if the node is to be dialled with TLS. Optional.
	Relay func(ctx context.Context, node string) (net.Conn, error)
}

// Conn is a session on one node. It is safe for concurrent use.
type Conn struct {
	Node    Node
	role    string
	session *gocql.Session
	// allowed maps a consistency level to the readForm that last passed the guardrails in its place.
	allowed sync.Map
	// widths maps a consistency level to the width of the last slice that scanTable read at it.
	widths sync.Map
}

// nodeDialer sends every connection of a session to one address, whatever the node says about itself.
type nodeDialer struct {
	node  Node
	login Login
	tls   *tls.Config
	// unreachable holds the failure to open a connection, of which the driver keeps only the text.
	unreachable atomic.Pointer[fault.Error]
	own         *driverReads
}

func (d *nodeDialer) DialHost(ctx context.Context, _ *gocql.HostInfo) (*gocql.DialedHost, error) {
	conn, err := d.dialRelay(ctx)
	if conn == nil && err == nil {
		conn, err = d.dialTLS(ctx)
	}
	return &gocql.DialedHost{Conn: &namedConn{Conn: leveledConn{conn, d.own}}, DisableCoalesce: true}, err
}

func (d *nodeDialer) dialRelay(ctx context.Context) (net.Conn, error) {
	if d.login.Relay == nil || d.node.Name == "" {
		return nil, nil
	}

	conn, err := d.login.Relay(ctx, d.node.Name)
	if err != nil {
		d.unreachable.Store(fault.Wrap(err, fault.Unavailable, reasonBroken, "cannot reach Cassandra at %s through its agent", d.node.Address).
			Do("check that the node and its agent run"))
	}
	return conn, err
}

func (d *nodeDialer) dialTLS(ctx context.Context) (net.Conn, error) {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: connectTimeout, Control: d.login.Control}, Config: d.tls}
	conn, err := dialer.DialContext(ctx, "tcp", d.node.Address)
	if failure, ok := errors.AsType[*net.OpError](err); ok && failure.Op == "dial" {
		d.unreachable.Store(fault.Wrap(cmp.Or(errors.Unwrap(failure.Err), failure.Err), fault.Unavailable, reasonBroken,
			"cannot reach Cassandra at %s", d.node.Address).Do("check that the node runs, and that the controllers can reach its CQL port"))
	}
	return conn, err
}

// Dial logs in to a node.
func Dial(node Node, login Login) (*Conn, error) {
	var first error
	for _, level := range append([]gocql.Consistency{gocql.One}, substitutes[gocql.One]...) {
		own, began := &driverReads{level: level}, time.Now()
		c, err := dial(node, login, own)
		if err == nil {
			return c, nil
		}

		// A guardrail refuses after the login, and at once.
		if first = cmp.Or(first, err); !own.sent.Load() || time.Since(began) > connectTimeout {
			break
		}
	}
	return nil, first
}

func dial(node Node, login Login, own *driverReads) (*Conn, error) {
	host, _, err := net.SplitHostPort(node.Address)
	if err != nil {
		return nil, err
	}
	c := gocql.NewCluster(node.Address)
	dialer := &nodeDialer{node: node, login: login, tls: login.TLS(host), own: own}
	c.HostDialer = dialer
	// Cassandra 5.0 starts a password exchange even when the certificate decides.
	c.Authenticator = gocql.PasswordAuthenticator{Username: login.Role, Password: login.Password}
	c.ProtoVersion, c.NumConns, c.Timeout, c.ConnectTimeout = 4, 1, queryTimeout, connectTimeout
	c.DisableInitialHostLookup, c.Metadata.CacheMode, c.ReconnectInterval = true, gocql.Disabled, 0
	c.Events.DisableNodeStatusEvents, c.Events.DisableTopologyEvents, c.Events.DisableSchemaEvents = true, true, true
	c.ReconnectionPolicy = &gocql.ConstantReconnectionPolicy{MaxRetries: 1}
	c.PageSize = 0 // for the driver's own queries, which a guardrail on pages would refuse
	c.Logger = gocql.NewLogger(gocql.LogLevelNone)
	session, err := c.CreateSession()
	if failure := dialer.unreachable.Load(); err != nil && failure != nil {
		return nil, failure
	}
	if cql.RolesUnreadable(err) {
		return nil, fault.Wrap(err, fault.Unavailable, reasonBroken, "%s cannot read the role %q", node.Address, login.Role).
			Do("start the nodes that are down, or wait until the load falls")
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "ring-unreachable", "cannot log in to %s as %q", node.Address, login.Role).
			Do("check that the node runs with TLS for clients, and that a superuser has run the statements of `csm db connect`; " +
				"an existing --role that is new to CSM needs --superuser and --new-password; after a rollback to plaintext, run `csm db disconnect`")
	}
	return &Conn{Node: node, role: login.Role, session: session}, nil
}

// Role returns the role that the session has logged in with.
func (c *Conn) Role() string { return c.role }

// Close ends the session. It does not wait, because the driver can block while it reconnects to a dead node.
func (c *Conn) Close() { go c.session.Close() }

// Exec sends a statement about roles. The node's own settings decide its consistency level.
func (c *Conn) Exec(ctx context.Context, statement string) error {
	return c.explain(c.session.Query(statement).ExecContext(ctx))
}

// scan runs a query, and calls row after it has filled columns from each row.
func (c *Conn) scan(ctx context.Context, level gocql.Consistency, query string, row func(), columns ...any) error {
	return c.each(ctx, c.session.Query(query).Consistency(level), row, columns...)
}

// Reasons of this package's faults.
const (
	reasonBroken      = "ring-unreachable"
	reasonUnavailable = "ring-unavailable"
)

func (c *Conn) explain(err error) error {
	answer, answered := errors.AsType[gocql.RequestError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return fault.From(err)
	case !answered:
		return fault.Wrap(err, fault.Unavailable, reasonBroken, "%s does not answer", c.Node.Address).Do("check that the node runs")
	case answer.Code() == gocql.ErrCodeUnauthorized && !cql.RolesUnreadable(err):
		return fault.Wrap(err, fault.Refused, "ring-refused", "%s refused", c.Node.Address).
			Do("check that a superuser has run the statements of `csm db connect`")
	case answer.Code() == gocql.ErrCodeInvalid, answer.Code() == gocql.ErrCodeSyntax:
		return fault.Wrap(err, fault.Conflict, "ring-refused", "%s refused", c.Node.Address)
	}
	return fault.Wrap(err, fault.Unavailable, reasonUnavailable, "%s cannot use system_auth", c.Node.Address).
		Do("a change of roles needs a quorum of system_auth in every data centre; start the nodes that are down")
}

// Refused reports whether Cassandra rejected one statement, so that others may still succeed.
func Refused(err error) bool { return fault.HasReason(err, "ring-refused") }

// PortClosed reports whether a node refused the connection, as it does during a restart. To ask again costs it nothing.
func PortClosed(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

// LacksReplicas reports whether a node answered, but could not reach enough replicas.
func LacksReplicas(err error) bool { return fault.HasReason(err, reasonUnavailable) }
