package agentapi

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/ratelimit"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

type callerKey struct{}

// caller is the calling agent. admit sets it for every call except Join.
type caller struct {
	fleetdb.Caller
	id   identity.ID
	leaf []byte // SubjectPublicKeyInfo of its certificate
	cert *x509.Certificate
}

func callerOf(ctx context.Context) caller { c, _ := ctx.Value(callerKey{}).(caller); return c }

// admit authenticates the caller and decides whether it may make the call.
func (s *Server) admit(ctx context.Context, method string) (context.Context, error) {
	host, info := s.peerOf(ctx)
	now := s.Clock.Now()
	if method == agentv1.AgentService_Join_FullMethodName {
		return ctx, s.limits.allow("join "+host, now, 2, 20)
	}
	if len(info.State.PeerCertificates) == 0 {
		return ctx, fault.New(fault.Unauthenticated, "no-certificate", "this call needs the identity of an agent").Do("join first")
	}
	leaf := info.State.PeerCertificates[0]
	id, err := identity.FromCertificate(leaf)
	if err != nil {
		return ctx, err
	}
	if err := id.Require(s.TrustDomain, identity.Agent); err != nil {
		return ctx, err
	}
	uid, incarnation, err := id.AgentParts()
	if err != nil {
		return ctx, err
	}
	if err := s.limits.allow(id.Path, now, 20, 100); err != nil {
		return ctx, err
	}
	if err := s.checkNotRetired(leaf); err != nil {
		return ctx, s.withRejoinRemedy(ctx, err, uid, incarnation)
	}
	if now.After(leaf.NotAfter) && method != agentv1.AgentService_RenewIdentity_FullMethodName {
		return ctx, fault.New(fault.Unauthenticated, "identity-expired", "the agent's identity expired at %s",
			leaf.NotAfter.UTC().Format(time.RFC3339)).
			Do("renew it: that is possible until %s", leaf.NotAfter.Add(RenewalGrace).UTC().Format(time.RFC3339))
	}
	if now.Before(leaf.NotBefore) && method == agentv1.AgentService_RenewIdentity_FullMethodName && s.Store.Gap().IsSetBack(now) {
		// If this time is wrong, the new identity may be too old for a renewal once it is corrected. The present one still works.
		return ctx, fault.New(fault.Unavailable, "clock-set-back", "the time of the controllers has gone back, and is not confirmed yet").
			Do("check the clocks; `csm doctor` says how to confirm them")
	}
	if !checkedInApply[method] { // this controller may not know yet that the agent was suspended or revoked
		if err := s.Linearize(ctx); err != nil {
			return ctx, err
		}
	}
	c, err := s.Fleet.Caller(ctx, uid, incarnation)
	if fault.Is(err, fault.Unauthenticated) {
		c, err = readWithCatchUp(ctx, s, func() (fleetdb.Caller, error) { return s.Fleet.Caller(ctx, uid, incarnation) })
	}
	if err != nil {
		return ctx, err
	}
	// A suspended agent may open a stream to learn the reason, and may report the outcome of a move.
	isExempt := c.State == fleetdb.Suspended && forSuspended[method]
	if err := c.Allowed(); err != nil && !isExempt {
		return ctx, err
	}
	return context.WithValue(ctx, callerKey{}, caller{Caller: c, id: id, leaf: leaf.RawSubjectPublicKeyInfo, cert: leaf}), nil
}

// checkedInApply lists the calls whose only effects are commands that check the agent's state themselves.
var checkedInApply = map[string]bool{
	agentv1.AgentService_Sync_FullMethodName:             true,
	agentv1.AgentService_RenewIdentity_FullMethodName:    true,
	agentv1.AgentService_ClaimMove_FullMethodName:        true,
	agentv1.AgentService_IssueCertificate_FullMethodName: true,
	agentv1.AgentService_PlaceOrder_FullMethodName:       true,
	agentv1.AgentService_RequestProofs_FullMethodName:    true,
	agentv1.AgentService_IssueProbe_FullMethodName:       true,
	agentv1.AgentService_ReportProof_FullMethodName:      true,
	agentv1.AgentService_ReportMove_FullMethodName:       true,
}

var forSuspended = map[string]bool{agentv1.AgentService_Sync_FullMethodName: true, agentv1.AgentService_ReportMove_FullMethodName: true}

func (s *Server) peerOf(ctx context.Context) (host string, info credentials.TLSInfo) {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return "unknown", info
	}
	info, _ = p.AuthInfo.(credentials.TLSInfo)
	host, _, err := net.SplitHostPort(p.Addr.String())
	if err != nil {
		host = p.Addr.String()
	}
	return host, info
}

func (s *Server) admitUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	m, _ := req.(proto.Message) // the size of nil is 0
	if info.FullMethod != agentv1.AgentService_ReportInventory_FullMethodName && proto.Size(m) > MaxMessage {
		return nil, fault.New(fault.Invalid, "too-large", "the request has more than %d bytes", MaxMessage)
	}
	ctx, err := s.admitAudited(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	return next(ctx, req)
}

func (s *Server) admitStream(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	ctx, err := s.admitAudited(ss.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	return next(srv, contextStream{ss, ctx})
}

type contextStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (k contextStream) Context() context.Context { return k.ctx }

// guardUnary converts a handler's error or panic into a fault, so that no request can crash the controller.
func (s *Server) guardUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (out any, err error) {
	defer func() { err = s.toFault(ctx, info.FullMethod, recover(), err) }()
	return next(ctx, req)
}

func (s *Server) guardStream(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) (err error) {
	defer func() { err = s.toFault(ss.Context(), info.FullMethod, recover(), err) }()
	return next(srv, ss)
}

func (s *Server) toFault(ctx context.Context, method string, panicked any, err error) error {
	if panicked != nil {
		return panics.Report(s.Logger, method, panicked)
	}
	if err == nil || errors.Is(err, io.EOF) {
		return nil
	}
	if _, ok := status.FromError(err); ok {
		return err
	}
	f := fault.From(err)
	if f.Code == fault.Internal {
		s.Logger.ErrorContext(ctx, "a call failed", "method", method, "error", err)
	}
	return f
}

// limits holds a token bucket for each peer.
type limits struct{ buckets ratelimit.Buckets }

func (l *limits) allow(key string, now time.Time, perSecond rate.Limit, burst int) error {
	if !l.buckets.Of(key, perSecond, burst).AllowN(now, 1) {
		return fault.New(fault.Exhausted, "too-many-calls", "too many calls from this peer").Do("wait a few seconds, with jitter")
	}
	return nil
}
