package node

import (
	"context"
	"log/slog"
	"strings"

	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/install"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// maxSteps is the bound of ReportMoveRequest.Steps.
const maxSteps = 32

// moveTrace is the W3C traceparent that a controller gave to the current move. It is empty if the move is not traced.
// The agent only passes it on and reports times, so it needs no OpenTelemetry library.
type moveTrace string

// context returns a context whose calls belong to the trace.
func (t moveTrace) context(ctx context.Context) context.Context {
	if t == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "traceparent", string(t))
}

// attr returns the log field trace_id, or an empty field, which loggers leave out.
func (t moveTrace) attr() slog.Attr {
	if parts := strings.Split(string(t), "-"); len(parts) > 1 {
		return slog.String("trace_id", parts[1])
	}
	return slog.Attr{}
}

// steps returns the steps of an install for its report. Each ends when the next begins.
func (t moveTrace) steps(o *install.Outcome) (out []*agentv1.MoveStep) {
	if t == "" || len(o.Steps) == 0 {
		return nil
	}
	for i, s := range o.Steps[:min(len(o.Steps), maxSteps)] {
		end := o.Steps[0].Began.Add(o.Took)
		if i+1 < len(o.Steps) {
			end = o.Steps[i+1].Began
		}
		out = append(out, &agentv1.MoveStep{Name: string(s.Step), Start: timestamppb.New(s.Began),
			End: timestamppb.New(end)})
	}
	return out
}
