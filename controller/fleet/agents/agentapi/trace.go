package agentapi

import (
	"context"
	"strings"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// traceUnary records the calls of one move in one trace. The claim continues the trace of the request that raised the
// store's generation, or starts one. Its answer gives the agent the traceparent for the move's other calls.
func (s *Server) traceUnary(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	if s.Tracer == nil || callerOf(ctx).Node == "" {
		return next(ctx, req)
	}
	parent := tracing.Incoming(ctx)
	if claim, ok := req.(*agentv1.ClaimMoveRequest); ok {
		parent = s.Tracer.Entry(claim.Generation)
	} else if parent == "" {
		return next(ctx, req)
	}
	node := callerOf(ctx).Node
	ctx, span := s.Tracer.Serve(ctx, parent, strings.TrimPrefix(info.FullMethod, "/"))
	span.Set("csm.node", node)
	out, err := next(ctx, req)
	span.End(err)
	if err != nil {
		return out, err
	}
	if granted, ok := out.(*agentv1.ClaimMoveResponse); ok {
		granted.Traceparent = span.Traceparent()
	}
	if report, ok := req.(*agentv1.ReportMoveRequest); ok && span.Recording() {
		s.traceSteps(parent, node, report)
	}
	return out, nil
}

// traceSteps records the steps of an install that an agent has timed. Agents export nothing themselves, so a Cassandra
// host needs no route to a collector.
func (s *Server) traceSteps(parent, node string, r *agentv1.ReportMoveRequest) {
	if len(r.Steps) == 0 {
		return
	}
	install := s.Tracer.AgentSpan(parent, "install", r.Steps[0].Start.AsTime())
	install.Set("csm.node", node)
	install.Set("csm.store", r.GetStore().GetStore())
	install.Set("csm.outcome", strings.ToLower(strings.TrimPrefix(r.Outcome.String(), "MOVE_OUTCOME_")))
	if r.Outcome != agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN && r.Outcome != agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN {
		reason, _ := older.CutCode(r.Detail)
		install.Fail(reason)
	}
	for _, step := range r.Steps {
		s.Tracer.AgentSpan(install.Traceparent(), step.Name, step.Start.AsTime()).EndAt(step.End.AsTime())
	}
	install.EndAt(r.Steps[len(r.Steps)-1].End.AsTime())
}
