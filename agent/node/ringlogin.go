package node

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/lease"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ringLoginFor limits one request, during which the controller may have to dial the ring.
const ringLoginFor = 10 * time.Second

// ringLogin is the login that the agents of a connected ring share. It stays in memory until Cassandra refuses it.
type ringLogin struct {
	call lease.Caller
	held *agentv1.GetRingLoginResponse
	// failure is why the agent holds no login although the ring may have one: Cassandra refused it, or no controller answered.
	failure error
}

// ask returns nil if the controllers give no login, which is normal for a ring that is not connected.
func (l *ringLogin) ask(ctx context.Context, byCertificate bool) (r *agentv1.GetRingLoginResponse) {
	ctx, cancel := context.WithTimeout(ctx, ringLoginFor)
	defer cancel()

	l.failure = nil
	if l.call == nil {
		return nil
	}

	err := l.call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
		r, err = c.GetRingLogin(ctx, &agentv1.GetRingLoginRequest{ByCertificate: byCertificate})
		return err
	})
	if fault.Is(err, fault.Unavailable) || fault.Is(err, fault.Unknown) {
		l.failure = err
	}
	return r
}

// obtain reports whether there is a login to try.
func (l *ringLogin) obtain(ctx context.Context) bool {
	if l.held == nil {
		l.held = l.ask(ctx, false)
	}
	return l.held != nil
}

// open logs in. After a refusal it asks once more, because the password may have been replaced. announce keeps that first
// refusal out of the security events.
func (l *ringLogin) open(ctx context.Context, inst *cassandra.Instance, o cql.Options, announce func(role string) func(bool)) (*cql.Conn, error) {
	for try := 0; try < 2 && l.obtain(ctx); try++ {
		o.Username, o.Password = l.held.Username, l.held.Password
		done := announce(o.Username)
		c, err := cql.Open(ctx, o)
		isRefused := fault.HasReason(err, "cql-login-refused")
		if done(isRefused && try == 0); !isRefused {
			return c, err
		}

		clear(l.held.Password)
		l.held, l.failure = nil, err
	}
	return nil, noLogin(inst)
}

// openByCertificate lets the controllers map the node's identity if Cassandra does not know it.
func (l *ringLogin) openByCertificate(ctx context.Context, inst *cassandra.Instance, o cql.Options) (*cql.Conn, error) {
	c, err := openByCertificate(ctx, inst, o)
	if fault.HasReason(err, "cql-login-refused") && l.ask(ctx, true) != nil {
		return openByCertificate(ctx, inst, o)
	}
	return c, err
}

func noLogin(inst *cassandra.Instance) error {
	const ownLogin = "add cql: {username: ..., password: file:/etc/csm/cql.password} to the instance in agent.yaml"

	if nodeconfig.KeepsLogins(inst.Authenticator, inst.Process.Version) {
		return fault.New(fault.Refused, "cql-no-login", "Cassandra requires a login (%.100s), and agent.yaml has none", inst.Authenticator).
			Do(ownLogin)
	}
	return fault.New(fault.Refused, "cql-no-login",
		"Cassandra requires a login (%.100s), and the agent has none from `csm db connect` or agent.yaml", inst.Authenticator).
		Do("run `csm cluster secure`; or, if the node has TLS, `csm db connect`; or " + ownLogin)
}
