package agentapi

import (
	"context"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Each login request can create a user in Cassandra, so it has a stricter rate limit than other calls: a burst of
// loginBurst, then loginsPerSecond.
const (
	loginsPerSecond = 0.1
	loginBurst      = 10
)

// Logins leases Cassandra logins. *vault.Client implements it.
type Logins interface {
	LeaseLogin(ctx context.Context, cluster, held string) (vault.Lease, error)
	ReturnLogin(ctx context.Context, cluster, lease string) error
}

// LeaseLogin leases a login for the caller's cluster. The login is not written to the state or the log; only Vault
// tracks it.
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
		s.Logger.InfoContext(ctx, "lent a Cassandra login", "node", resource.Short(c.Node), "role", l.Username, "seconds",
			l.Lasts.Seconds())
	}
	return &agentv1.LeaseLoginResponse{Lease: l.ID, Username: l.Username, Password: l.Password.Reveal(),
		Lasts: durationpb.New(l.Lasts)}, nil
}

// ReturnLogin ends the lease of a login for the caller's cluster.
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

// GetRingLogin returns the login that the agents of the caller's cluster share.
func (s *Server) GetRingLogin(ctx context.Context, r *agentv1.GetRingLoginRequest) (*agentv1.GetRingLoginResponse, error) {
	c, id := callerOf(ctx), ""
	if s.RingLogin == nil {
		return nil, vault.NoLoginRole(c.Cluster)
	}
	if err := s.limits.allow("login "+c.id.Path, s.Clock.Now(), loginsPerSecond, loginBurst); err != nil {
		return nil, err
	}
	if r.ForJmx {
		logins, err := s.JMXLogins(ctx, c.Cluster)
		return &agentv1.GetRingLoginResponse{JmxLogins: logins}, err
	}
	if r.ByCertificate {
		id = identity.NodeID(s.TrustDomain, resource.Segment(c.Node, "tenants"), resource.Last(c.Cluster), resource.Last(c.Node)).String()
	}
	role, password, err := s.RingLogin(ctx, c.Cluster, id)
	if err != nil {
		return nil, err
	}
	s.Logger.InfoContext(ctx, "lent a Cassandra login", "node", resource.Short(c.Node), "role", role)
	return &agentv1.GetRingLoginResponse{Username: role, Password: password}, nil
}

// GetMedusaFiles serves the Medusa of the caller's own node.
func (s *Server) GetMedusaFiles(ctx context.Context, r *agentv1.GetMedusaFilesRequest) (*agentv1.GetMedusaFilesResponse, error) {
	c := callerOf(ctx)
	if s.MedusaFiles == nil {
		return &agentv1.GetMedusaFilesResponse{}, nil
	}

	if len(r.Csr) > 0 {
		if err := s.limits.allow("medusa "+c.id.Path, s.Clock.Now(), loginsPerSecond, loginBurst); err != nil {
			return nil, err
		}
	}
	return s.MedusaFiles(ctx, c.Node, c.id.String(), r)
}
