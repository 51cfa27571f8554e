package agentapi

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Join exchanges evidence for an identity. It runs every check that needs no state before it proposes a command.
func (s *Server) Join(ctx context.Context, r *agentv1.JoinRequest) (*agentv1.JoinResponse, error) {
	methods := map[string]func(context.Context, *agentv1.JoinRequest, *x509.CertificateRequest) (joining.Joined, string, error){
		joining.MethodToken: s.joinByToken, joining.MethodPossession: s.joinByPossession, pods.Method: s.joinByPod}
	method, known := methods[r.Method]
	if !known {
		return nil, fault.New(fault.Invalid, "join-method", "joining by %q is not known here", r.Method).
			Do("set join.method in agent.yaml to token, possession or kubernetes")
	}
	if err := checkRelease(r.Agent); err != nil {
		return nil, err
	}
	if err := s.checkClock(r.GetAgent().GetClock()); err != nil {
		return nil, err
	}
	csr, err := certificate.ParseTLSRequest(r.Csr)
	if err != nil {
		return nil, err
	}
	host, _ := s.peerOf(ctx)
	j, requestID, err := method(ctx, r, csr)
	if err != nil {
		s.Logger.WarnContext(ctx, "a join was refused", "peer", host, "method", r.Method, "cluster", r.Cluster, "error", err)
		return nil, err
	}
	id := identity.AgentID(s.TrustDomain, j.UID, j.Incarnation)
	chain, bundle, err := s.Issuer.IssueIdentity(ctx, id, r.Csr, id.String(), requestID)
	if err != nil {
		return nil, err
	}
	s.Logger.InfoContext(ctx, "an agent joined", "node", j.Node, "incarnation", j.Incarnation, "peer", host, "method",
		r.Method, "repeated", j.Repeated)
	return &agentv1.JoinResponse{Node: j.Node, Uid: j.UID, Incarnation: j.Incarnation, Chain: chain, Bundle: bundle,
		TrustDomain: s.TrustDomain}, nil
}

func (s *Server) joinByToken(ctx context.Context, r *agentv1.JoinRequest, csr *x509.CertificateRequest) (joining.Joined, string, error) {
	sum, err := joining.HashToken(string(r.Evidence))
	if err != nil {
		return joining.Joined{}, "", err
	}
	if err := s.requireKnownToken(ctx, sum); err != nil {
		return joining.Joined{}, "", err
	}
	host, _ := s.peerOf(ctx)
	key := keyHash(csr)
	j, err := s.Joining.Join(ctx,
		joining.JoinSpec{Token: string(r.Evidence), Key: key, Cluster: r.Cluster, Agent: r.Agent, Instance: r.Instance, Peer: host,
			Node: r.Node})
	return j, joinID(sum, key), err
}

// requireKnownToken refuses an unknown token, so that unauthenticated peers cannot cause commands. It catches up with the
// leader first, because another controller may have just created the token.
func (s *Server) requireKnownToken(ctx context.Context, sum [sha256.Size]byte) error {
	known, err := s.Joining.TokenKnown(ctx, sum)
	if err != nil || known {
		return err
	}
	if err := s.Linearize(ctx); err != nil {
		return err
	}
	if known, err = s.Joining.TokenKnown(ctx, sum); err == nil && !known {
		err = joining.UnknownToken()
	}
	return err
}

// keyHash is the SHA-256 of a request's SubjectPublicKeyInfo.
func keyHash(csr *x509.CertificateRequest) [sha256.Size]byte {
	return sha256.Sum256(csr.RawSubjectPublicKeyInfo)
}

// joinID derives the request ID of a join from the token and the key, so that a retry gets the same reply.
func joinID(token, key [sha256.Size]byte) string {
	sum := sha256.Sum256(append(token[:], key[:]...))
	return "join-" + hex.EncodeToString(sum[:20])
}

// RenewIdentity signs a new key for the caller's identity. It needs no fleet command: the incarnation stays the same,
// admit has just checked the identity, and issuance records what it signs.
func (s *Server) RenewIdentity(ctx context.Context, r *agentv1.RenewIdentityRequest) (*agentv1.RenewIdentityResponse, error) {
	c := callerOf(ctx)
	csr, err := certificate.ParseTLSRequest(r.Csr)
	if err != nil {
		return nil, err
	}
	if string(csr.RawSubjectPublicKeyInfo) == string(c.leaf) {
		return nil, fault.New(fault.Invalid, "key-reused", "a renewal needs a new key")
	}
	key := keyHash(csr)
	chain, bundle, err := s.Issuer.IssueIdentity(ctx, c.id, r.Csr, c.id.String(), "renew-"+hex.EncodeToString(key[:20]))
	if err != nil {
		return nil, err
	}
	return &agentv1.RenewIdentityResponse{Chain: chain, Bundle: bundle}, nil
}

// checkClock refuses a peer whose clock is off by more than MaxSkew. The two sides would disagree about validity periods
// and deadlines.
func (s *Server) checkClock(says *timestamppb.Timestamp) error {
	if says == nil {
		return fault.New(fault.Invalid, "no-clock", "the agent did not send its time")
	}
	now := s.Clock.Now()
	off := says.AsTime().Sub(now)
	if off.Abs() <= MaxSkew {
		return nil
	}
	return fault.New(fault.Refused, "clock-skew", "the agent's clock is off by %s: agent %s, controller %s", off.Round(time.Second),
		says.AsTime().UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339)).
		Do("set both clocks by NTP; at most %s are allowed", MaxSkew)
}
