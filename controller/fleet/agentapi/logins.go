package agentapi

import (
	"context"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A login that is asked for can mean a new user in Cassandra, so an agent may ask less often than for other things: loginBurst times at once, then
// loginsPerSecond.
const (
	loginsPerSecond = 0.1
	loginBurst      = 10
)

// Logins lends logins of Cassandra; *vault.Client is it.
type Logins interface {
	LeaseLogin(ctx context.Context, cluster, held string) (vault.Lease, error)
	ReturnLogin(ctx context.Context, cluster, lease string) error
}

// LeaseLogin lends a login of the caller's cluster. It is in no state and in no log; Vault alone keeps account of it.
func (s *Server) LeaseLogin(ctx context.Context, r *agentv1.LeaseLoginRequest) (*agentv1.LeaseLoginResponse, error) {
	c := callerOf(ctx)
	if s.Logins == nil {
		return nil, vault.NoLoginRole(c.Cluster)
	}
	if err := s.limits.allow("login "+c.id.Path, s.Clock.Now(), loginsPerSecond, loginBurst); err != nil {
		return nil, err
	}
	l, err := s.Logins.LeaseLogin(ctx, c.Cluster, r.Held)
	if err != nil {
		return nil, err
	}
	if l.Username != "" {
		s.Logger.InfoContext(ctx, "lent a Cassandra login", "node", resource.Short(c.Node), "role", l.Username, "seconds", l.Lasts.Seconds())
	}
	return &agentv1.LeaseLoginResponse{Lease: l.ID, Username: l.Username, Password: l.Password.Reveal(), Lasts: durationpb.New(l.Lasts)}, nil
}

// ReturnLogin ends a login of the caller's cluster.
func (s *Server) ReturnLogin(ctx context.Context, r *agentv1.ReturnLoginRequest) (*agentv1.ReturnLoginResponse, error) {
	c := callerOf(ctx)
	if s.Logins == nil {
		return nil, vault.NoLoginRole(c.Cluster)
	}
	if err := s.Logins.ReturnLogin(ctx, c.Cluster, r.Lease); err != nil {
		return nil, err
	}
	return &agentv1.ReturnLoginResponse{}, nil
}
