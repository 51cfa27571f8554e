package database

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A bundle's login to JMX is part of its role, so the two begin, expire and are revoked together.

// maxJMXLogins is the bound of the agents' protocol.
const maxJMXLogins = 1000

func jmxSealedFor(cluster, role string) string { return RoleName(cluster, role) + "/jmx" }

// MayUseJMX reports whether the role has a login to JMX.
func (r Role) MayUseJMX() bool { return len(r.desired.SealedJMX) > 0 }

// jmxDelay is how much longer than in Cassandra's caches the role can live on in the password files of JMX.
func (r Role) jmxDelay() time.Duration {
	if !r.MayUseJMX() {
		return 0
	}
	return nodeconfig.JMXLoginsEvery + 5*time.Second // the agent also waits for its next tick
}

func (s *Service) jmxRoles(ctx context.Context, cluster string) ([]Role, error) {
	return s.roles(ctx, `cluster = ? AND source = 'bundle' AND state IN ('pending', 'active')
		AND spec ->> 'sealedJmx' IS NOT NULL`, cluster)
}

func (s *Service) checkJMX(ctx context.Context, cluster string, l Login) error {
	if l.JMXPassword == "" {
		return nil
	}

	present, err := s.jmxRoles(ctx, cluster)
	if err == nil && len(present) >= maxJMXLogins {
		return fault.New(fault.Exhausted, "too-many-bundles", "the cluster has %d logins to JMX, which is the limit", len(present)).
			Do("revoke a bundle that has one")
	}
	return err
}

// sealJMX returns nil for a login without a password for JMX.
func (s *Service) sealJMX(ctx context.Context, cluster string, l Login) ([]byte, error) {
	if l.JMXPassword == "" {
		return nil, nil
	}
	return s.deps.Keyring.SealFor(ctx, cluster, jmxSealedFor(cluster, l.Role), keyring.NewSecret([]byte(l.JMXPassword)))
}

// JMXLogins returns the logins that the nodes of a cluster must accept.
func (s *Service) JMXLogins(ctx context.Context, cluster string) (logins []*agentv1.JMXLogin, err error) {
	if err := s.Quorum.Linearize(ctx); err != nil { // a controller that is behind would bring a revoked login back
		return nil, err
	}
	if held, err := restored.IsHeld(ctx, s.Store); err != nil || held { // so would a restored one, and it lacks the newer logins
		return nil, cmp.Or[error](err, restored.ErrLocked())
	}
	if _, err := s.Connection(ctx, cluster); fault.HasReason(err, NotConnected) {
		// After a hand-over, an empty list would lock the tools out.
		return nil, s.Store.View(ctx, func(ctx context.Context, q state.Querier) error { return trust.CheckManaged(ctx, q, cluster) })
	}

	all, err := s.jmxRoles(ctx, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the roles of %s: %w", cluster, err)
	}

	for _, r := range all[:min(len(all), maxJMXLogins)] {
		password, err := s.deps.Keyring.Open(ctx, jmxSealedFor(cluster, r.Name), r.desired.SealedJMX)
		if err != nil {
			return nil, fmt.Errorf("open the JMX password of %s: %w", r.Name, err)
		}
		logins = append(logins, &agentv1.JMXLogin{Username: r.Name, Password: string(password.Reveal())})
		password.Zero()
	}
	return logins, nil
}
