package agentapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// Denied is the audit event for a call from a peer that is not an accepted agent.
var Denied = events.Type{Name: "agent.deny", Severity: events.Medium, Security: true,
	Doc: "A call on the agents' port came without an identity, or with a revoked, replaced or unknown one, or no rule covered a pod."}

// admitAudited is like admit, but records a denial in the audit log. It omits expired and suspended agents, which are
// expected to keep calling.
func (s *Server) admitAudited(ctx context.Context, method string) (context.Context, error) {
	admitted, err := s.admit(ctx, method)
	denied := fault.Is(err, fault.Unauthenticated) || fault.Is(err, fault.Refused)
	if !denied || fault.HasReason(err, "identity-expired") || fault.HasReason(err, "agent-suspended") {
		return admitted, err
	}
	host, info := s.peerOf(ctx)
	e := Denied.On("").Failed(err).With("request", method)
	e.Result, e.Actor, e.Source = events.Denied, "anonymous", host
	if chain := info.State.PeerCertificates; len(chain) > 0 {
		if id, err := identity.FromCertificate(chain[0]); err == nil {
			e.Actor = id.String()
		}
	}
	s.Events.Record(ctx, e)
	return admitted, err
}
