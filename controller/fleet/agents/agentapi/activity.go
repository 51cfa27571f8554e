package agentapi

import (
	"context"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Activity takes what agents read in Cassandra's audit log. *activity.Intake implements it.
type Activity interface {
	RecordEvents(ctx context.Context, node string, r *agentv1.ReportSecurityEventsRequest) error
	RecordUsage(ctx context.Context, node, actor string, r *agentv1.ReportUsageRequest) error
	UsageTarget(ctx context.Context, node string) (*agentv1.UsageTarget, error)
	OldSessions(ctx context.Context, node string) ([]string, error)
}

// ReportSecurityEvents records events of the caller's Cassandra.
func (s *Server) ReportSecurityEvents(ctx context.Context, r *agentv1.ReportSecurityEventsRequest) (
	*agentv1.ReportSecurityEventsResponse, error) {
	if s.Activity == nil {
		return s.UnimplementedAgentServiceServer.ReportSecurityEvents(ctx, r)
	}
	return &agentv1.ReportSecurityEventsResponse{}, s.Activity.RecordEvents(ctx, callerOf(ctx).Node, r)
}

// ReportUsage records the permissions that were used on the caller's Cassandra.
func (s *Server) ReportUsage(ctx context.Context, r *agentv1.ReportUsageRequest) (*agentv1.ReportUsageResponse, error) {
	if s.Activity == nil {
		return s.UnimplementedAgentServiceServer.ReportUsage(ctx, r)
	}
	c := callerOf(ctx)
	return &agentv1.ReportUsageResponse{}, s.Activity.RecordUsage(ctx, c.Node, c.id.String(), r)
}
