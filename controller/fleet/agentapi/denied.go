package agentapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// Denied is the audit event of a call whose caller is no accepted agent.
var Denied = events.Type{Name: "agent.deny", Severity: events.Medium, Security: true,
	Doc: "A call on the agents' port came without an identity, or with a revoked, replaced or unknown one."}

// admitAudited is admit with an audit event for a denial. An expired or suspended agent is expected to keep calling, so
// its calls are no events.
func (s *Server) admitAudited(ctx context.Context, method string) (context.Context, error) {
	admitted, err := s.admit(ctx, method)
	denied := fault.Is(err, fault.Unauthenticated) || fault.Is(err, fault.Refused)
	if !denied || fault.HasReason(err, "identity-expired") || fault.HasReason(err, "agent-suspended") {
		return admitted, err
	}
	host, info := s.transport(ctx)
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
